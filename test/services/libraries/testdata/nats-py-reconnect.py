"""Stores notes through requests to a worker. Arguments: web BROKER ADDRESS, or worker BROKER DATABASE"""

import asyncio
import json
import sys

from nats.aio.client import Client, Msg
from redis.asyncio import Redis
from web import serve

TIMEOUT = 1


async def log_error(error: Exception) -> None:
    print(repr(error), file=sys.stderr)


async def run_front_end(client: Client, address: str) -> None:
    loop = asyncio.get_running_loop()

    def ask(subject: str, **fields: str) -> bytes:
        request = client.request(subject, json.dumps(fields).encode(), timeout=TIMEOUT)
        return asyncio.run_coroutine_threadsafe(request, loop).result().data

    def save(note: str, text: str) -> None:
        ask("notes.save", note=note, text=text)

    def load(note: str) -> str:
        return ask("notes.load", note=note).decode()

    await asyncio.to_thread(serve, address, save, load)


async def run_worker(client: Client, database: str) -> None:
    store = Redis.from_url(database, socket_timeout=TIMEOUT, socket_connect_timeout=TIMEOUT)

    async def save(message: Msg) -> None:
        fields = json.loads(message.data)
        await store.set(fields["note"], fields["text"])
        await client.publish(message.reply, b"")

    async def load(message: Msg) -> None:
        text = await store.get(json.loads(message.data)["note"])
        await client.publish(message.reply, text or b"")

    await client.subscribe_async("notes.save", queue="workers", cb=save)
    await client.subscribe_async("notes.load", queue="workers", cb=load)
    await asyncio.Event().wait()


async def main(role: str, broker: str, address: str) -> None:
    client = Client()
    await client.connect(broker, error_cb=log_error, max_reconnect_attempts=-1, reconnect_time_wait=0.5, ping_interval=2)
    run = run_front_end if role == "web" else run_worker
    await run(client, address)


asyncio.run(main(*sys.argv[1:]))
