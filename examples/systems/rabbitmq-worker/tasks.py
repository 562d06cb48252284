"""tasks.py web|worker BROKER: the front end accepts a task after the broker's confirm, and the worker acknowledges it after its commit."""

import queue
import sqlite3
import sys
import threading
import time
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pika
from pika.adapters.blocking_connection import BlockingChannel

ROLE, BROKER = sys.argv[1:]
PERSISTENT = pika.BasicProperties(delivery_mode=2)
BROKER_ERRORS = (pika.exceptions.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException, OSError)
RETRY_DELAY = 0.2
idle_channels: queue.SimpleQueue[BlockingChannel] = queue.SimpleQueue()


def connect() -> pika.BlockingConnection:
    # Without heartbeats, a client would wait forever on a connection that has died silently.
    return pika.BlockingConnection(pika.ConnectionParameters(BROKER, heartbeat=5, stack_timeout=5, blocked_connection_timeout=5))


def open_channel(connection: pika.BlockingConnection) -> BlockingChannel:
    channel = connection.channel()
    channel.queue_declare("tasks", durable=True)
    return channel


def publish(task: str) -> None:
    try:
        channel = idle_channels.get_nowait()
    except queue.Empty:
        channel = open_channel(connect())
        channel.confirm_delivery()
    try:
        channel.basic_publish("", "tasks", task, PERSISTENT, mandatory=True)
    except BROKER_ERRORS:
        with suppress(*BROKER_ERRORS):
            channel.connection.close()
        raise
    idle_channels.put(channel)


def open_results() -> closing[sqlite3.Connection]:
    return closing(sqlite3.connect("results.db", isolation_level=None))


def consume() -> None:
    with open_results() as results, connect() as connection:
        results.execute("PRAGMA synchronous = EXTRA")
        results.execute("CREATE TABLE IF NOT EXISTS done (task TEXT PRIMARY KEY, runs INTEGER)")
        channel = open_channel(connection)
        channel.basic_qos(prefetch_count=16)
        for delivery, _, task in channel.consume("tasks"):
            # A repeated task writes again, because its first commit may be visible without being synced.
            results.execute("INSERT INTO done VALUES (?, 1) ON CONFLICT DO UPDATE SET runs = runs + 1", [task.decode()])
            channel.basic_ack(delivery.delivery_tag)


def keep_consuming() -> None:
    while True:
        try:
            consume()
        except (*BROKER_ERRORS, sqlite3.Error) as error:
            print(f"connecting again after {error!r}", flush=True)
        time.sleep(RETRY_DELAY)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_PUT(self) -> None:
        try:
            publish(self.path)
        except BROKER_ERRORS:
            self.respond(503)
        else:
            self.respond(202)

    def do_GET(self) -> None:
        try:
            with open_results() as results:
                row = results.execute("SELECT 1 FROM done WHERE task = ?", [self.path]).fetchone()
        except sqlite3.Error:
            self.respond(503)
        else:
            self.respond(200 if row else 404)

    def respond(self, status: int) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", "0")
        with suppress(ConnectionError):  # the client has given up
            self.end_headers()


if ROLE == "worker":
    threading.Thread(target=keep_consuming, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
