"""A Celery task, and an HTTP front end that submits it. REDIS and ACKS come from the environment."""

import contextlib
import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import celery
import redis

URL = f"redis://{os.environ['REDIS']}"
db = redis.Redis.from_url(URL)
app = celery.Celery("tasks", broker=URL)
app.conf.task_acks_late = os.environ.get("ACKS") == "late"
# Tasks that a dead worker has reserved return after this time. The default is an hour.
app.conf.broker_transport_options = {"visibility_timeout": 1}


def work(key: str) -> None:
    time.sleep(0.5)
    db.sadd("done", key)


task = app.task(work, name="work")


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        task.delay(self.path)
        self.respond(202)

    def do_GET(self) -> None:
        self.respond(200 if db.sismember("done", self.path) else 404)

    def respond(self, status: int) -> None:
        with contextlib.suppress(OSError):  # the client may have given up
            self.send_response_only(status)
            self.end_headers()


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 256
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
