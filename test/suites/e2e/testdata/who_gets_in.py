"""Prints the protocols in which one of the given addresses serves this user, without a password."""

import socket
import struct
import sys
from concurrent.futures import ThreadPoolExecutor


def amqp_login() -> bytes:
    start_ok = struct.pack(">HHI", 10, 11, 0) + b"\x05PLAIN" + struct.pack(">I", 12) + b"\0guest\0guest\x05en_US"
    return struct.pack(">BHI", 1, 0, len(start_ok)) + start_ok + b"\xce"


def mongodb_ping() -> bytes:
    fields = b"\x10ping\0\x01\0\0\0\x02$db\0\x06\0\0\0admin\0\0"
    return struct.pack("<5ibi", 25 + len(fields), 1, 0, 2013, 0, 0, 4 + len(fields)) + fields


# Each step is a request, and a part of the response that proves its success.
DIALOGS = {
    "amqp": [(b"AMQP\0\0\x09\x01", b"PLAIN"), (amqp_login(), struct.pack(">HH", 10, 30))],
    "epmd": [(b"\0\x01n", b"name ")],
    "etcd": [(b"GET /version HTTP/1.0\r\n\r\n", b"etcdserver")],
    "mongodb": [(mongodb_ping(), b"\x01ok\0" + struct.pack("<d", 1))],
    "nats": [(b"", b"INFO "), (b"CONNECT {}\r\nPING\r\n", b"PONG")],
    "redis": [(b"PING\r\n", b"+PONG")],
}


def serves(address: str, dialog: list[tuple[bytes, bytes]]) -> bool:
    host, port = address.rsplit(":", 1)
    try:
        with socket.create_connection((host, int(port)), timeout=5) as conn:
            for request, proof in dialog:
                conn.sendall(request)
                response = b""
                while proof not in response:
                    more = conn.recv(4096)
                    if not more:
                        return False
                    response += more
    except OSError:
        return False
    return True


with ThreadPoolExecutor(100) as pool:
    tries = [(name, pool.submit(serves, address, dialog)) for name, dialog in DIALOGS.items() for address in sys.argv[1:]]
print(sorted({name for name, result in tries if result.result()}))
