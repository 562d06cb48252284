"""Usage: check.py KEYS. Every client must work at its first try. A fault then hits it by name, or says why it cannot."""

import hashlib
import pathlib
import ssl
import subprocess
import sys

from chaosctl_up import Chaos

CERT, KEY = f"{sys.argv[1]}/cert.pem", f"{sys.argv[1]}/key.pem"
FINGERPRINT = hashlib.sha256(ssl.PEM_cert_to_DER_cert(pathlib.Path(CERT).read_text())).hexdigest()
URL = "https://mock:8080/charges"
CHARGE, INSERT = "POST /charges", "INSERT INTO credits"
HIT, PINNED, MUTUAL = "hit", "pins its server's certificate", "asks for a client certificate"


def curl(*args):
    return ["curl", "--silent", "--show-error", "--fail", "--data", "x", *args]


def python(code):
    return [sys.executable, "-c", code]


def post(arguments):
    return python(f"import requests; requests.post('{URL}', 'x', {arguments})")


def node(options):
    return ["node", "-e", f"require('https').request('{URL}', {{method: 'POST', {options}}}, r => r.resume()).end('x')"]


def psql(options):
    return ["psql", f"host=pg user=shop password=orchard dbname=postgres {options}", "-c", f"{INSERT} VALUES (1)"]


def mariadb(*options):
    return ["mariadb", "--no-defaults", "--host=maria", "--ssl", *options, "app", "-e", f"{INSERT} VALUES (1)"]


BY_FINGERPRINT = (
    f"import urllib3; urllib3.PoolManager(cert_reqs=0, assert_fingerprint='{FINGERPRINT}').request('POST', '{URL}', body='x')"
)
CASES = {
    "default trust": ("mock", CHARGE, post(""), HIT),
    "no check": ("mock", CHARGE, curl("--insecure", URL), HIT),
    "public name": ("mock", CHARGE, curl("https://api.example.com/charges"), HIT),
    "file in requests": ("mock", CHARGE, post(f"verify='{CERT}'"), PINNED),
    "file in curl": ("mock", CHARGE, curl("--cacert", CERT, URL), PINNED),
    "file in Node.js": ("mock", CHARGE, node(f"ca: require('fs').readFileSync('{CERT}')"), PINNED),
    "fingerprint": ("mock", CHARGE, python(BY_FINGERPRINT), PINNED),
    "default trust again": ("mock", CHARGE, node(""), HIT),
    "client certificate": ("strict", CHARGE, curl("--insecure", "--cert", CERT, "--key", KEY, "https://strict:8080/charges"), MUTUAL),
    "PostgreSQL by default": ("pg", INSERT, psql(""), HIT),
    "channel binding": ("pg", INSERT, psql(f"channel_binding=require sslmode=verify-full sslrootcert={CERT}"), HIT),
    "MariaDB": ("maria", INSERT, mariadb("--user=shop", "--password=orchard"), HIT),
    "MariaDB with a certificate": ("maria", INSERT, mariadb("--user=signed", f"--ssl-cert={CERT}", f"--ssl-key={KEY}"), MUTUAL),
}


def outcome(role, request, command):
    first = subprocess.run(command, capture_output=True, text=True)
    if first.returncode != 0:
        return f"the first try has failed: {first.stderr}"
    try:
        with Chaos().fault(f'drop_acks(node={role}, request="{request}", count=1, wait=60s)'):
            has_failed = subprocess.run(command, capture_output=True).returncode != 0
        return HIT if has_failed else "the client has got a response"
    except Chaos.Error as error:
        return f"a miss: {error}"


def charges():
    return int(subprocess.check_output(["curl", "--silent", "--insecure", URL]))


wrong = 0
for name, (role, request, command, wanted) in CASES.items():
    got = outcome(role, request, command)
    is_right = got == HIT if wanted == HIT else wanted in got
    print(f"{name}: {wanted if is_right else 'WRONG: ' + got}", flush=True)
    wrong += not is_right

TRIES = 5
before = charges()
for _ in range(TRIES):
    with Chaos().fault('drop_acks(node=mock, request="exchange 3", count=1, wait=60s)'):
        subprocess.run(curl("--cacert", CERT, URL), capture_output=True)
made = charges() - before
print(f"after {TRIES} lost responses to a caller that pins, the mock has made {made} charges")
sys.exit(wrong or made != TRIES)
