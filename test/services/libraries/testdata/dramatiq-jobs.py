"""Stores texts in the background. Arguments: DATABASE ADDRESS for the front end, or DATABASE for the worker."""

import logging
import signal
import sys
import threading

import dramatiq
import web
from dramatiq.brokers.redis import RedisBroker
from redis import Redis


def run_worker(broker: RedisBroker) -> None:
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    broker.emit_after("process_boot")
    worker = dramatiq.Worker(broker)
    worker.start()
    stopping.wait()
    worker.stop()
    broker.close()


def main(database: str, address: str = "") -> None:
    logging.basicConfig(level=logging.INFO)
    client = Redis.from_url(database, socket_timeout=2, socket_connect_timeout=2)
    # Maintenance requeues the messages of a dead worker. Here, it runs with every command.
    broker = RedisBroker(client=client, heartbeat_timeout=5000, maintenance_chance=1_000_000)
    dramatiq.set_broker(broker)

    def store(key: str, _text: str) -> None:
        client.set(key, "complete")

    def status(key: str) -> str:
        return "complete" if client.exists(key) else "pending"

    actor = dramatiq.actor(store, max_retries=1000, min_backoff=100, max_backoff=1000)
    if address:
        web.serve(address, actor.send, status)
    else:
        run_worker(broker)


main(*sys.argv[1:])
