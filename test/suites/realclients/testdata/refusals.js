// Like refusals.py, with other libraries.
const messages = Array(3).fill(Buffer.from("secret"));

async function call(port) {
  const grpc = require("@grpc/grpc-js");
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  for (let i = 0; i < 200; i++) {
    const error = await new Promise((resolve) => client.makeUnaryRequest("/shop.v1.Cart/Add", Buffer.from, String, "x".repeat(200_000), resolve));
    console.log(error?.code ?? 0);
  }
  client.close();
}

const publishers = {
  async amqp(address, queue) {
    const connection = await require("amqplib").connect(`amqp://${address}`);
    const channel = await connection.createConfirmChannel();
    const confirms = messages.map((message) => new Promise((resolve) => channel.sendToQueue(queue, message, {}, resolve)));
    for (const error of await Promise.all(confirms)) console.log(error?.message ?? "ok");
    await connection.close();
  },

  async kafka(address, topic) {
    const { Kafka, logLevel } = require("kafkajs");
    const producer = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING }).producer({ retry: { retries: 0 } });
    await producer.connect();
    for (const value of messages) {
      console.log(await producer.send({ topic, messages: [{ value }] }).then(() => "ok", (error) => (error.cause ?? error).type));
    }
    await producer.disconnect();
  },

  async nats(address, queue) {
    const connection = await require("nats").connect({ servers: address, token: "secret", reconnect: false });
    for (const message of messages) {
      console.log(await connection.jetstream().publish(queue, message).then(() => "ok", (error) => error.code));
    }
    await connection.close();
  },
};

const [action, ...args] = process.argv.slice(2);
if (action === "call") call(args[0]);
else publishers[args[0]](`127.0.0.1:${args[1]}`, args[2]);
