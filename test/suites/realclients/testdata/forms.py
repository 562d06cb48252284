"""Usage: forms.py FORM PORT. Sends a request whose response begins before its effect, or is unusual in another way.

It prints whether the call failed, and then what the server has stored, which it reads at DIRECT_PORT.
"""

import asyncio
import os
import queue
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any

import asyncpg
import grpc
import psycopg
import pymysql
import redis

HOST = "127.0.0.1"
PORT = int(sys.argv[2])
DIRECT_PORT = int(os.environ["DIRECT_PORT"])
ROWS = [(i,) for i in range(5000)]
INSERT = "INSERT INTO credits VALUES (%s)"


def postgres_url(port: int) -> str:
    return f"postgres://app:secret@{HOST}:{port}/postgres?sslmode=disable"


def connect(kind: str, port: int) -> Any:
    if kind == "postgres":
        return psycopg.connect(postgres_url(port), autocommit=True)
    if kind == "mysql":
        return pymysql.connect(host=HOST, port=port, user="app", password="secret", database="app", autocommit=True, ssl_disabled=True)
    if kind == "redis":
        return redis.Redis(HOST, port, password="secret", retry=None)
    return grpc.insecure_channel(f"{HOST}:{port}", [("grpc.enable_http_proxy", 0)])


def stored(kind: str) -> int:
    with connect(kind, DIRECT_PORT) as db:
        if kind == "redis":
            return int(db.dbsize())
        cursor = db.cursor()
        cursor.execute("SELECT count(*) FROM credits")
        return int(cursor.fetchone()[0])


def print_share(items: Iterable[object], total: int) -> None:
    count = 0
    try:
        for _ in items:
            count += 1
    finally:
        print(f"{round(count / total, 1):.0%}")


@contextmanager
def once_stored(kind: str, action: Callable[[], object]) -> Iterator[None]:
    def run() -> None:
        while not stored(kind):
            pass
        action()

    thread = threading.Thread(target=run)
    thread.start()
    yield
    thread.join()


def postgres_batch(db: Any) -> None:
    db.cursor().executemany(INSERT, ROWS)


def postgres_failing_batch(db: Any) -> None:
    db.cursor().executemany(INSERT, ROWS + ROWS[:1])


def postgres_async_batch(_db: Any) -> None:
    async def run() -> None:
        db = await asyncpg.connect(postgres_url(PORT))
        await db.executemany(INSERT % "$1", ROWS)

    asyncio.run(run())


def postgres_returning(db: Any) -> None:
    db.execute("INSERT INTO credits SELECT generate_series(1, 5000), repeat('x', 1000) RETURNING *")


def postgres_notices(db: Any) -> None:
    db.execute("DO $$ BEGIN RAISE NOTICE 'a'; PERFORM pg_sleep(1.5); RAISE NOTICE 'b'; INSERT INTO credits VALUES (1); END $$", binary=True)


def postgres_extended_copy(db: Any) -> None:
    db.pgconn.exec_params(b"COPY credits FROM STDIN", [])
    db.pgconn.put_copy_data(b"1\tx\n")
    db.pgconn.put_copy_end()
    if db.pgconn.get_result().error_message:
        raise ConnectionError


def postgres_fetch_in_pipeline(db: Any) -> None:
    with db.pipeline():
        db.execute(INSERT + " RETURNING id", [1]).fetchone()


def postgres_rows(db: Any) -> None:
    print_share(db.cursor().stream("SELECT repeat('x', 100) FROM generate_series(1, 40000)"), 40000)


def postgres_cancel(db: Any) -> None:
    with once_stored("postgres", db.cancel_safe):
        db.execute(INSERT, [1])


def mysql_procedure(db: Any) -> None:
    body = "START TRANSACTION; INSERT INTO credits VALUES (1, ''); SELECT 1; DO sleep(0.3); SELECT 2; COMMIT;"
    db.cursor().execute(f"CREATE PROCEDURE pay() BEGIN {body} END")
    db.cursor().execute("CALL pay()")


def mysql_duplicate(db: Any) -> None:
    db.cursor().execute("INSERT INTO credits VALUES (1, ''), (1, '')")


def mysql_rows(db: Any) -> None:
    cursor = db.cursor(pymysql.cursors.SSCursor)
    cursor.execute("SELECT repeat('x', 100) FROM seq_1_to_40000")
    print_share(cursor, 40000)


def mysql_cancel(db: Any) -> None:
    with once_stored("mysql", lambda: connect("mysql", PORT).cursor().execute(f"KILL QUERY {db.thread_id()}")):
        db.cursor().execute("INSERT INTO credits VALUES (1, '')")


def redis_new_script(db: Any) -> None:
    db.register_script("return redis.call('incr', KEYS[1])")(["credits"])


def redis_pipeline(db: Any) -> None:
    pipeline = db.pipeline(transaction=False).set("order:17", 1)
    for _ in ROWS:
        pipeline.get("other")
    pipeline.execute()


def grpc_messages(channel: Any) -> None:
    print_share(channel.stream_stream("/shop.v1.Cart/Watch")(iter([b"x" * 1000] * 100)), 100)


def grpc_dialogue(channel: Any) -> None:
    messages: queue.Queue[bytes] = queue.Queue()
    messages.put(b"first")
    next(channel.stream_stream("/shop.v1.Cart/Watch")(iter(messages.get, b"")))


def grpc_missing(channel: Any) -> None:
    channel.unary_unary("/shop.v1.Cart/Missing")(b"")


def main(form: str) -> None:
    kind = form.partition("_")[0]
    db = connect(kind, PORT)
    if kind == "redis":
        db.flushdb()
    elif kind != "grpc":
        db.cursor().execute("DELETE FROM credits")
    try:
        globals()[form](db)
        print("returned")
    except (OSError, asyncpg.PostgresConnectionError, grpc.RpcError, psycopg.OperationalError, pymysql.OperationalError, redis.ConnectionError):
        print("failed")
    if kind != "grpc":
        print(stored(kind))


main(sys.argv[1])
