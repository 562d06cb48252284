// The HTTP host of the engines for Node.js.
const http = require('node:http');
const { text } = require('node:stream/consumers');

// serve calls handlers[METHOD](key, body) for /keys/KEY, and handlers.list() for /keys. The result null means that the key is missing.
// An error of the engine ends the process, because its memory and its files may then differ.
exports.serve = (address, handlers) => {
  const [host, port] = address.split(':');
  const server = http.createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    const body = await text(request).catch(() => null);
    if (body === null) {
      return;
    }
    const key = decodeURIComponent(request.url.slice('/keys/'.length));
    const result = key ? await handlers[request.method](key, body) : JSON.stringify(await handlers.list());
    response.writeHead(result === null ? 404 : 200).end(result);
  });
  server.listen(port, host);
};
