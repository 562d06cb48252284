"""Tests for postgres.yaml under plain pytest. Only the cluster has the table that the first one creates."""

import os
import socket
import subprocess

import psycopg
import pytest


def test_create():
    with psycopg.connect(f"postgresql://postgres@{os.environ['CHAOS_DB_ADDRESS']}") as db:
        db.execute("CREATE TABLE only_in_the_cluster ()")


@pytest.mark.parametrize("settings", ["", "host=localhost port=5432", "host=/var/run/postgresql", "port=5432"])
def test_driver(chaos, settings):
    with psycopg.connect(settings, user="postgres") as db:
        db.execute("TABLE only_in_the_cluster")
        with chaos.fault('reset_connections(node=db, request="SELECT*")'), pytest.raises(psycopg.OperationalError):
            db.execute("SELECT 1")


@pytest.mark.parametrize(("family", "address"), [(socket.AF_INET, ("localhost", 5432)), (socket.AF_UNIX, "/missing/.s.PGSQL.5432")])
def test_socket(family, address):
    with socket.socket(family) as client:
        client.connect(address)
        client.sendall(bytes.fromhex("0000000804d2162f"))  # asks for TLS
        assert client.recv(1) == b"N"


def test_mock(tmp_path_factory, monkeypatch):
    monkeypatch.chdir(tmp_path_factory.mktemp("mock"))
    with socket.socket(socket.AF_UNIX) as mock, socket.socket(socket.AF_UNIX) as client:
        mock.bind(".s.PGSQL.5432")
        mock.listen()
        client.connect(".s.PGSQL.5432")
        assert client.getpeername() == ".s.PGSQL.5432"


def test_program():
    subprocess.run(["psql", "-XU", "postgres", "-c", "TABLE only_in_the_cluster"], check=True)
