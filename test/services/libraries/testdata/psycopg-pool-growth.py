"""Stores notes in PostgreSQL. Arguments: DATABASE ADDRESS"""

import contextlib
import os
import socket
import sys
import threading

from psycopg_pool import ConnectionPool
from web import serve

TIMEOUT = 2


def abort(connection: socket.socket) -> None:
    with contextlib.suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def query(pool: ConnectionPool, statement: str, *values: str) -> str | None:
    """Return the first value. The library has no timeout for a query, so a timer ends the connection."""
    with pool.connection() as connection, socket.socket(fileno=os.dup(connection.fileno())) as duplicate:
        timer = threading.Timer(TIMEOUT, abort, [duplicate])
        timer.start()
        try:
            row = connection.execute(statement, values).fetchone()
        finally:
            timer.cancel()
            timer.join()
    return row[0] if row else None


def main(database: str, address: str) -> None:
    settings = {"autocommit": True, "connect_timeout": TIMEOUT}
    pool = ConnectionPool(database, kwargs=settings, min_size=2, max_size=4, timeout=1, reconnect_timeout=3)

    def save(note: str, text: str) -> None:
        query(pool, "INSERT INTO notes VALUES (%s, %s) ON CONFLICT (id) DO UPDATE SET text = excluded.text RETURNING id", note, text)

    def load(note: str) -> str | None:
        return query(pool, "SELECT text FROM notes WHERE id = %s", note)

    serve(address, save, load)


main(*sys.argv[1:])
