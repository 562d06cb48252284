#!/usr/bin/env python3
"""A fault or a checker that logs its requests, and uses every response field of protocol 1. A checker's name is its verdict."""

import json
import os
import sys
from pathlib import Path
from typing import Any

request = json.load(sys.stdin)
program, verb = Path(sys.argv[0]), sys.argv[1]
with (program.parent / "requests.jsonl").open("a") as log:
    log.write(json.dumps({"call": f"{program.name} {verb}", "request": request, "env": dict(os.environ)}) + "\n")

name = program.name.split("-")[-1]
description = {"protocol": 1, "name": name, "summary": "log requests", "error": ""}
responses: dict[str, dict[str, Any]]
if "-check-" in program.name:
    responses = {
        "describe": {**description, "guarantee": "durable", "family": "rows", "report_only": name == "inconclusive"},
        "check": {"verdict": name, "reason": "planted", "keys": ["k"], "operations": [0], "numbers": {"answer": 42}},
    }
else:
    mark = Path(request.get("state", "."), "injected")
    if verb == "inject":
        mark.touch()
    elif verb == "heal":
        mark.unlink(missing_ok=True)
    params = [
        {"name": "size", "default": 2, "help": "a number", "type": "number", "min": 1, "max": 3},
        {"name": "delay", "default": "1s", "help": "a duration", "type": "duration"},
        {"name": "mode", "default": "a", "help": "a choice", "choices": ["a", "b"]},
    ]
    responses = {
        "describe": {**description, "params": params, "needs": ["sh"]},
        "check": {"unsupported": "", "remedy": ""},
        "plan": {"undo": ["rm", "-f", str(mark)]},
        "inject": {"facts": {"injected": 1}, "reason": "", "no_target": False, "killed": False, "stopped": False, "isolated": False},
        "observe": {"effective": mark.exists()},
        "heal": {"facts": {"healed": 2}},
    }
print(json.dumps(responses.get(verb, {})))
