"""`gabion bench` against the server: each operation and way of signing does what it says and reports it, in the table and as
JSON; what cannot be run is refused with a clear line. Figures are not looked at."""

import json
import subprocess

from outcome import check, check_equal, run_test, say
from server import ROOT, Server, binary, clean_environment

PERCENTILES = ("p50", "p90", "p99", "p99.9", "max")


def bench(server, *arguments, code=0, secret=ROOT.secret_key, timing=("--duration", "1s", "--warmup", "0"), or_idle=False):
    environment = clean_environment(server.directory)
    environment.update({"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": secret})
    command = [binary(), "bench", "--endpoint", server.endpoint, "--bucket", "bench", "--concurrency", "4", *timing,
               *arguments]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=120, check=False)
    idle = or_idle and done.returncode == 69 and '"operations":{}' in done.stdout
    check(done.returncode == code or idle, f"{' '.join(command)} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout if code == 0 else done.stdout + done.stderr


def measured(server, *arguments, least=1):
    """The report of a run with at least so many operations. A busy machine needs more than a second for them."""
    for duration in ("1s", "5s", "30s"):
        report = json.loads(bench(server, "--json", *arguments, timing=("--duration", duration, "--warmup", "0"), or_idle=True))
        if report["error_count"] or sum(operation["count"] for operation in report["operations"].values()) >= least:
            break
    check_equal(report["error_count"], 0, f"errors of {arguments}: {report['errors']}")
    check(report["operations"], f"{arguments} did nothing")
    for name, operation in report["operations"].items():
        check(operation["count"] > 0 and operation["operations_per_second"] > 0, f"{name}: {operation}")
        check(all(p in operation["latency_ms"] for p in PERCENTILES), f"{name} lacks percentiles: {operation}")
    return report


def each_key_once(server):
    def once(*arguments, code=0):
        return bench(server, "--json", "--once", "--prefix", "once/", "--size", "100-9000", *arguments, code=code, timing=())

    check_equal(json.loads(once("--op", "put", "--objects", "50"))["operations"]["PUT"]["count"], 50, "PUTs of --once")
    s3 = server.s3()
    check_equal(sorted(s3.list("bench", "once/")), [f"once/{number:010}" for number in range(50)], "keys of --once")
    verify = ("--op", "get", "--verify", "--no-prefill", "--objects", "50")
    check_equal(json.loads(once(*verify))["operations"]["GET"]["count"], 50, "GETs of --once")
    check(s3.delete("bench", "once/0000000049").ok, "DELETE")
    check_equal(json.loads(once(*verify, code=69))["errors"], {"NoSuchKey": 1}, "errors with the last key missing")
    check(s3.copy("bench", "once/0000000049", "bench", "once/0000000000").ok, "CopyObject")
    check_equal(json.loads(once(*verify, code=65))["errors"], {"WrongContent": 1}, "errors with another key's content")
    check("--once needs" in once("--op", "list", "--objects", "50", code=64), "--once with --op list is refused")
    check("--objects" in once("--op", "put", code=64), "--once without --objects is refused")


def body(directory):
    with Server(directory / "server", drives=6) as server:
        measured(server, "--op", "put", "--size", "1KiB-64KiB", least=20)
        sizes = set(server.s3().list("bench").values())
        check(len(sizes) > 3 and min(sizes) >= 1024 and max(sizes) <= 65536, f"sizes of a range: {sorted(sizes)[:9]}")
        measured(server, "--op", "put", "--size", "100KiB", "--objects", "8", "--unsigned-payload")
        measured(server, "--op", "get", "--size", "100KiB", "--objects", "8", "--verify", "--prefix", "get/")
        measured(server, "--op", "get", "--size", "100KiB", "--objects", "8", "--presigned", "--no-prefill", "--prefix", "get/")
        mixed = measured(server, "--op", "mixed", "--size", "20KiB", "--objects", "16", "--verify", "--put-percent", "50",
                         least=30)
        check_equal(set(mixed["operations"]), {"PUT", "GET"}, "operations of mixed")
        for more in ([], ["--no-prefill"]):
            warp = measured(server, "--op", "warp", "--size", "20KiB", "--objects", "16", "--prefix", "warp/", *more, least=200)
            check_equal(set(warp["operations"]), {"GET", "HEAD", "PUT", "DELETE"}, "operations of warp")
        listed = measured(server, "--op", "list", "--objects", "40", "--size", "1", "--prefix", "list/")
        check(listed["operations"]["LIST"]["keys_per_second"] > 0, "keys are counted")
        measured(server, "--op", "multipart", "--size", "11MiB", "--part-size", "5MiB", "--objects", "2")
        each_key_once(server)
        cpu = measured(server, "--op", "put", "--size", "1KiB", "--metrics", f"http://127.0.0.1:{server.admin_port}/metrics")
        check("cpu_seconds" in cpu["server"], "the server's CPU time")
        table = bench(server, "--op", "put", "--size", "1KiB")
        check(all(word in table for word in ("PUT", "per second", "MB/s", "errors: 0", *(f"{p} ms" for p in PERCENTILES))),
              f"the table: {table}")
        check("SignatureDoesNotMatch" in bench(server, "--op", "put", code=77, secret="not-the-secret-key-0123456789"),
              "a wrong secret is named")
        check("is not a duration" in bench(server, "--op", "put", "--warmup", "5x", code=64, timing=()), "a wrong duration is named")
        check("is not put, get" in bench(server, "--op", "append", code=64), "a wrong operation is named")
    say("bench")


if __name__ == "__main__":
    run_test(body)
