"""Leads the connections of this process from the usual addresses of the roles to the cluster.

Under `chaosctl up`, a filter on system calls does that. Under plain pytest, the tests are no child of chaosctl.
"""

from __future__ import annotations

import errno
import importlib
import os
import socket
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest

__tracebackhide__ = True

LOCAL_NAMES = ("", "localhost", "0.0.0.0", "::", "::1")  # noqa: S104
POSTGRES_PORT = 5432
MYSQL_PORT = 3306

Address = tuple[str, int]


class Localhost:
    """Takes the routes that `chaosctl up --serve` prints. One without an address is refused."""

    def __init__(self, routes: dict[str, str]) -> None:
        self._routes = routes
        self._postgres_host = os.environ.get("PGHOST") if str(POSTGRES_PORT) in routes else None  # that of the cluster
        self._own: dict[str, socket.socket] = {}  # the mocks of the tests, by port or path

    def install(self, patches: pytest.MonkeyPatch) -> None:
        """Patch the sockets of Python, and the drivers that connect in C."""
        patches.setattr(socket.socket, "bind", self._binding(socket.socket.bind))
        patches.setattr(socket.socket, "connect", self._connecting(socket.socket.connect))
        patches.setattr(socket.socket, "connect_ex", self._connecting(socket.socket.connect_ex, returns_errors=True))
        with suppress(ImportError):
            psycopg = importlib.import_module("psycopg")
            parse = psycopg.conninfo.conninfo_to_dict
            for kind in (psycopg.Connection, psycopg.AsyncConnection):
                patches.setattr(kind, "connect", classmethod(self._with_libpq(kind.connect.__func__, parse, "conninfo", 1)))
            patches.setattr(psycopg, "connect", psycopg.Connection.connect)
        with suppress(ImportError):
            psycopg2 = importlib.import_module("psycopg2")
            patches.setattr(psycopg2, "connect", self._with_libpq(psycopg2.connect, psycopg2.extensions.parse_dsn, "dsn", 0))
        with suppress(ImportError):
            kind = importlib.import_module("MySQLdb.connections").Connection
            patches.setattr(kind, "__init__", self._with_libmysql(kind.__init__))

    def _find(self, host: str, port: int | str | None) -> Address | None:
        """Return the node for a port of a host, or else for the path of a socket."""
        if port is None:
            own, name = os.path.abspath(host), os.path.basename(host)
        elif host in LOCAL_NAMES or host.removeprefix("::ffff:") in ("127.0.0.1", "127.0.1.1"):
            own = name = str(port)
        else:
            return None
        if name not in self._routes or (own in self._own and self._own[own].fileno() >= 0):
            return None
        if not self._routes[name]:
            raise ConnectionRefusedError(errno.ECONNREFUSED, f"chaosctl keeps the tests from {name} of this host: use the address of a node")
        node, _, node_port = self._routes[name].rpartition(":")
        return node, int(node_port)

    def _binding(self, bind: Callable[..., None]) -> Callable[..., None]:
        def patched(own: socket.socket, address: Any) -> None:
            bind(own, address)
            if isinstance(address, tuple) and own.family in (socket.AF_INET, socket.AF_INET6) and str(address[1]) in self._routes:
                self._own[str(address[1])] = own
            elif isinstance(address, (str, bytes)) and os.path.basename(os.fsdecode(address)) in self._routes:
                self._own[os.path.abspath(os.fsdecode(address))] = own

        return patched

    def _connecting(self, connect: Callable[..., Any], returns_errors: bool = False) -> Callable[..., Any]:
        def patched(client: socket.socket, address: Any) -> Any:
            try:
                address = self._redirect(client, address)
            except ConnectionRefusedError as error:
                if returns_errors:
                    return error.errno
                raise
            if address is None:
                return 0 if returns_errors else None
            return connect(client, address)

        return patched

    def _redirect(self, client: socket.socket, address: Any) -> Any:
        """Return the address for a socket, or None if it is connected already."""
        if client.type != socket.SOCK_STREAM:
            return address
        if client.family == socket.AF_UNIX and isinstance(address, (str, bytes)):
            node = self._find(os.fsdecode(address), None)
            if not node:
                return address
            with socket.create_connection(node, client.gettimeout() or None) as replacement:
                replacement.setblocking(client.gettimeout() is None)
                os.dup2(replacement.fileno(), client.fileno(), client.get_inheritable())
            return None
        if client.family in (socket.AF_INET, socket.AF_INET6) and isinstance(address, tuple):
            node = self._find(*address[:2])
            if node and client.family == socket.AF_INET6:
                return f"::ffff:{node[0]}", node[1]
            return node or address
        return address

    def _with_libpq(self, connect: Callable[..., Any], parse: Callable[[str], Any], keyword: str, position: int) -> Callable[..., Any]:
        def patched(*args: Any, **given: Any) -> Any:
            text = args[position] if len(args) > position else given.get(keyword)
            settings = {**parse(text or ""), **{name: value for name, value in given.items() if value}}
            host = str(settings.get("hostaddr") or settings.get("host") or self._users_postgres_host())
            port = settings.get("port") or os.environ.get("PGPORT", POSTGRES_PORT)
            if host.startswith("/"):
                node = self._find(f"{host}/.s.PGSQL.{settings.get('port', POSTGRES_PORT)}", None)
            else:
                node = self._find(host, port)
            if node:
                given.update(host=node[0], hostaddr=node[0], port=node[1])
            return connect(*args, **given)

        return patched

    def _users_postgres_host(self) -> str:
        host = os.environ.get("PGHOST", "")
        return "" if host == self._postgres_host else host

    def _with_libmysql(self, connect: Callable[..., None]) -> Callable[..., None]:
        def patched(connection: Any, *args: Any, **given: Any) -> None:
            if args:
                given = {**dict(zip(("host", "user", "password", "database", "port", "unix_socket"), args)), **given}  # noqa: B905
            host = given.get("host") or "localhost"
            if host == "localhost":  # the library then ignores the port
                node = self._find(given.get("unix_socket") or "mysql.sock", None)
            else:
                node = self._find(host, given.get("port") or os.environ.get("MYSQL_TCP_PORT", MYSQL_PORT))
            if node:
                given.update(host=node[0], port=node[1])
            connect(connection, **given)

        return patched
