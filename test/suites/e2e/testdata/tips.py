"""An API that asks an optional role for tips. Usage: tips.py PORT [TIPS needs|spares]"""
import http.client
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def has_tips():
    connection = http.client.HTTPConnection(sys.argv[2], timeout=10)
    try:
        connection.request("GET", "/tips")
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        is_served = len(sys.argv) == 2 or has_tips() or sys.argv[3] == "spares"
        self.send_response(200 if is_served else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_PUT = do_GET

    def log_message(self, *_):
        pass


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
