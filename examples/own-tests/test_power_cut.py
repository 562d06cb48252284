"""Run it with: chaosctl up --system redis.yaml -- pytest test_power_cut.py"""

import redis


def test_write_survives_a_power_cut(chaos):
    db = chaos.node("db")
    redis.Redis(db.host, db.port).set("order", "paid")
    chaos.fault("power_cut(node=db)").heal()
    stored = redis.Redis(db.host, db.port).get("order")
    assert stored == b"paid"
