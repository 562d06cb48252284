"""Tests for a cluster of fetcher.py. The variables have the ports of three servers of the host."""

import os
import socket
import subprocess
import sys
from http.client import HTTPConnection

import pytest


def status_of_node(chaos, port):
    connection = HTTPConnection(chaos.node().address)
    connection.request("GET", f"/{port}")
    return connection.getresponse().status


def child_connects(port):
    code = f"import socket, sys; sys.exit(socket.socket().connect_ex(('127.0.0.1', {port})))"
    return subprocess.run([sys.executable, "-Sc", code], check=False).returncode == 0


def test_server_of_host_is_refused():
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", int(os.environ["OF_TESTS"])))
    assert not child_connects(os.environ["OF_TESTS"])


def test_allowed_server_is_reached():
    assert child_connects(os.environ["ALLOWED"])


def test_mock_is_reached(chaos):
    with socket.create_server(("127.0.0.1", 0)) as mock:
        port = mock.getsockname()[1]
        assert child_connects(port)
        if os.environ["LAB"] == "plain":
            assert status_of_node(chaos, port) == 200


def test_node_is_refused_before_a_reset(chaos):
    assert status_of_node(chaos, os.environ["OF_NODES"]) == 502
    chaos.reset()
