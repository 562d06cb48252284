"""Serves any method by echoing its messages, and prints the method of each call."""

import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc


def echo(messages: Iterator[bytes], _context: grpc.ServicerContext) -> Iterator[bytes]:
    yield from messages


class Handler(grpc.GenericRpcHandler):
    def service(self, details: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler | None:
        print(details.method)
        return None if details.method.endswith("Missing") else grpc.stream_stream_rpc_method_handler(echo)


server = grpc.server(ThreadPoolExecutor(4), [Handler()])
server.add_insecure_port(f"127.0.0.1:{sys.argv[1]}")
server.start()
print("ready")
server.wait_for_termination()
