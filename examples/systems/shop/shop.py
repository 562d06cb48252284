"""A shop with three optional bugs: shop.py web|worker DATABASE_HOST none|retry|split|early_ack."""

import contextlib
import json
import sys
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2

ROLE, HOST, BUG = sys.argv[1:]
# With these limits, neither side waits long for one that is gone.
DATABASE = f"""host={HOST} user=shop dbname=postgres connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1
    options='-c statement_timeout=2s -c idle_in_transaction_session_timeout=2s -c idle_session_timeout=10s'"""
QUERIES = {
    "/orders": "SELECT coalesce(json_object_agg(key, amount), '{}') FROM orders",
    "/audit": """SELECT json_build_object('total', (SELECT sum(balance) FROM accounts),
        'unpaid', count(*) FILTER (WHERE charges = 0), 'overcharged', count(*) FILTER (WHERE charges > 1)) FROM orders""",
}
idle: list[Any] = []


@contextlib.contextmanager
def transaction() -> Iterator[Any]:
    try:
        connection = idle.pop()
    except IndexError:
        connection = psycopg2.connect(DATABASE)
    try:
        yield connection.cursor()
        connection.commit()
    except psycopg2.Error:
        idle.clear()  # the others are probably broken too
        connection.close()
        raise
    idle.append(connection)


def take_order(key: str, amount: int) -> None:
    with transaction() as db:
        db.execute("INSERT INTO orders VALUES (%s, %s) ON CONFLICT DO NOTHING", (key, amount))
        if db.rowcount == 1 or BUG == "retry":
            db.execute("INSERT INTO jobs (key) VALUES (%s)", (key,))


def pay_orders() -> None:
    with transaction() as db:
        db.execute("DELETE FROM jobs RETURNING key")
        keys = [key for (key,) in db]
        if not keys:
            return
        if BUG == "early_ack":
            db.connection.commit()
        time.sleep(0.05)  # stands for a check of the customer's credit
        db.execute(
            """UPDATE orders o SET charges = charges + n FROM (SELECT key, count(*) n FROM unnest(%s) key GROUP BY key) j
            WHERE o.key = j.key RETURNING amount * n""",
            (keys,),
        )
        total = sum(amount for (amount,) in db)
        db.execute("UPDATE accounts SET balance = balance - %s WHERE name = 'customer'", (total,))
        if BUG == "split":
            db.connection.commit()
        db.execute("UPDATE accounts SET balance = balance + %s WHERE name = 'shop'", (total,))


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        amount = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["amount"]
        if amount <= 0:
            return self.respond(400, "the amount must be positive")
        try:
            take_order(self.path.removeprefix("/orders/"), amount)
        except psycopg2.Error as error:
            return self.respond(503, str(error))
        return self.respond(200, "ordered")

    def do_GET(self) -> None:
        try:
            with transaction() as db:
                db.execute(QUERIES[self.path])
                (result,) = db.fetchone()
        except psycopg2.Error as error:
            return self.respond(503, str(error))
        return self.respond(200, result)

    def respond(self, status: int, content: object) -> None:
        body = json.dumps(content).encode()
        with contextlib.suppress(OSError):  # the client may have given up
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)


if ROLE == "web":
    ThreadingHTTPServer.request_queue_size = 256
    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
while True:
    with contextlib.suppress(psycopg2.Error):
        pay_orders()
    time.sleep(0.02)
