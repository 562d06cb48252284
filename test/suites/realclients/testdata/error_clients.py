"""The libraries of errors.py. In a step, "?" is a parameter with the value 1, and "|" joins the requests of a pipeline."""

import asyncio
import os
import subprocess
from pathlib import Path
from typing import Any

import asyncpg
import psycopg
import pymysql
import redis
from pymysql.constants import COMMAND

HOST = "127.0.0.1"


class Client:
    db: Any

    def __init__(self, port: int) -> None:
        self.port = port
        self.url = f"postgres://app:secret@{HOST}:{port}/postgres?sslmode=disable"

    def close(self) -> None:
        self.db.close()


class Psycopg(Client):
    def connect(self) -> None:
        self.db = psycopg.connect(self.url, autocommit=True)

    def run(self, step: str) -> object:
        queries = step.replace("?", "%s").split("|")
        cursor = self.db.cursor()
        try:
            if len(queries) > 1:
                cursor.executemany(queries[0], [[1]] * len(queries))
            else:
                cursor.execute(queries[0], [1] if "?" in step else None)
            return cursor.statusmessage
        except psycopg.Error as error:
            return type(error).__name__, error.diag.message_primary, self.db.info.transaction_status.name


class Asyncpg(Client):
    def connect(self) -> None:
        self.runner = asyncio.Runner()
        self.db = self.runner.run(asyncpg.connect(self.url))

    def run(self, step: str) -> object:
        queries = step.replace("?", "$1").split("|")
        try:
            if len(queries) > 1:
                return self.runner.run(self.db.executemany(queries[0], [[1]] * len(queries)))
            return self.runner.run(self.db.execute(queries[0], *[1] * step.count("?")))
        except asyncpg.PostgresError as error:
            return type(error).__name__, error.message, self.db.is_in_transaction()

    def close(self) -> None:
        self.runner.run(self.db.close())
        self.runner.close()


class PyMySQL(Client):
    def connect(self) -> None:
        password = "" if os.environ["SERVER"] == "mysql8" else "secret"
        self.db = pymysql.connect(host=HOST, port=self.port, user="app", password=password, database="app", autocommit=True, ssl_disabled=True)

    def run(self, step: str) -> object:
        cursor = self.db.cursor()
        try:
            return cursor.execute(step.replace("?", "1")), cursor.fetchall(), self.db.server_status & 1
        except pymysql.Error as error:
            return repr(error)


class TypesOnce(PyMySQL):
    """Prepares an UPDATE, and sends the type of its parameter only with the first execution, as the C library does."""

    def connect(self) -> None:
        super().connect()
        self.handles: dict[str, bytes] = {}

    def run(self, step: str) -> object:
        if not step.startswith("UPDATE"):
            return super().run(step)
        types = b"\0"
        if step not in self.handles:
            types = b"\1\1\0"  # TINYINT
            self.db._execute_command(COMMAND.COM_STMT_PREPARE, step)
            prepared, _parameter, _end = (self.db._read_packet() for _ in range(3))
            self.handles[step] = prepared.get_bytes(1, 4)
        once_without_nulls = b"\0\1\0\0\0\0"
        self.db._execute_command(COMMAND.COM_STMT_EXECUTE, self.handles[step] + once_without_nulls + types + b"\1")
        try:
            return self.db._read_ok_packet().affected_rows
        except pymysql.Error as error:
            return repr(error)


class Redis(Client):
    def connect(self) -> None:
        self.db = redis.Connection(host=HOST, port=self.port, password="secret", protocol=3)
        self.db.connect()
        self.db.port = int(os.environ["DIRECT_PORT"])  # it reconnects after LOADING, which must not begin the next case

    def run(self, step: str) -> object:
        commands = [command.split() for command in step.split("|")]
        self.db.send_packed_command(self.db.pack_commands(commands))
        return [self.receive() for _ in commands]

    def receive(self) -> object:
        try:
            return self.db.read_response()
        except redis.RedisError as error:
            return type(error).__name__, str(error)

    def close(self) -> None:
        self.db.disconnect()


class Node:
    def __init__(self, library: str, port: int) -> None:
        command = ["node", str(Path(__file__).with_suffix(".js")), library, str(port)]
        self.process: Any = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def connect(self) -> None:
        self.run("connect")

    def run(self, step: str) -> object:
        print(step, file=self.process.stdin, flush=True)
        return next(self.process.stdout).strip()

    def close(self) -> None:
        self.run("close")


def create(library: str, port: int) -> Any:
    in_python = {"psycopg": Psycopg, "asyncpg": Asyncpg, "pymysql": PyMySQL, "types-once": TypesOnce, "redis": Redis}
    return in_python[library](port) if library in in_python else Node(library, port)
