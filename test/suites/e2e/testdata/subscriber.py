"""ROLE FEED_HOST MODE. The feed sends a tick ten times per second, and the front end reports the age of the newest."""
import http.server
import json
import socket
import sys
import threading
import time

role, feed, mode = sys.argv[1:]
last_tick = 0
subscribed = threading.Event()


def send_ticks(connection):
    with connection:
        try:
            while True:
                connection.sendall(b"1")
                time.sleep(0.1)
        except OSError:
            pass


def subscribe():
    global last_tick
    while True:
        try:
            with socket.create_connection((feed, 8080), 0.5) as connection:
                connection.settimeout(None if mode == "no-timeout" else 0.5)
                while connection.recv(100):
                    last_tick = time.monotonic()
                    subscribed.set()
        except OSError:
            time.sleep(0.1)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"age": time.monotonic() - last_tick}).encode())

    do_PUT = do_GET

    def log_message(self, *_):
        pass


if role == "feed":
    listener = socket.create_server(("", 8080))
    while True:
        threading.Thread(target=send_ticks, args=(listener.accept()[0],), daemon=True).start()
threading.Thread(target=subscribe, daemon=True).start()
subscribed.wait()  # so that the fault finds a connection
http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
