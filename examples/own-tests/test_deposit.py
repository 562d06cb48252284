"""Run it with: chaosctl up --system postgres.yaml -- pytest test_deposit.py"""

import os

import psycopg
import pytest

BLIND = "INSERT INTO deposits VALUES (gen_random_uuid(), 100)"
IDEMPOTENT = "INSERT INTO deposits VALUES ('order-17', 100) ON CONFLICT DO NOTHING"


def connect():
    return psycopg.connect(f"postgresql://postgres@{os.environ['CHAOS_DB_ADDRESS']}")


def deposit(statement):
    for _ in range(3):
        try:
            with connect() as db:
                db.execute(statement)
            return
        except psycopg.OperationalError:
            continue


@pytest.mark.parametrize("statement", [BLIND, IDEMPOTENT], ids=["blind", "idempotent"])
def test_deposit_counts_once(chaos, statement):
    with connect() as db:
        db.execute("DROP TABLE IF EXISTS deposits")
        db.execute("CREATE TABLE deposits (id text PRIMARY KEY, cents int)")

    with chaos.fault('drop_acks(node=db, request="COMMIT after *", count=1)'):
        deposit(statement)

    with connect() as db:
        (balance,) = db.execute("SELECT sum(cents) FROM deposits").fetchone()
    assert balance == 100
