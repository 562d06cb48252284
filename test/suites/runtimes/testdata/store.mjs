// A store with a file for each key: store.mjs HOST PORT careful|careless.
import fs from "node:fs/promises";
import http from "node:http";

const [host, port, twin] = process.argv.slice(2);

async function sync(path) {
  if (twin === "careful") {
    const file = await fs.open(path);
    await file.sync();
    await file.close();
  }
}

async function handle(request) {
  const key = `.${request.url}`;
  if (request.method !== "PUT") {
    return fs.readFile(key);
  }
  await fs.writeFile(`${key}.tmp`, request);
  await sync(`${key}.tmp`);
  await fs.rename(`${key}.tmp`, key);
  await sync(".");
}

const server = http.createServer(async (request, response) => {
  try {
    response.end(await handle(request));
  } catch {
    response.writeHead(request.method === "PUT" ? 500 : 404).end();
  }
});
server.listen(port, host);
