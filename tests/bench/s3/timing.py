"""Whether the time of a refusal tells a stranger that another tenant, its bucket or a key is there. By hand, on a quiet machine:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/s3/timing.py

Each round asks for all paths once, in a new order, over one connection. Of a pair, the median of the rounds' differences is shown
with its 99.9% interval. The control is two missing buckets: a pair tells when its interval lies farther from 0 than all of the
control's."""

import argparse
import json
import math
import random
import re
import socket
import statistics
import time

from outcome import check, run_test, say
from server import Server
from tenancy import Admin, client

# What is there, and what is not; all of one length.
PAIRS = {
    "control": ("/acme%3Anone0/key1", "/acme%3Anone1/key1"),
    "tenant": ("/acme%3Anone2/key1", "/acmf%3Anone2/key1"),
    "bucket": ("/acme%3Aplain/key0", "/acme%3Anone3/key0"),
    "bucket with a policy": ("/acme%3Arules/key0", "/acme%3Anone4/key0"),
    "bucket with ACLs": ("/acme%3Alists/key0", "/acme%3Anone5/key0"),
    "key": ("/acme%3Aplain/key1", "/acme%3Aplain/key2"),
    "key under a policy": ("/acme%3Arules/key1", "/acme%3Arules/key2"),
    "key with an ACL": ("/acme%3Alists/key1", "/acme%3Alists/key2"),
}
POLICY = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": {"AWS": "default"}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::rules/*"}]}).encode()
WARM_ROUNDS = 20


def fill(owner):
    for bucket, ownership in (("plain", "BucketOwnerEnforced"), ("rules", "BucketOwnerEnforced"), ("lists", "ObjectWriter")):
        check(owner.request("PUT", f"/{bucket}", headers={"x-amz-object-ownership": ownership}).ok, f"the bucket {bucket}")
        check(owner.put(bucket, "key1", b"x" * 1024).ok, f"an object in {bucket}")
    check(owner.request("PUT", "/rules", [("policy", "")], body=POLICY).ok, "the policy")


def refusal_time(connection, request):
    """Microseconds until the answer begins, and its code."""
    began = time.perf_counter_ns()
    connection.sendall(request)
    answer = connection.recv(65536)
    took = time.perf_counter_ns() - began
    while b"</Error>" not in answer:
        more = connection.recv(65536)
        check(more, f"the connection ends after {answer}")
        answer += more
    return took / 1000, re.search(rb"<Code>(\w+)", answer)[1].decode()


def measure(port, headers_of, rounds):
    """The times of each path, and the codes that it was refused with."""
    requests = [(path, "".join([f"GET {path} HTTP/1.1\r\n", *(f"{n}: {v}\r\n" for n, v in headers_of(path).items()), "\r\n"]))
                for pair in PAIRS.values() for path in pair]
    times, codes = {path: [] for path, _ in requests}, {path: set() for path, _ in requests}
    with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
        for _ in range(WARM_ROUNDS + rounds):
            random.shuffle(requests)
            for path, request in requests:
                took, code = refusal_time(connection, request.encode())
                times[path].append(took)
                codes[path].add(code)
    return {path: took[WARM_ROUNDS:] for path, took in times.items()}, codes


def difference(first, second):
    """The median, between the ends of its interval by the sign test."""
    ordered = sorted(a - b for a, b in zip(first, second))
    outside = max(0, int((len(ordered) - 3.29 * math.sqrt(len(ordered))) / 2) - 1)
    return ordered[outside], statistics.median(ordered), ordered[-1 - outside]


def report(who, times, codes):
    say(f"{who:22}  there missing  difference, in microseconds")
    noise = max(abs(end) for end in difference(*(times[path] for path in PAIRS["control"])))
    for name, (there, missing) in PAIRS.items():
        low, median, high = difference(times[there], times[missing])
        verdict = "TELLS" if low > noise or high < -noise else "not told apart"
        if codes[there] | codes[missing] != {"AccessDenied"}:
            verdict += f"; answered {sorted(codes[there])} and {sorted(codes[missing])}"
        say(f"  {name:20} {statistics.median(times[there]):6.1f} {statistics.median(times[missing]):7.1f}  "
            f"{median:+6.2f} ({low:+.2f}, {high:+.2f})  {verdict}")


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=1000)
    rounds = parser.parse_args().rounds
    with Server(directory / "server", drives=1) as server:
        admin = Admin(server)
        fill(client(server, admin.key("tenant", "create", "acme")))
        stranger = client(server, admin.key("tenant", "create", "stranger"))
        report("another tenant", *measure(server.port, lambda path: stranger.head_of("GET", path)[1], rounds))
        report("without credentials", *measure(server.port, lambda _: {"host": f"127.0.0.1:{server.port}"}, rounds))


if __name__ == "__main__":
    run_test(body)
