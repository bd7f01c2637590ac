"""What a flood of one tenant does to another's requests. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/limits/flood.py

One client of a quiet tenant puts and gets an object at a steady rate; first alone, then while `gabion bench` of another tenant does
so over many connections. Quiet and flooded rounds take turns, as a machine that others use is not the same for long. The server has
half of its processors; the clients have the rest, where the flood's gives way: real clients do not wait for each other.
"""

import argparse
import os
import subprocess
import time

from outcome import check, run_test, say
from s3 import S3
from server import Server, binary
from tenancy import Admin

SHARED_SECONDS = 10  # after another tenant's request, until the server serves the quiet one as if it were the only one


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--connections", type=int, default=500)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=10, help="of each round")
    parser.add_argument("--rate", type=int, default=50, help="requests of the quiet tenant a second")
    parser.add_argument("--op", default="put", help="of the flood")
    parser.add_argument("--size", default="1KiB", help="of the flood's objects")
    parser.add_argument("--quiet-size", type=int, default=1, help="of the quiet tenant's object, in KiB")
    parser.add_argument("--drives", type=int, default=1)
    parser.add_argument("--threads", type=int, help="of the server; one for each of its processors unless given")
    parser.add_argument("--limit", help="requests a second that the flood's tenant may make")
    parser.add_argument("--turns", default="16", help="as the server takes it")
    return parser.parse_args()


def quiet_client(s3, options):
    content = b"x" * 1024 * options.quiet_size
    latencies, due, end = [], time.monotonic(), time.monotonic() + options.seconds
    while time.monotonic() < end or len(latencies) % 2:
        began = time.monotonic()
        answer = s3.put("quiet", "key", content) if len(latencies) % 2 else s3.get("quiet", "key")
        check(answer.status == 200, f"the quiet tenant got {answer.status}")
        latencies.append(time.monotonic() - began)
        due += 1 / options.rate
        time.sleep(max(0, due - time.monotonic()))
    return latencies


def start_flood(server, credentials, options, *more):
    environment = {**os.environ, "AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key}
    command = ["chrt", "--idle", "0", binary(), "bench", "--op", options.op, "--endpoint", server.endpoint, "--bucket", "flood",
               "--size", options.size, "--objects", "1000", "--concurrency", str(options.connections),
               "--warmup", "0s", *more]
    return subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def show(name, latencies):
    ordered = sorted(latencies)
    values = [1000 * ordered[min(len(ordered) - 1, int(len(ordered) * share))] for share in (0.5, 0.9, 0.99)]
    say(f"{name}: {len(ordered)} requests, p50 {values[0]:.1f} ms, p90 {values[1]:.1f} ms, p99 {values[2]:.1f} ms")


def body(directory):
    options = parse()
    cores = sorted(os.sched_getaffinity(0))
    half = len(cores) // 2
    os.sched_setaffinity(0, cores[:half])
    arguments = ["--threads", str(options.threads or half), "--turns", options.turns]
    with Server(directory / "server", drives=options.drives, arguments=arguments) as server:
        os.sched_setaffinity(0, cores[half:])
        admin = Admin(server)
        flood = admin.key("tenant", "create", "flood")
        start_flood(server, flood, options, "--duration", "1ms").communicate()  # writes what is to be read
        if options.limit:
            admin.run("limit", "set", "--tenant", "flood", "--requests", options.limit)
        quiet = S3("127.0.0.1", server.port, admin.key("tenant", "create", "quiet"), 60)
        check(quiet.create_bucket("quiet").ok and quiet.put("quiet", "key", b"x").ok, "the quiet tenant has a bucket")
        alone, beside = [], []
        for _ in range(options.rounds):
            time.sleep(SHARED_SECONDS)
            alone += quiet_client(quiet, options)
            process = start_flood(server, flood, options, "--duration", f"{options.seconds + 2}s", "--no-prefill")
            time.sleep(1)
            beside += quiet_client(quiet, options)
            output = process.communicate()[0]
        say(f"load of the machine: {os.getloadavg()[0]:.1f}")
        for name, which in (("all", slice(None)), ("GET", slice(0, None, 2)), ("PUT", slice(1, None, 2))):
            show(f"{name} alone", alone[which])
            show(f"{name} beside the flood", beside[which])
        say(output)


if __name__ == "__main__":
    run_test(body)
