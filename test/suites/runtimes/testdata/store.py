"""A store with a file for each key: store.py HOST PORT careful|careless."""

import asyncio
import os
import sys
from pathlib import Path

import uvloop


def sync(path: Path) -> None:
    if sys.argv[3] == "careful":
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)


def save(key: Path, value: bytes) -> None:
    temporary = Path(f"{key}.tmp")
    temporary.write_bytes(value)
    sync(temporary)
    temporary.rename(key)
    sync(key.parent)


async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        words = (await reader.readuntil(b"\r\n\r\n")).decode().split()
        key = Path("." + words[1])
        if words[0] == "PUT":
            length = int(words[words.index("Content-Length:") + 1])
            await asyncio.to_thread(save, key, await reader.readexactly(length))
        if key.is_file():
            value = key.read_bytes()
            writer.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(value), value))
        else:
            writer.write(b"HTTP/1.0 404 Not Found\r\n\r\n")
    except (asyncio.IncompleteReadError, ConnectionError):
        pass  # the client has left
    finally:
        writer.close()


async def main() -> None:
    server = await asyncio.start_server(handle, sys.argv[1], int(sys.argv[2]))
    await server.serve_forever()


uvloop.run(main())
