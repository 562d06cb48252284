"""Compares chaosctl bench through a lasting client with the same client class in a plain loop.

The loop runs as the setup step of the description, so that both measure the same cluster, one after the other.
"""

import argparse
import json
import runpy
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
TARGET = 0.7
VALUE = "v" * 100  # as in chaosctl bench


def rate(clients: list[Any], seconds: float) -> float:
    """Has each client write in a thread of its own, and returns the writes per second."""
    began = time.monotonic()

    def write(number: int) -> int:
        count = 0
        while time.monotonic() - began < seconds:
            clients[number].put(f"plain.{began}-{number}-{count}", VALUE)
            count += 1
        return count

    with ThreadPoolExecutor(len(clients)) as threads:
        return sum(threads.map(write, range(len(clients)))) / (time.monotonic() - began)


def loop(folder: Path, addresses: str, counts: list[int], seconds: float) -> None:
    sys.path.insert(0, str(ROOT / "describe/internal/client"))
    import chaos_client

    client = runpy.run_path(str(next(folder.glob("*client.py"))))["Client"]
    nodes = [chaos_client.Node(i, a.split(":")[0], int(a.split(":")[1]), 0) for i, a in enumerate(addresses.split(","))]
    node = next(n for n in nodes if not hasattr(client, "leader") or client(n).leader())
    clients = [client(node) for _ in range(max(counts))]
    rate(clients, 3 * seconds)  # otherwise a cold server, such as a JVM, would slow down only the loop
    (folder / "plain.json").write_text(json.dumps([rate(clients[:count], seconds) for count in counts]))


def measure(folder: Path, args: argparse.Namespace) -> list[tuple[float, float]]:
    """Returns the rates of the loop and of chaosctl for each number of clients."""
    flags = [f"--clients={count}" for count in args.clients]
    bench = [args.chaosctl, "bench", str(folder / "bench.yaml"), f"--for={args.seconds}s", "--output=json", *flags]
    speeds = json.loads(subprocess.run(bench, check=True, stdout=subprocess.PIPE, cwd=folder).stdout)
    return list(zip(json.loads((folder / "plain.json").read_text()), [speed["writes_per_second"] for speed in speeds]))


def describe(folder: Path, args: argparse.Namespace) -> None:
    """Writes bench.yaml and its client."""
    if args.system == "example":
        subprocess.run([args.chaosctl, "init", "--from=client", "example.yaml"], check=True, stdout=subprocess.DEVNULL, cwd=folder)
    else:
        shutil.copytree(ROOT / "examples/systems" / args.system, folder, dirs_exist_ok=True)
    text = (folder / f"{args.system}.yaml").read_text()
    python = "/usr/bin/python3" if "/usr/bin/python3" in text else "python3"
    command = f"{python} -B {Path(__file__).resolve()} --loop {folder} {{{{.Nodes}}}} --seconds {args.seconds} --clients {' '.join(map(str, args.clients))}"
    limit = "" if "ready_timeout" in text else "  ready_timeout: 5m\n"
    (folder / "bench.yaml").write_text(text.replace("\nnode:\n", f"\nnode:\n{limit}  setup: [{json.dumps(command)}]\n"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--chaosctl", default=str(ROOT / "bin/chaosctl"))
    parser.add_argument("--system", default="zookeeper", choices=["zookeeper", "example"], help="example is what chaosctl init writes")
    parser.add_argument("--clients", type=int, nargs="+", default=[1, 8])
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--loop", nargs=2, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.loop:
        return loop(Path(args.loop[0]), args.loop[1], args.clients, args.seconds)
    with tempfile.TemporaryDirectory() as folder:
        describe(Path(folder), args)
        rounds = [measure(Path(folder), args) for _ in range(args.rounds)]
    print(f"{args.system}: writes per second, medians of {args.rounds} rounds; the target is a ratio of {TARGET}")
    print("CLIENTS  PLAIN LOOP  CHAOSCTL  RATIO  PER ROUND")
    for count, pairs in zip(args.clients, zip(*rounds)):
        plain, through = (statistics.median(rates) for rates in zip(*pairs))
        ratios = [b / a for a, b in pairs]
        print(f"{count:7}  {plain:10.0f}  {through:8.0f}  {statistics.median(ratios):5.2f}  {' '.join(f'{r:.2f}' for r in ratios)}")


if __name__ == "__main__":
    main()
