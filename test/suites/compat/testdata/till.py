"""A shop that repeats a failed charge at a bank, which counts it twice unless its habit is "careful".

Usage: till.py HABIT [BANK PROTOCOL]. Without the address of a bank, it is the bank.
"""
import socket
import socketserver
import sys

MESSAGES = {
    "http": ["POST /charges/{order} HTTP/1.1\r\nHost: bank\r\n\r\n"],
    "redis": ["*3\r\n$5\r\nRPUSH\r\n$7\r\ncharges\r\n${size}\r\n{order}\r\n"],
    "unknown": ["~hello\n", "~login\n", "~charge {order}\n"],
}
charges = []


def charge(order):
    host, port = sys.argv[2].split(":")
    for _ in range(3):
        try:
            with socket.create_connection((host, int(port))) as bank:
                for message in MESSAGES[sys.argv[3]]:
                    bank.sendall(message.format(order=order, size=len(order)).encode())
                    if not bank.recv(1000):
                        raise ConnectionError
            return 200
        except OSError:
            pass
    return 503


def book(order):
    if sys.argv[1] != "careful" or order not in charges:
        charges.append(order)


def response(status, number=0):
    return f"HTTP/1.1 {status} -\r\nContent-Length: {len(str(number))}\r\n\r\n{number}"


def respond(words):
    match words[0]:
        case "PUT":
            return response(charge(words[1][1:]))
        case "GET":
            booked = list(charges)
            return response(200, len(booked) - len(set(booked)))
        case "POST":
            book(words[1])
            return response(200)
        case "*3":
            book(words[-1])
            return ":1\r\n"
        case "~charge":
            book(words[1])
    return "~ok\n"


class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        try:
            while message := self.request.recv(4000):
                self.request.sendall(respond(message.decode().split()).encode())
        except OSError:
            pass


socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()
