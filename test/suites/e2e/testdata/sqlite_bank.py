"""A bank in SQLite, whose transfers have a mistake unless VARIANT is "correct"."""

import os
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

VARIANT = os.environ["VARIANT"]
SCHEMA = """CREATE TABLE IF NOT EXISTS accounts (id integer PRIMARY KEY, balance int);
CREATE TABLE IF NOT EXISTS transfers (key text);
INSERT OR IGNORE INTO accounts VALUES (1, 1000000), (2, 0);"""


def connect():
    return sqlite3.connect("bank.db", isolation_level=None)


def transfer(db, key):
    if VARIANT == "correct":
        db.execute("BEGIN IMMEDIATE")
    if not db.execute("SELECT 1 FROM transfers WHERE key = ?", [key]).fetchall():
        if VARIANT == "checks-early":
            db.execute("BEGIN IMMEDIATE")
        db.execute("INSERT INTO transfers VALUES (?)", [key])
        db.execute("UPDATE accounts SET balance = balance - 25 WHERE id = 1")
        db.execute("UPDATE accounts SET balance = balance + 25 WHERE id = 2")
    db.commit()


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        status = 200
        try:
            if VARIANT != "in-memory":
                with closing(connect()) as db:
                    transfer(db, self.path)
        except sqlite3.OperationalError:
            status = 503
        self.send_response(status)
        self.end_headers()


with closing(connect()) as first:
    first.execute("PRAGMA journal_mode = " + os.environ["JOURNAL"])
    first.executescript(SCHEMA)
    if VARIANT == "in-memory":
        private = sqlite3.connect("private.db")
        private.executescript("PRAGMA locking_mode = EXCLUSIVE;" + SCHEMA)
    host, port = sys.argv[1].split(":")
    ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
