"""Usage: check.py GO_CLIENT. Gives each client a lost response and a 503, and asks the mock what it has run."""

import os
import subprocess
import sys
from urllib.request import urlopen

from chaosctl_up import Chaos

URL = "https://api.example.com/v1/refunds"
REFUND = "POST /v1/refunds"
# Each has its route, its command, and whether it retries by default.
CLIENTS = {
    "Stripe for Node.js": (REFUND, ["node", "-e", "require('stripe')('sk_test_madeup').refunds.create({charge: 'ch_1'})"], True),
    "Stripe for Python": (REFUND, [sys.executable, "-c", "import stripe; stripe.Refund.create(api_key='sk_test_madeup', charge='ch_1')"], True),
    "boto3": ("DELETE /receipt", [sys.executable, "-c", "import boto3; boto3.client('s3').delete_object(Bucket='shop', Key='receipt')"], True),
    "requests": (REFUND, [sys.executable, "-c", f"import requests; requests.post('{URL}', 'x').raise_for_status()"], False),
    "httpx": (REFUND, [sys.executable, "-c", f"import httpx; httpx.post('{URL}', content='x').raise_for_status()"], False),
    "curl": (REFUND, ["curl", "--silent", "--show-error", "--fail", "--data", "x", URL], False),
    "Go": (REFUND, [sys.argv[1], URL], False),
    "Java": (REFUND, ["java", "Refund.java", URL], False),
}
# Each has its fault, and the number of hit requests that the mock runs.
OUTCOMES = {"lost response": ("drop_acks(%s)", 1), "503": ("http_error(%s, status=503)", 0)}


def ran():
    return int(urlopen(f"http://{os.environ['CHAOS_MOCK_ADDRESS']}/ran").read())


os.environ.update(
    AWS_ACCESS_KEY_ID="madeup",
    AWS_SECRET_ACCESS_KEY="madeup",
    AWS_DEFAULT_REGION="us-east-1",
    AWS_EC2_METADATA_DISABLED="true",
)
wrong = 0
for client, (route, command, retries) in CLIENTS.items():
    for outcome, (fault, runs) in OUTCOMES.items():
        before = ran()
        with Chaos().fault(fault % f'node=mock, request="{route}", count=1, wait=60s'):
            result = subprocess.run(command, capture_output=True, text=True)
        got = (ran() - before, result.returncode == 0)
        print(f"{client}, {outcome}: the mock has run {got[0]}, and the client has {'succeeded' if got[1] else 'failed'}", flush=True)
        if got != (runs + retries, retries):
            wrong += 1
            print(result.stderr)
sys.exit(wrong)
