// Usage: error_clients.js LIBRARY PORT. Runs the steps of error_clients.py, one for each line of its input.
const readline = require("node:readline");

const address = { host: "127.0.0.1", port: Number(process.argv[3]), password: process.env.SERVER === "mysql8" ? "" : "secret" };

const libraries = {
  async pg() {
    const db = new (require("pg").Client)({ ...address, user: "app", database: "postgres" });
    await db.connect();
    const run = async (step) => {
      const [query] = step.split("|"); // it has no batches
      return (await db.query(query.replace("?", () => "$1"), step.includes("?") ? [1] : undefined)).command;
    };
    return { run, close: () => db.end() };
  },
  async mysql2() {
    const db = await require("mysql2/promise").createConnection({ ...address, user: "app", database: "app" });
    const run = async (step) => {
      const [result] = await (step.includes("?") ? db.execute(step, [1]) : db.query(step));
      return Array.isArray(result) ? result : [result.affectedRows, result.serverStatus & 1];
    };
    return { run, close: () => db.end() };
  },
  async ioredis() {
    const db = new (require("ioredis"))({ ...address, lazyConnect: true });
    await db.connect();
    const run = (step) => Promise.all(step.split("|").map((command) => db.call(...command.split(" ")).catch(describe)));
    return { run, close: () => db.quit() };
  },
};

function describe(error) {
  return [error.name, error.code, error.sqlState, error.severity, error.routine, error.message].filter(Boolean).join(" ");
}

async function main() {
  let client;
  for await (const step of readline.createInterface({ input: process.stdin })) {
    let result;
    if (step === "connect") client = await libraries[process.argv[2]]();
    else if (step === "close") await client.close();
    else result = await client.run(step).catch(describe);
    console.log(JSON.stringify(result));
  }
  process.exit();
}

main();
