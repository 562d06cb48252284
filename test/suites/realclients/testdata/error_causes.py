"""Brings a server into the states in which it raises the errors of errors.py by itself."""

import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import psycopg
import pymysql
import redis

HOST = "127.0.0.1"
PORT = int(os.environ["DIRECT_PORT"])
SERVER = os.environ["SERVER"]
Settings = tuple[list[str], list[str]]  # of the client's session, before and after the error


def wait_until(condition: Callable[[], object]) -> None:
    while not condition():
        time.sleep(0.005)


@contextmanager
def meanwhile(task: Callable[[], object]) -> Iterator[None]:
    thread = threading.Thread(target=task, daemon=True)
    thread.start()
    yield
    thread.join()


class Database:
    db: Any
    waiters: str
    lock_table: str

    def run(self, query: str) -> list[Any]:
        cursor = self.db.cursor()
        cursor.execute(query)
        return list(cursor.fetchall()) if cursor.description else []

    def reset(self) -> None:
        self.run("CREATE TABLE IF NOT EXISTS stock (id int PRIMARY KEY, n int)")
        self.run("DELETE FROM credits")
        self.run("DELETE FROM stock")
        self.run("INSERT INTO stock VALUES (1, 0), (2, 0)")

    def data(self) -> object:
        return self.run("SELECT * FROM stock ORDER BY id"), self.run("SELECT * FROM credits ORDER BY id")

    def close_cycle(self) -> None:
        wait_until(lambda: int(self.run(self.waiters)[0][-1]))
        self.run("UPDATE stock SET n = 9 WHERE id = 1")

    @contextmanager
    def block(self, error: str, form: str) -> Iterator[None]:
        """Holds row 2. For a deadlock, it then asks for row 1, which the client holds. InnoDB aborts the smaller transaction."""
        self.run("BEGIN")
        if form == "read":
            self.run(self.lock_table)
        else:
            self.run("INSERT INTO credits (id) VALUES " + ", ".join(f"({i})" for i in range(100, 150)))
            self.run("UPDATE stock SET n = 9 WHERE id = 2")
        with meanwhile(self.close_cycle if error == "deadlock" else lambda: None):
            yield
        self.run("ROLLBACK")


class Postgres(Database):
    waiters = "SELECT count(*) FROM pg_locks WHERE NOT granted"
    lock_table = "LOCK TABLE stock"

    def __init__(self) -> None:
        self.db = psycopg.connect(f"postgres://app:secret@{HOST}:{PORT}/postgres", autocommit=True)
        self.run("SET deadlock_timeout = '1min'")

    def settings(self, error: str) -> Settings:
        setting = {"deadlock": "deadlock_timeout = 300", "timeout": "statement_timeout = 300", "read-only": "default_transaction_read_only = on"}
        return ["SET " + setting[error]], ["RESET ALL"]

    def provoke(self, error: str, form: str) -> Any:
        return self.block(error, form)


class MySQL(Database):
    waiters = "SHOW STATUS LIKE 'Innodb_row_lock_current_waits'"
    lock_table = "LOCK TABLES stock WRITE"

    def __init__(self) -> None:
        socket = os.environ["SERVER_DIR"] + "/socket"
        self.db = pymysql.connect(unix_socket=socket, user="root", database="app", autocommit=True, ssl_disabled=True)

    def settings(self, error: str) -> Settings:
        limit = "max_execution_time = 300, innodb_lock_wait_timeout = 1" if SERVER == "mysql8" else "max_statement_time = 0.3"
        return ["SET " + limit] if error == "timeout" else [], []

    @contextmanager
    def provoke(self, error: str, form: str) -> Iterator[None]:
        if error == "read-only":
            self.run("SET GLOBAL read_only = 1")
            yield
            self.run("SET GLOBAL read_only = 0")
        else:
            with self.block(error, form):
                yield
            self.run("UNLOCK TABLES")


class Redis:
    def __init__(self) -> None:
        self.db: Any = redis.Redis(HOST, PORT, password="secret", protocol=2)

    def reset(self) -> None:
        self.db.flushall()
        self.db.set("old", 1)

    def data(self) -> object:
        return self.db.mget("old", "order"), self.db.lrange("jobs", 0, -1)

    def settings(self, _error: str) -> Settings:
        return [], []

    @contextmanager
    def provoke(self, error: str, _form: str) -> Iterator[None]:
        if error == "oom":
            self.db.config_set("maxmemory", 1)
            yield
            self.db.config_set("maxmemory", 0)
        elif error == "read-only":
            self.db.replicaof(HOST, PORT)  # of itself, so that it never gets other data
            yield
            self.db.replicaof("NO", "ONE")
        else:
            self.db.mset({f"filler:{i}": os.urandom(1024) for i in range(2000)})
            self.db.config_set("key-load-delay", 5000, "loading-process-events-interval-bytes", 1024)
            with meanwhile(lambda: self.db.execute_command("DEBUG", "RELOAD")):
                wait_until(lambda: self.db.info("persistence")["loading"])
                yield
                self.db.config_set("key-load-delay", 0)


def connect() -> Any:
    return {"postgres": Postgres, "redis": Redis}.get(SERVER, MySQL)()
