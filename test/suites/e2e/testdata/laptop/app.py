"""Keeps orders in the Redis of its environment. It starts only if localhost and the names of roles work as on a laptop."""
import os, socket
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

print("my key is", os.environ["MAILER"], flush=True)
assert os.environ["REPLACED"] == "by env"


def redis(command, host=os.environ["REDIS_HOST"]):
    with socket.create_connection((host, 6379), timeout=1) as conn:
        words = command.split()
        conn.sendall((f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode())
        return conn.recv(100).decode().strip()


for host in "127.0.0.1", "::1", "cache":
    assert redis("PING", host) == "+PONG", host
with socket.create_server(("", 6379)) as own, socket.create_connection(("localhost", 6379)):
    own.settimeout(10)
    own.accept()
try:
    socket.create_connection(("localhost", 6380))
    raise SystemExit("a closed port of the cache accepts connections")
except ConnectionRefusedError:
    pass


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            response = redis(("SADD" if self.command == "PUT" else "SISMEMBER") + " orders " + self.path)
        except OSError:
            response = ""
        self.send_response({":1": 200, ":0": 404}.get(response, 503))
        self.end_headers()

    do_PUT = do_GET


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 3000), Handler).serve_forever()
