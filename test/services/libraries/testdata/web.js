// The HTTP server of the applications for Node.js.
const http = require('node:http');
const { text } = require('node:stream/consumers');

// serve calls handlers[METHOD](id, body) for /COLLECTION/ID, and responds with the result as JSON.
exports.serve = (address, handlers) => {
  const [host, port] = address.split(':');
  const server = http.createServer({ keepAliveTimeout: 0 }, async (request, response) => {
    try {
      const id = request.url.split('/').pop();
      const result = await handlers[request.method](id, await text(request));
      response.end(JSON.stringify(result));
    } catch (error) {
      console.error(`${request.method} ${request.url}: ${error.message}`);
      response.writeHead(503).end(error.message);
    }
  });
  server.listen(port, host);
};

exports.logError = (error) => console.error(error.message);
