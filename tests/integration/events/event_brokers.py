"""Events reach a real broker as MinIO would send them. None is lost and each key's stay in order, whatever is killed or refused.

Usage: event_brokers.py kafka|nats|amqp DIRECTORY, below which Kafka and MinIO are installed.
"""

import base64
import hashlib
import itertools
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from brokers import PASSWORD, USER, start_broker, subscribe
from disk_api import DiskApi
from import_rig import Target
from minio_server import MINIO_ROOT, Minio, installed
from nats_accounts import JwtNats, TokenNats
from operator_cli import problems, wait_code_gone, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Unknown
from server import ROOT, Server, free_port, pause
from tenancy import Admin, client
from trio import start_trio

KIND, PROGRAMS = sys.argv[1], Path(sys.argv[2])
TIMEOUT = 180
# Fields whose values are the server's own, and those that the manual lists as missing.
OWN_VALUES = {"awsRegion", "region", "eventTime", "principalId", "x-amz-request-id", "x-amz-id-2", "sequencer", "userAgent"}
ONLY_MINIO = {"x-minio-deployment-id", "x-minio-origin-endpoint", "content-length"}


@contextmanager
def serving(directory, targets, *arguments):
    """A server with a subscribed bucket for each target, of the same name."""
    flags = [f"--events-target={name}={url}" for name, url in targets.items()]
    with Server(directory, drives=1, arguments=[*flags, *map(str, arguments)]) as server:
        for name in targets:
            subscribe(server.s3(), name, f"arn:gabion:sqs::{name}:{KIND}")
        yield server
    check(PASSWORD not in server.log_path.read_text(), "the password is in the log")
    check_equal([line for line in server.log_lines() if not line.startswith("{")], [], "what libraries have printed")


def put(server, bucket, key="key", data=b"1", headers=None):
    response = server.s3().put(bucket, key, data, headers)
    check(response.ok, f"a PUT fails: {response}")


def object_of(message):
    return message["Records"][0]["s3"]["object"]


def wait_key(broker, name, key):
    def arrived():
        return [message for message, _ in broker.read(name) if message["Key"] == key]

    return wait_until(arrived, TIMEOUT, f"{key} arrives", step=0.5)[0]


def wait_failure(server, name, cause=None, **causes):
    cause = causes.get(KIND, cause)

    def lines(status):
        return [line for line in problems(status).get("EVENTS_FAILING", "").splitlines() if f"to {name}:" in line and cause in line]

    say("  " + lines(wait_status(server, lines, f"health says {cause!r} of {name}"))[0])


def comparable(value):
    if isinstance(value, dict):
        return {key: type(one) if key in OWN_VALUES else comparable(one) for key, one in value.items() if key not in ONLY_MINIO}
    return list(map(comparable, value)) if isinstance(value, (list, tuple)) else value


