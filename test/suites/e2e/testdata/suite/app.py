"""A sign-up stores a user and a profile. The argument chooses a bug."""

import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

BUG = sys.argv[1]
CALLED = threading.Event()


def sign_up(db, name):
    if BUG != "no_lock":
        db.execute("SELECT pg_advisory_xact_lock(1)")
    if db.execute("SELECT FROM users WHERE name = %s", [name]).rowcount:
        return 409, "taken"
    db.execute("INSERT INTO users (name) VALUES (%s)", [name])
    if BUG == "two_commits":
        db.commit()
    db.execute("INSERT INTO profiles (name) VALUES (%s)", [name])
    return 201, name


def count(db, name):
    try:
        return 200, str(db.execute("SELECT FROM profiles WHERE name = %s", [name]).rowcount)
    except psycopg.Error:
        if BUG == "hidden_error":
            return 200, "0"
        raise


def poll():
    """Is no bug: a worker that has not begun while the service was idle."""
    CALLED.wait()
    with psycopg.connect(host="localhost", user="postgres", sslmode="disable", autocommit=True) as db:
        while True:
            db.execute("SELECT FROM pg_locks")
            time.sleep(0.05)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        CALLED.set()
        handle = sign_up if self.command == "PUT" else count
        try:
            with psycopg.connect(host="localhost", user="postgres", sslmode="disable") as db:
                status, body = handle(db, self.path.split("/")[-1])
        except psycopg.Error:
            status, body = 503, ""
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body.encode())

    do_PUT = do_GET


if BUG == "late_polls":
    threading.Thread(target=poll, daemon=True).start()
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
