"""Usage: clients.py LIBRARY PORT. Prints the same results each time. With CERTIFICATE, it uses TLS."""

import asyncio
import hashlib
import io
import os
import sys

HOST = "127.0.0.1"
PORT = int(sys.argv[2])
CERTIFICATE = os.environ.get("CERTIFICATE")
POSTGRES = f"postgres://app:secret@{HOST}:{PORT}/postgres?sslmode={'require' if CERTIFICATE else 'disable'}"
LARGE = "secret'\\" * 7000


def use_requests() -> None:
    import requests

    url = f"{'https' if CERTIFICATE else 'http'}://{HOST}:{PORT}/invoices/17?token=secret"
    session = requests.Session()
    session.trust_env = False
    chunks = iter([b"secret", LARGE.encode()])
    for method, body in [("PUT", LARGE), ("PUT", chunks), ("HEAD", None), ("GET", None), ("DELETE", None), ("GET", None)]:
        headers = {"Expect": "100-continue"} if body else {}
        response = session.request(method, url, data=body, headers=headers, verify=CERTIFICATE)
        print(response.status_code, response.text)


def use_grpcio() -> None:
    import grpc

    with grpc.insecure_channel(f"{HOST}:{PORT}", [("grpc.enable_http_proxy", 0)]) as channel:
        add = channel.unary_unary("/shop.v1.Cart/Add")
        calls = [add.future(LARGE.encode() * i, metadata=[("authorization", "secret")]) for i in range(4)]
        print([call.result() for call in calls])
        print(list(channel.stream_stream("/shop.v1.Cart/Watch")(iter([b"a", b"b"]))))
        print(channel.unary_unary("/shop.v1.Cart/Missing").future(b"").code())


def use_psycopg() -> None:
    import psycopg

    with psycopg.connect(POSTGRES, autocommit=True) as db:
        db.execute("DELETE FROM credits")
        with db.transaction():
            db.cursor().executemany("INSERT INTO credits VALUES (%s, %s)", [(i, LARGE) for i in range(8)])
            print(db.execute("SELECT * FROM credits ORDER BY id FOR UPDATE", prepare=True).fetchall())
        with db.cursor().copy("COPY credits FROM STDIN") as copy:
            copy.write_row((20, "secret"))
        try:
            db.execute("INSERT INTO credits VALUES (%s, 'secret')", [20])
        except psycopg.IntegrityError as error:
            print(error)
        db.add_notify_handler(lambda notification: print(notification.payload))
        db.execute("LISTEN plans")
        db.execute("NOTIFY plans, 'secret'")


def use_asyncpg() -> None:
    import asyncpg

    async def run() -> None:
        db = await asyncpg.connect(POSTGRES)
        await db.execute("DELETE FROM credits")
        async with db.transaction():
            await db.executemany("INSERT INTO credits VALUES ($1, $2)", [(i, LARGE) for i in range(8)])
            print([tuple(row) async for row in db.cursor("SELECT * FROM credits ORDER BY id", prefetch=3)])
        print(await db.copy_to_table("credits", source=io.BytesIO(b"20\tsecret\n")))
        print(await db.fetchval("SELECT note FROM credits WHERE id = $1", 20))
        await db.close()

    asyncio.run(run())


def use_pymysql() -> None:
    import pymysql

    tls = {"ssl_ca": CERTIFICATE} if CERTIFICATE else {"ssl_disabled": True}
    with pymysql.connect(host=HOST, port=PORT, user="app", password="secret", database="app", **tls) as db:
        cursor = db.cursor()
        cursor.execute("DELETE FROM credits")
        cursor.executemany("INSERT INTO credits VALUES (%s, %s)", [(i, LARGE) for i in range(8)])
        db.commit()
        try:
            cursor.execute('INSERT INTO credits VALUES (1, "secret")')
        except pymysql.IntegrityError as error:
            print(error)
        db.rollback()
        cursor.execute("SELECT NULL, note FROM credits ORDER BY id")
        print(cursor.fetchall())


def use_redis() -> None:
    import redis

    for version in 2, 3:
        db = redis.Redis(HOST, PORT, db=1, password="secret", protocol=version)
        db.flushdb()
        print(db.pipeline().hset("job:17", "note", LARGE).lpush("queue:17", "secret").execute())
        print(db.pipeline(transaction=False).hgetall("job:17").get("missing").incr("job:17").execute(raise_on_error=False))
        print(db.brpoplpush("queue:17", "active", 1))
        print(db.eval("return 1", 0), db.evalsha(hashlib.sha1(b"return 1").hexdigest(), 0))
        subscriber = db.pubsub()
        subscriber.subscribe("plans", "news")
        print(subscriber.get_message(timeout=None), subscriber.get_message(timeout=None))
        print(db.publish("plans", "secret"), subscriber.get_message(timeout=None))
        subscriber.unsubscribe("plans")
        print(subscriber.get_message(timeout=None))


globals()["use_" + sys.argv[1]]()
