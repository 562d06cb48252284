"""Stores notes in Redis. Arguments: DATABASE ADDRESS"""

import asyncio
import sys

from redis.asyncio import BlockingConnectionPool, Redis
from web import serve


async def main(database: str, address: str) -> None:
    pool = BlockingConnectionPool.from_url(
        database, max_connections=10, timeout=1, socket_timeout=1, socket_connect_timeout=1, decode_responses=True
    )
    client = Redis(connection_pool=pool)
    loop = asyncio.get_running_loop()

    def save(note: str, text: str) -> None:
        asyncio.run_coroutine_threadsafe(client.set(f"note:{note}", text), loop).result()

    def load(note: str) -> str | None:
        return asyncio.run_coroutine_threadsafe(client.get(f"note:{note}"), loop).result()

    await asyncio.to_thread(serve, address, save, load)


asyncio.run(main(*sys.argv[1:]))
