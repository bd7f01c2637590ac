"""With usage.durable, power cuts right after the answers to several clients at once leave the meter with exactly what the
clients have counted themselves. The drives lose what was not synced, and the shared memory goes."""

import json
import re
import subprocess
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lossy import LossyDisk
from outcome import check, check_equal, run_test
from s3 import S3
from server import ROOT, Server, binary, clean_environment

CLIENTS = 4
# Each kind of answer is the last before a cut: what it counts as, the method, the key, the bytes sent, the status.
STEPS = (("writes", "PUT", "small", 100, 200), ("writes", "PUT", "large", 1_200_000, 200), ("reads", "GET", "small", 0, 200),
         ("reads", "GET", "large", 0, 200), ("reads", "HEAD", "large", 0, 200), ("reads", "GET", "none", 0, 404),
         ("deletes", "DELETE", "small", 0, 204))


def ask(server, step):
    kind, method, key, size, status = step
    s3, counted = S3("127.0.0.1", server.port, ROOT), Counter()
    for _ in range(3):
        answer = s3.request(method, f"/photos/{key}", body=b"x" * size)
        check_equal(answer.status, status, f"{method} {key}")
        counted.update({kind: 1, "bytesIn": size, "bytesOut": len(answer.body)})
    return counted


def cut_power(server, disk, how):
    shared = set(re.findall(r"/dev/shm/gabion-meter\S+", Path(f"/proc/{server.process.pid}/maps").read_text()))
    server.kill()
    disk.command(how)
    for name in shared:
        Path(name).unlink()


def metered(server, names):
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "--json", "usage", "--from", "2d"], check=True,
                          env=clean_environment(server.directory) | server.credentials_environment, capture_output=True)
    return {name: sum(item[name] for item in json.loads(done.stdout)["items"]) for name in names}


def body(directory):
    with LossyDisk(directory) as disk, ThreadPoolExecutor(CLIENTS) as pool:
        with Server(directory / "server", drives=disk.drives(3), environment={"GABION_USAGE_DURABLE": "yes"}) as server:
            check(S3("127.0.0.1", server.port, ROOT).create_bucket("photos").ok, "a bucket")
            sent = Counter(writes=1)
            for number, step in enumerate(STEPS):
                for counted in pool.map(ask, [server] * CLIENTS, [step] * CLIENTS):
                    sent.update(counted)
                cut_power(server, disk, "crash drop" if number % 2 == 0 else f"crash torn {number}")
                server.start()
                check_equal(metered(server, sent), dict(sent), f"the meter after {step} and a power cut")


if __name__ == "__main__":
    run_test(body)
