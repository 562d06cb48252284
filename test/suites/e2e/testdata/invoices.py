"""invoices.py PORT DB REDIS GUARD: an invoice can be paid or canceled once. GUARD is the way in which that holds for two requests at once.

The guards none, slow, late_lock and no_handler are wrong.
"""

import contextlib
import json
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg
import redis

PORT, DB, REDIS, GUARD = sys.argv[1:]
LIMITS = {"connect_timeout": 2, "tcp_user_timeout": 2000, "keepalives_idle": 1, "keepalives_interval": 1}
OPTIONS = "-c idle_in_transaction_session_timeout=2s"
UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
slots = threading.Semaphore(16)
cache = redis.Redis(host=REDIS, socket_timeout=2, socket_connect_timeout=2)


class Conflict(Exception):
    pass


@contextlib.contextmanager
def lock(invoice):
    """Waits for the lock in Redis. Its lease outlasts a transaction, which the database ends after two idle seconds."""
    name, token = f"lock:{invoice}", uuid.uuid4().hex
    for _ in range(100):
        if cache.set(name, token, nx=True, ex=30):
            break
        time.sleep(0.01)
    else:
        raise Conflict
    try:
        yield
    finally:
        with contextlib.suppress(redis.RedisError):
            cache.eval(UNLOCK, 1, name, token)


def close(db, invoice, state):
    row = db.execute("SELECT state, version FROM invoices WHERE id = %s" + " FOR UPDATE" * (GUARD == "for_update"), [invoice]).fetchone()
    if not row or row[0] != "open":
        raise Conflict
    if GUARD == "late_lock":
        db.execute("SELECT pg_advisory_xact_lock(%s)", [invoice])
    slot = invoice if GUARD in ("unique_index", "no_handler") else None
    db.execute("INSERT INTO closings (invoice, slot, state) VALUES (%s, %s, %s)", [invoice, slot, state])
    is_current = f" AND version = {row[1]}" if GUARD == "version" else ""
    if not db.execute("UPDATE invoices SET state = %s, version = version + 1 WHERE id = %s" + is_current, [state, invoice]).rowcount:
        raise Conflict
    return {}


def create(db, body):
    return {"id": db.execute("INSERT INTO invoices (note) VALUES (%s) RETURNING id", [body["note"]]).fetchone()[0]}


def closed_twice(db):
    return [invoice for (invoice,) in db.execute("SELECT invoice FROM closings GROUP BY invoice HAVING count(*) > 1")]


def transact(work, *arguments):
    for is_last in (False, False, True):
        try:
            with slots, psycopg.connect(host=DB, user="postgres", options=OPTIONS, **LIMITS) as db:
                if GUARD == "serializable":
                    db.isolation_level = psycopg.IsolationLevel.SERIALIZABLE
                return work(db, *arguments)
        except psycopg.errors.SerializationFailure:
            if is_last:
                raise Conflict from None


def handle(method, path, body):
    if method == "GET":
        return transact(closed_twice)
    if len(path) == 1:
        return transact(create, body)
    if GUARD == "slow":
        time.sleep(1.1)
    with lock(path[1]) if GUARD == "redis_lock" else contextlib.nullcontext():
        return transact(close, int(path[1]), {"pay": "paid", "cancel": "canceled"}[path[2]])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        try:
            status, result = 200, handle(self.command, self.path.split("/")[1:], body)
        except Conflict:
            status, result = 409, "not open"
        except psycopg.errors.UniqueViolation:
            status, result = 500 if GUARD == "no_handler" else 409, "not open"
        except (psycopg.Error, redis.RedisError) as error:
            status, result = 503, str(error)
        data = json.dumps(result).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST


ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer.handle_error = lambda *_: None
ThreadingHTTPServer(("", int(PORT)), Handler).serve_forever()
