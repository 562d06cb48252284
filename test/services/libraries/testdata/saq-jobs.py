"""Counts words in the background. Arguments: DATABASE ADDRESS for the front end, or DATABASE for the worker."""

import asyncio
import sys

import web
from redis.asyncio import Redis
from saq import Worker
from saq.queue.redis import RedisQueue


async def count(_context: object, *, text: str) -> int:
    await asyncio.sleep(0.005)
    return len(text.split())


async def run_front_end(queue: RedisQueue, address: str) -> None:
    loop = asyncio.get_running_loop()

    def submit(key: str, text: str) -> None:
        enqueue = queue.enqueue("count", key=key, text=text, timeout=3, retries=1000, ttl=0)
        asyncio.run_coroutine_threadsafe(enqueue, loop).result()

    def status(key: str) -> str | None:
        job = asyncio.run_coroutine_threadsafe(queue.job(key), loop).result()
        return job.status.value if job else None

    await asyncio.to_thread(web.serve, address, submit, status)


async def main(database: str, address: str = "") -> None:
    queue = RedisQueue(Redis.from_url(database, socket_timeout=3, socket_connect_timeout=2))
    if address:
        await run_front_end(queue, address)
    else:
        await Worker(queue, [count], timers={"sweep": 2}, dequeue_timeout=1).start()


asyncio.run(main(*sys.argv[1:]))
