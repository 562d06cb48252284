"""Watches and locks through a persistent client. All arguments are strings."""

from __future__ import annotations

import json
from contextlib import closing
from http.client import HTTPConnection
from typing import Any
from urllib.parse import urlencode

import chaos_client


class Client:
    def __init__(self, node: chaos_client.Node) -> None:
        self._node = node

    def _call(self, path: str, **query: str) -> Any:
        """Returns None if the service says no."""
        with closing(HTTPConnection(self._node.host, self._node.port)) as connection:
            connection.request("POST", f"/{path}?{urlencode(query)}")
            response = connection.getresponse()
            return None if response.status in (409, 410) else json.load(response)

    def put(self, key: str, value: str) -> None:
        self._call("put", key=key, value=value)

    def delete(self, key: str) -> None:
        self._call("delete", key=key)

    def position(self) -> int:
        return int(self._call("head"))

    def watch(self, prefix: str, position: str) -> list[dict[str, Any]]:
        page = self._call("poll", after=position)
        if page is None:
            return [{"too_old": True}]
        return [{"position": change["seq"], **change} for change in page["changes"] if change.get("key", prefix).startswith(prefix)]

    def acquire(self, lock: str, owner: str, ttl_ms: str) -> int | bool:
        lease = self._call("acquire", lock=lock, owner=owner, ttl_ms=ttl_ms)
        return False if lease is None else int(lease["token"])

    def renew(self, lock: str, owner: str, ttl_ms: str) -> bool:
        return self._call("renew", lock=lock, owner=owner, ttl_ms=ttl_ms) is not None

    def release(self, lock: str, owner: str) -> bool:
        return self._call("release", lock=lock, owner=owner) is not None


chaos_client.serve(Client, refused=(ConnectionRefusedError,))
