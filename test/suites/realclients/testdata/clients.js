// Usage: clients.js LIBRARY PORT. Prints the same results each time.
const { once } = require("node:events");

const host = "127.0.0.1";
const port = Number(process.argv[3]);
const login = { host, port, user: "app", password: "secret" };
const large = "secret'\\".repeat(7000);
const print = (value) => console.log(JSON.stringify(value));

async function useMySQL(db) {
  await db.query("DELETE FROM credits");
  await db.beginTransaction();
  await Promise.all([1, 2, 3].map((id) => db.execute("INSERT INTO credits VALUES (?, ?)", [id, large])));
  for (const id of [1, 2, 9]) {
    print((await db.execute("SELECT * FROM credits WHERE id = ? FOR UPDATE", [id]))[0]);
  }
  await db.commit();
  print(await db.execute("INSERT INTO credits VALUES (?, 'secret')", [1]).catch((error) => error.code));
  print((await db.query("SELECT * FROM credits ORDER BY id"))[0]);
  await db.end();
}

const clients = {
  async fetch() {
    for (const [method, body] of [["PUT", large], ["PUT", new Blob([large]).stream()], ["HEAD"], ["GET"], ["DELETE"], ["GET"]]) {
      const response = await fetch(`http://${host}:${port}/invoices/17?token=secret`, { method, body, duplex: "half" });
      print([response.status, await response.text()]);
    }
  },

  async grpc() {
    const grpc = require("@grpc/grpc-js");
    const client = new grpc.Client(`${host}:${port}`, grpc.credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
    const call = (method) => new Promise((resolve) => {
      client.makeUnaryRequest(`/shop.v1.Cart/${method}`, Buffer.from, String, large, (error, reply) => resolve(error?.code ?? reply));
    });
    print(await Promise.all(["Add", "Get", "Missing", "Add"].map(call)));
    const stream = client.makeBidiStreamRequest("/shop.v1.Cart/Watch", Buffer.from, String);
    stream.write("a");
    stream.end("b");
    print(await stream.toArray());
    client.close();
  },

  async pg() {
    const { Client } = require("pg");
    const db = new Client({ ...login, database: "postgres" });
    await db.connect();
    await db.query("DELETE FROM credits");
    const insert = (id) => db.query({ name: "insert", text: "INSERT INTO credits VALUES ($1, $2)", values: [id, large] });
    await db.query("BEGIN");
    await insert(1);
    await insert(2);
    await db.query('UPDATE "credits" SET note = $1 WHERE id = 1', ["secret"]);
    await db.query("COMMIT");
    print(await insert(1).catch((error) => error.code));
    print((await db.query("SELECT * FROM credits ORDER BY id")).rows);
    await db.end();
  },

  async mysql2() {
    await useMySQL(await require("mysql2/promise").createConnection({ ...login, database: "app" }));
  },

  async mariadb() {
    await useMySQL(await require("mariadb").createConnection({ ...login, database: "app" }));
  },

  async ioredis() {
    const Redis = require("ioredis");
    const db = new Redis({ host, port, password: "secret" });
    await db.flushdb();
    print(await db.multi().hset("job:17", "note", large).lpush("queue:17", "secret").exec());
    print(await db.pipeline().hgetall("job:17").get("missing").incr("job:17").exec());
    db.defineCommand("nested", { numberOfKeys: 0, lua: "return {1, {2}}" });
    print([await db.nested(), await db.nested()]);
    const subscriber = db.duplicate();
    await once(subscriber, "ready");
    await subscriber.subscribe("plans", "news");
    print(await Promise.all([once(subscriber, "message"), db.publish("plans", "secret")]));
    print(await subscriber.ping());
    await Promise.all([subscriber.quit(), db.quit()]);
  },
};

clients[process.argv[2]]();
