"""A site with any number of feeds. Each has three entries and an ETag."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ETAG = '"1"'


class Server(ThreadingHTTPServer):
    request_queue_size = 128


class Site(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if not self.path.startswith("/feeds/"):
            self.respond(404)
        elif self.headers["If-None-Match"] == ETAG:
            self.respond(304)
        else:
            self.respond(200, self.feed())

    def feed(self) -> bytes:
        home = "http://" + self.headers["Host"]
        title = self.path.removeprefix("/feeds/")
        items = "".join(f"<item><title>{n}</title><link>{home}{self.path}/{n}</link></item>" for n in range(3))
        return f'<rss version="2.0"><channel><title>{title}</title><link>{home}/</link>{items}</channel></rss>'.encode()

    def respond(self, status: int, body: bytes = b"") -> None:
        self.send_response_only(status)
        self.send_header("ETag", ETAG)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


Server(("", 8080), Site).serve_forever()
