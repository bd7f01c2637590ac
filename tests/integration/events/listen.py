"""ListenBucketNotification, which `mc watch` uses: changes made at another node arrive in order, also after a split, and the
stream ends with the caller's right to it."""

import http.client
import json
from unittest import mock

from operator_cli import admin, founder, joiner
from outcome import check, check_equal, run_test, wait_until
from s3 import canonical_query, xml_text
from tenancy import Admin, client

EVENTS = [("events", f"s3:Object{kind}:*") for kind in ("Removed", "Created", "Accessed")]


def in_given_order(query):
    """As minio-go signs a repeated parameter."""
    return "&".join(canonical_query([pair]) for pair in sorted(query, key=lambda pair: pair[0]))


def listen(s3, *query):
    with mock.patch("s3.canonical_query", in_given_order):
        target, headers = s3.head_of("GET", "/box", [*EVENTS, ("ping", "1"), *query])
    connection = http.client.HTTPConnection(s3.host, s3.port, timeout=60)
    connection.request("GET", target, headers=headers)
    return connection.getresponse()


def events(stream, last_key=None):
    """Up to the event of this key, or to the end of the stream."""
    found = []
    for count, line in enumerate(stream):
        found += [(record["eventName"], record["s3"]["object"]["key"]) for record in json.loads(line)["Records"]]
        if found and found[-1][1] == last_key:
            break
        check(count < 60, f"the stream goes on after {found}")
    return found


def check_delivery(first, second):
    writer = first.s3()
    writer.put("box", "in/before.txt", b"x")
    stream = listen(second.s3(), ("prefix", "in/"), ("suffix", ".txt"))
    check_equal((stream.status, stream.getheader("x-gabion-unreported-events")), (200, "s3:ObjectAccessed:*"), "the response")
    for key in ("out/a.txt", "in/a.png", "in/a b+ü.txt"):
        writer.put("box", key, b"x")
    writer.copy("box", "in/copy.txt", "box", "in/a.png")
    writer.delete("box", "in/before.txt")
    expected = [("s3:ObjectCreated:Put", "in/a b+ü.txt"), ("s3:ObjectCreated:Copy", "in/copy.txt"),
                ("s3:ObjectRemoved:Delete", "in/before.txt")]
    check_equal(events(stream, "in/before.txt"), expected, "the events")
    admin(first, "range", "split", "--bucket", "box", "--key", "in/m", "--yes", "--wait=120")
    for folder in ("in/a", "in/z"):
        keys = [f"{folder}/{number}.txt" for number in range(5)]
        for key in keys:
            writer.put("box", key, b"x")
        check_equal([key for _, key in events(stream, keys[-1])], keys, "the events after a split")
    return stream


def check_rights(server):
    operator, owner = Admin(server), server.s3()
    operator.run("user", "create", "reader")
    key = operator.key("key", "create", "reader")
    reader = client(server, key)

    def allow(action):
        statement = {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::default:user/reader"}, "Action": action,
                     "Resource": "arn:aws:s3:::box"}
        check(owner.request("PUT", "/box", [("policy", "")], body=json.dumps({"Statement": statement}).encode()).ok, "a policy")

    allow("s3:ListBucket")
    check_equal(listen(reader).status, 403, "a caller that may only list")
    for revoke in (lambda: allow("s3:ListBucket"), lambda: operator.run("key", "disable", key.access_key)):
        allow("s3:ListenBucketNotification")
        stream = listen(reader)
        check_equal(stream.status, 200, "a caller that may listen")
        revoke()
        owner.put("box", "secret", b"x")
        check_equal(events(stream), [], "the events after a revocation")


def body(directory):
    first = founder(directory / "first", drives=1)
    first.s3().create_bucket("box")
    with joiner(first, directory / "second", 1, "--roles", "gateway") as second:
        wait_until(lambda: second.s3().request("HEAD", "/box").ok, 60, "the second node serves")
        stream = check_delivery(first, second)
    check_equal(events(stream), [], "the stream of a node that has stopped")
    check_rights(first)
    answer = first.s3().request("GET", "/box", EVENTS[-1:])
    check(answer.status == 400 and "ObjectAccessed" in xml_text(answer.body, "Message"), f"only reads were asked for: {answer}")
    first.stop()


run_test(body)
