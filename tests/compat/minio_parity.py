"""Runs the same commands of mc, minio-py, minio-js and minio-go against a real MinIO and against `gabion server`, and compares
the results. Those that differ must be exactly the table in docs/reference/minio.md. Usage: minio_parity.py MINIO_DIR BUILD_DIR"""

import json
import re
import shlex
import subprocess
import sys
import urllib.request
from collections import defaultdict
from pathlib import Path

from client import install_packages
from minio_admin import Webhook, policy_of
from minio_rights import check_rights
from minio_server import MINIO_ROOT, Minio, installed
from outcome import check, check_equal, run_test, say, wait_until
from server import binary, free_port
from toolchains import build, need_version

SOURCE = Path(__file__).resolve().parent
MANUAL = SOURCE.parents[1] / "docs/reference/minio.md"
# Times, and ids that a server makes up.
VOLATILE = {"updatedAt", "timestamp", "CreateDate", "UpdateDate", "id", "ID", "sequencer"}
FILES = {
    "file": "text",
    "large": "x" * 5000,
    "reads.json": json.dumps(policy_of({"Sid": "Read the box", "Effect": "Allow", "Action": ["s3:GetObject", "s3:ListBucket"],
                                        "Resource": ["arn:aws:s3:::box/*"]})),
    "typo.json": json.dumps(policy_of({"Effect": "Deny", "Action": "s3:DeleteObjects", "Resource": "arn:aws:s3:::*"})),
    "deny.json": json.dumps(policy_of({"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject",
                                       "Resource": "arn:aws:s3:::vault/denied"})),
}


def install_sdks(folder):
    """The command of each SDK's program."""
    folder.mkdir(parents=True, exist_ok=True)
    if not (folder / "python/bin/pip").exists():
        build(sys.executable, "-m", "venv", folder / "python", cwd=SOURCE)
    build(folder / "python/bin/pip", "install", "--quiet", "--only-binary", ":all:", "-r", "parity/requirements.txt", cwd=SOURCE)
    install_packages(SOURCE / "js", folder / "js", 18)
    need_version("go", (1, 26), "version")
    build("go", "build", "-p", "2", "-ldflags=-s", "-o", folder / "go", "./parity", cwd=SOURCE / "go")
    return {"minio-py": [folder / "python/bin/python", SOURCE / "parity/sdk.py"], "minio-js": ["node", folder / "js/parity.mjs"],
            "minio-go": [folder / "go"]}


def comparable(value):
    """MinIO returns many lists in random order, and leaves out empty texts."""
    if isinstance(value, dict):
        return {name: comparable(each) for name, each in sorted(value.items()) if name not in VOLATILE and each != ""}
    return sorted(map(comparable, value), key=json.dumps) if isinstance(value, list) else value


def run(server, command, environment):
    return subprocess.run(command, env=server.environment | environment, cwd=server.directory, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=600, check=False)


def mc_results(server):
    host = f"127.0.0.1:{server.port}"
    aliases = {f"MC_HOST_{name}": f"http://{name}:{name}-secret@{host}" for name in ("app", "job", "ops")}
    aliases.update(MC_HOST_s=server.environment["MC_HOST_minio"], MC_HOST_nobody=server.endpoint)
    for line in (SOURCE / "parity/commands.txt").read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        command = line.removeprefix("?")
        done = run(server, [server.programs / "mc", "--json", *shlex.split(command)], aliases)
        with open(server.directory / "mc.log", "a") as log:
            log.write(f"$ mc {command}\n{done.stdout}{done.stderr}")
        check("panic:" not in done.stderr, f"mc {command} crashed: {done.stderr[:1000]}")
        if done.returncode != 0 or '"status":"error"' in done.stdout:
            yield f"mc {command}", {"failed": True}
        else:
            shown = [json.loads(each) if re.match(r"{.*}$", each) else each for each in done.stdout.splitlines()]
            yield f"mc {command}", shown if command == line else "done"


def webhook_results(server, hook):
    yield "webhook: ARN", json.loads(server.mc("--json", "admin", "info", "minio"))["info"].get("sqsARN")
    wait_until(lambda: len(hook.messages) >= 2, 60, "the events of the object that is still there have arrived")
    server.mc("rm", "minio/news/c++ 1/a.txt")
    wait_until(lambda: len(hook.messages) >= 3, 60, "the events have arrived")
    for message in sorted(hook.messages, key=lambda each: each["EventName"]):
        (record,) = message["Records"]
        yield "webhook: message", [message["EventName"], message["Key"], list(record), record["eventName"], record["eventSource"]]
        yield "webhook: object", [record["s3"]["bucket"]["name"], record["s3"]["object"]]
        yield "webhook: principalId", record["userIdentity"]["principalId"]


def prometheus_results(server):
    configuration = server.mc("admin", "prometheus", "generate", "minio")
    token, path = (re.search(rf"{name}: (\S+)", configuration).group(1) for name in ("bearer_token", "metrics_path"))
    request = urllib.request.Request(server.endpoint + path, headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        yield "Prometheus: scrape", answer.status
        yield "Prometheus: names", b"minio_" in answer.read()


def sdk_results(server, sdks):
    settings = {"HOST": f"127.0.0.1:{server.port}", "ACCESS_KEY": MINIO_ROOT.access_key, "SECRET_KEY": MINIO_ROOT.secret_key}
    for sdk, command in sdks.items():
        done = run(server, command, settings)
        check(done.returncode == 0, f"{sdk} failed in {server.directory.name}: {done.stderr[-1500:]}")
        for name, result in map(json.loads, done.stdout.splitlines()):
            yield f"{sdk}: {name}", result


def results_of(directory, sdks, *start):
    """For each command, the results of all its runs."""
    hook, results = Webhook(), defaultdict(list)
    variables = {"MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK": "on", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK": hook.url}
    server = Minio(installed(sys.argv[1]), directory, variables).start(*start)
    for name, text in FILES.items():
        (directory / name).write_text(text)
    for part in (mc_results(server), webhook_results(server, hook), prometheus_results(server), sdk_results(server, sdks)):
        for name, result in part:
            results[name].append(comparable(result))
    check_rights(server, MINIO_ROOT)
    server.stop()
    return results


def documented():
    table = MANUAL.read_text().partition("\n## Differences\n")[2].partition("\n## ")[0]
    return {name for row in re.findall(r"^\| (.*?) \|", table, re.MULTILINE) for name in re.findall("`(.*?)`", row)}


def body(directory):
    sdks = install_sdks(Path(sys.argv[2]))
    theirs = results_of(directory / "minio", sdks)
    ours = results_of(directory / "gabion", sdks, binary(), ["--admin-listen", f"127.0.0.1:{free_port()}"])
    different = {name for name in theirs.keys() | ours.keys() if theirs[name] != ours[name]}
    for name in sorted(different):
        say(f"{name}\n  MinIO:  {json.dumps(theirs[name])}\n  Gabion: {json.dumps(ours[name])}")
    say(f"{sum(map(len, theirs.values()))} results of {len(theirs)} commands; {len(different)} commands differ")
    check_equal(sorted(different - documented()), [], "differences that the manual lacks")
    check_equal(sorted(documented() - different), [], "differences that only the manual has")


if __name__ == "__main__":
    run_test(body)
