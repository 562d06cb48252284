// brokers.js use PROTOCOL PORT QUEUE: like brokers.py, with other libraries.
const [protocol, port, queue] = process.argv.slice(3);
const address = `127.0.0.1:${port}`;
const large = "secret".repeat(50_000);

const clients = {
  async amqp() {
    const connection = await require("amqplib").connect(`amqp://${address}`);
    const channel = await connection.createConfirmChannel();
    await channel.assertQueue(queue);
    channel.sendToQueue(queue, Buffer.from(large));
    await channel.waitForConfirms();
    const message = await new Promise((resolve) => channel.consume(queue, resolve));
    channel.ack(message);
    console.log(message.content.toString(), await channel.get(queue));
    await connection.close();
  },

  async kafka() {
    const { Kafka, logLevel } = require("kafkajs");
    const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ idempotent: true });
    await producer.connect();
    // Kafka creates a topic at its first use, and this library gives up before the topic exists.
    const admin = kafka.admin();
    await admin.createTopics({ topics: [{ topic: queue }], waitForLeaders: false });
    while (!(await admin.listTopics()).includes(queue));
    await admin.fetchTopicOffsets(queue);
    await producer.send({ topic: queue, messages: [{ key: "secret", value: large }] });
    const consumer = kafka.consumer({ groupId: queue, maxWaitTimeInMs: 100 });
    await consumer.subscribe({ topic: queue, fromBeginning: true });
    const { message } = await new Promise((resolve) => consumer.run({ autoCommit: false, eachMessage: async (next) => resolve(next) }));
    await consumer.commitOffsets([{ topic: queue, partition: 0, offset: "1" }]);
    console.log(message.offset, message.value.toString());
    await Promise.all([admin, producer, consumer].map((client) => client.disconnect()));
  },

  async nats() {
    const connection = await require("nats").connect({ servers: address, token: "secret", reconnect: false });
    const manager = await connection.jetstreamManager();
    await manager.streams.add({ name: queue, subjects: [queue], retention: "workqueue" });
    const confirm = await connection.jetstream().publish(queue, large);
    await manager.consumers.add(queue, { durable_name: "worker", ack_policy: "explicit" });
    const consumer = await connection.jetstream().consumers.get(queue, "worker");
    const message = await consumer.next();
    console.log(confirm.seq, await message.ackAck(), message.string());
    await connection.close();
  },

  async mongodb() {
    const client = await require("mongodb").MongoClient.connect(`mongodb://${address}`);
    const orders = client.db("shop").collection(queue);
    await orders.insertOne({ _id: "secret", note: large });
    console.log(JSON.stringify(await orders.findOne()), await orders.deleteOne({ _id: "secret" }));
    await client.close();
  },
};

clients[protocol]();