def same_as_minio(directory, broker):
    def messages(s3, name):
        keys = ["a b/ü+&%~*.jpg", *"bcdefgh"]
        for key in keys:
            s3.put("photos", key, b"picture", {"content-type": "image/jpeg", "x-amz-meta-camera-model": "X 1", "cache-control": "no-store"})
        wait_until(lambda: len(broker.read(name)) == len(keys), TIMEOUT, "the PUTs' events", step=0.5)
        s3.delete("photos", keys[0])
        wait_until(lambda: len(broker.read(name)) > len(keys), TIMEOUT, "the DELETE's event", step=0.5)
        return comparable(sorted(broker.read(name), key=lambda one: (one[0]["Key"], one[0]["EventName"])))

    broker.create("theirs")
    broker.create("ours")
    minio = Minio(installed(PROGRAMS / "minio"), directory / "minio", broker.minio_environment("theirs")).start()
    source = S3("127.0.0.1", minio.port, MINIO_ROOT)
    arn, minio_arn = f"arn:gabion:sqs::theirs:{KIND}", f"arn:minio:sqs::theirs:{KIND}"
    subscribe(source, "photos", minio_arn)
    with serving(directory, {"theirs": broker.url("ours")}, "--customer-keys-over-http=yes") as server:
        subscribe(server.s3(), "photos", arn)
        for ours, theirs in zip(messages(server.s3(), "ours"), messages(source, "theirs"), strict=True):
            check(ours == theirs, f"the messages differ:\n{ours}\n{theirs}")

        target = Target(server)
        target.add_remote("minio", minio.endpoint, MINIO_ROOT)
        done = target.run("start", "minio", "--tenant", "acme", "--wait")
        check(f"add theirs to events.targets and use {minio_arn}" in done.stdout, f"the import's advice: {done.stdout}")
        minio.stop()

        other = client(server, Admin(server).key("tenant", "create", "other"))
        subscribe(other, "photos", minio_arn)
        other.put("photos", "b", b"1")
        wait_key(broker, "ours", "other:photos/b")

        disk = DiskApi.of(server).create("files")
        minio.environment["MC_HOST_gabion"] = f"http://{ROOT.access_key}:{ROOT.secret_key}@127.0.0.1:{server.port}"
        minio.mc("event", "add", "gabion/files", arn, "--event", "put,delete")
        check(arn in minio.mc("event", "ls", "gabion/files"), "mc does not list the target")
        put(server, "files", "new/a.txt", headers={"content-type": "text/plain"})
        check_equal(object_of(wait_key(broker, "ours", "files/new/a.txt")).get("contentType"), "text/plain", "a file of a disk")
        put(server, "files", "new/b.txt")
        disk.move("new", "old")
        wait_key(broker, "ours", "files/new/b.txt")

        key, prefix = bytes(range(32)), "x-amz-server-side-encryption-customer-"
        put(server, "photos", "sealed", headers={prefix + "algorithm": "AES256", prefix + "key": base64.b64encode(key).decode(),
                                                 prefix + "key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()})
        check("userMetadata" not in object_of(wait_key(broker, "ours", "photos/sealed")), "the metadata of SSE-C is sent")


def access(directory, broker):
    broker.create("open")
    broker.create("tls")
    password = broker.write("changing", "wrong")
    good = {"mutual": (broker, "tls", broker.tls_url("tls")),
            "second": (broker, "open", broker.url("open", hosts=f"127.0.0.1:{free_port()},{broker.address}"))}
    if KIND == "kafka":
        url = f"kafka+tls://{USER}@127.0.0.1:{broker.sasl_tls_port}/tls?password_file={broker.password_file}&sasl=SCRAM-SHA-"
        good |= {f"scram{bits}": (broker, "tls", url + bits) for bits in ("256", "512")}
    if KIND == "nats":
        for name, make in (("token", TokenNats), ("jwt", JwtNats)):
            other = make(broker.directory / name).start()
            other.create(name)
            good[name] = other, name, other.url(name)
    targets = {name: url for name, (_, _, url) in good.items()}
    targets |= {"password": broker.url("open", password), "missing": broker.url("missing"),
                "misnamed": broker.tls_url("tls", "localhost")}
    with serving(directory, targets) as server:
        put(server, "mutual")
        wait_failure(server, "mutual", "certificate", kafka="events.ca_file")
        server.arguments += ["--events-ca-file", str(broker.ca)]
        server.restart()
        for name in targets:
            put(server, name)
        wait_failure(server, "password", kafka="Invalid username or password", nats="Authorization Violation", amqp="ACCESS_REFUSED")
        password.write_text(PASSWORD)
        wait_failure(server, "missing", kafka="Unknown topic", nats="no JetStream stream", amqp="no exchange 'missing'")
        broker.create("missing")
        wait_failure(server, "misnamed", "certificate", nats="mismatch")
        for name, (where, destination, _) in good.items():
            wait_key(where, destination, f"{name}/key")
        wait_key(broker, "open", "password/key")
        wait_key(broker, "missing", "missing/key")

        broker.delete("missing")
        put(server, "missing", "again")
        wait_failure(server, "missing", "", amqp="NO_ROUTE")
        broker.create("missing")
        wait_key(broker, "missing", "missing/again")
        check(all(message["Key"] != "misnamed/key" for message, _ in broker.read("tls")), "an unverified host got events")
        server.s3().request("PUT", "/misnamed", [("notification", "")], body=b"<NotificationConfiguration/>")
        wait_code_gone(server, "EVENTS_FAILING")


def check_complete(broker, name, written):
    """`written` has the sizes of each key's acknowledged PUTs, which ascend."""
    arrived = {}

    def complete():
        arrived.clear()
        for message, _ in broker.read(name):
            arrived.setdefault(object_of(message)["key"], []).append(object_of(message)["size"])
        return all(set(sizes) <= set(arrived.get(key, ())) for key, sizes in written.items())

    wait_until(complete, TIMEOUT, "every event has arrived", step=2)
    for key, sizes in arrived.items():
        check_equal(list(dict.fromkeys(sizes)), sorted(set(sizes)), f"the order of {key}")
    say(f"  {sum(map(len, written.values()))} events, {sum(len(sizes) - len(set(sizes)) for sizes in arrived.values())} repeated")


def refused(directory, broker):
    """The broker rejects a message. Kafka and NATS would take the smaller one that follows it."""
    limits = {"kafka": {"max.message.bytes": "2000"}, "nats": {"max_msg_size": 2000},
              "amqp": {"x-max-length": 0, "x-overflow": "reject-publish"}}
    broker.create("small", **limits[KIND])
    with serving(directory, {"small": broker.url("small")}) as server:
        versioning = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        server.s3().request("PUT", "/small", [("versioning", "")], body=versioning)
        put(server, "small", data=b"1", headers={"x-amz-meta-long": "x" * 1900})
        put(server, "small", data=b"22")
        wait_failure(server, "small", kafka="too large", nats="exceeds maximum", amqp="a queue is full")
        check_equal(broker.read("small"), [], "what has overtaken the rejected message")
        broker.delete("small")
        broker.create("small")
        check_complete(broker, "small", {"key": [1, 2]})
        if KIND == "amqp":
            broker.control("set_vm_memory_high_watermark", "0")
            put(server, "small", "blocked")
            wait_failure(server, "small", "low on memory")
            broker.control("set_vm_memory_high_watermark", "0.4")
            wait_key(broker, "small", "small/blocked")
        wait_code_gone(server, "EVENTS_FAILING")


def killed(directory, broker):
    broker.create("load")
    written, done = {}, threading.Event()

    def write(server):
        s3 = server.s3()
        for size in itertools.count(1):
            if done.wait(0.02):
                return
            key = f"key{size * size % 41}"
            try:
                if s3.put("load", key, bytes(size)).ok:
                    written.setdefault(key, []).append(size)
            except Unknown:
                pass

    def wait_progress(server):
        before = server.metric_sum("gabion_events_messages_total")
        wait_until(lambda: server.metric_sum("gabion_events_messages_total") > before + 50, TIMEOUT, "events flow", step=0.2)

    with serving(directory, {"load": broker.url("load")}) as server, ThreadPoolExecutor() as pool:
        writer = pool.submit(write, server)
        try:
            wait_progress(server)
            server.kill()
            server.start()
            wait_progress(server)
            broker.signal(signal.SIGSTOP)  # so that it dies with messages that it has not confirmed
            wait_failure(server, "load", "")
            broker.kill()
            broker.start()
            wait_progress(server)
            broker.signal(signal.SIGSTOP)
            pause(2)
            server.restart()  # while it waits for the broker
            broker.signal(signal.SIGCONT)
        finally:
            done.set()
        writer.result()
        check_complete(broker, "load", written)
        wait_code_gone(server, "EVENTS_FAILING")


def taken_over(directory, broker):
    password = broker.write("withheld", "wrong")
    broker.create("trio")
    nodes = start_trio(directory, 1, {"GABION_EVENTS_TARGETS": f"trio={broker.url('trio', password)}"})
    subscribe(nodes[0].s3(), "trio", f"arn:gabion:sqs::trio:{KIND}")
    written = {f"key{number}": [1, 2, 3] for number in range(100)}
    for size, node in enumerate(nodes, 1):
        for key in written:
            put(node, "trio", key, bytes(size))
        wait_failure(node, "trio", "")
    next(node for node in nodes if node.metric_sum("gabion_events_failing")).kill()
    password.write_text(PASSWORD)
    check_complete(broker, "trio", written)
    described = {object_of(message)["size"] for message, _ in broker.read("trio") if "contentType" in object_of(message)}
    check_equal(described, {3}, "the versions whose metadata is sent")
    wait_code_gone(next(node for node in nodes if node.running()), "EVENTS_FAILING")


def body(directory):
    broker = start_broker(KIND, directory / "broker", PROGRAMS)
    for case in (same_as_minio, access, refused, killed, *([taken_over] if KIND == "nats" else [])):
        say(case.__name__)
        case(directory / case.__name__, broker)


if __name__ == "__main__":
    run_test(body)
