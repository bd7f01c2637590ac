"""Subscriptions with an arn:minio, the tenants of an event target, and the lifecycle rules that only MinIO has."""

import xml.etree.ElementTree as ET

from disk_tenant import Tenant
from minio_admin import Webhook
from operator_cli import wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from replication import must, put_document, versioned_bucket
from server import Server
from tenancy import client

MINIO, AWS = "arn:minio:sqs:eu:hook:webhook", "arn:gabion:sqs::hook:webhook"
MC_DEFAULT = ("s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectAccessed:*")


def queue(arn, prefix="", events=MC_DEFAULT):
    rule = f"<Filter><S3Key><FilterRule><Name>prefix</Name><Value>{prefix}</Value></FilterRule></S3Key></Filter>"
    wanted = "".join(f"<Event>{event}</Event>" for event in events)
    return f"<QueueConfiguration><Queue>{arn}</Queue>{wanted}{rule}</QueueConfiguration>"


def subscribe(s3, *queues, bucket="box"):
    text = f"<NotificationConfiguration>{''.join(queues)}</NotificationConfiguration>"
    return put_document(s3, f"/{bucket}", "notification", text)


def put_rules(s3, bucket, *rules):
    text = "".join(f"<Rule><Status>Enabled</Status>{rule}</Rule>" for rule in rules)
    must(put_document(s3, f"/{bucket}", "lifecycle", f"<LifecycleConfiguration>{text}</LifecycleConfiguration>"))


def events_until(hook, last):
    def events():
        return [f"{message['EventName']} {message['Key']}" for message in hook.messages if "Key" in message]

    wait_until(lambda: last in events(), 90, last)
    return events()


def messages(server, hook):
    s3 = server.s3()
    s3.create_bucket("box")
    for wrong in (queue(MINIO, events=MC_DEFAULT[2:]), queue(MINIO, events=["s3:ObjectCreated:Putt", *MC_DEFAULT]),
                  queue(MINIO, "a*b"), queue("arn:minio:sqs::other:webhook"), queue(MINIO) + queue(AWS)):
        check_equal(subscribe(s3, wrong).error_code(), "InvalidArgument", wrong)
    answer = must(subscribe(s3, queue(MINIO, "c++/") * 2, queue(MINIO, "c++/1*"), queue(AWS, "aws/")))
    check_equal(answer.headers["x-gabion-unreported-events"], MC_DEFAULT[2], "what is never sent")
    check_equal(s3.request("GET", "/box", [("notification", "")]).body.count(MINIO.encode()), 2, "the distinct subscriptions")
    keys = [f"c++/{number}" for number in range(20)]
    for key in ("aws/0", "other", *keys):
        s3.put("box", key, b"x", {"x-amz-meta-by": "me"})
    must(put_document(s3, "/box/c%2B%2B/5", "tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value/></Tag></TagSet></Tagging>"))
    put_rules(s3, "box", "<Prefix>c++/7</Prefix><Expiration><Days>1</Days></Expiration>")
    expected = [*(f"s3:ObjectCreated:Put box/{key}" for key in keys), "s3:ObjectCreated:PutTagging box/c++/5",
                "s3:ObjectRemoved:Delete box/c++/7"]
    check_equal(events_until(hook, expected[-1]), expected, "the events")
    test, of_aws, *of_minio = hook.messages
    check_equal((test["Event"], of_aws["Records"][0]["eventName"]), ("s3:TestEvent", "ObjectCreated:Put"), "AWS's messages")
    check_equal([len(message["Records"]) for message in of_minio], [1] * len(expected), "the records in each message")
    check_equal(of_minio[0]["Records"][0]["s3"]["object"]["userMetadata"]["X-Amz-Meta-By"], "me", "the metadata")


def removal(server, hook):
    s3 = server.s3()
    s3.create_bucket("other")
    must(subscribe(s3, queue(MINIO), bucket="other"))
    s3.put("other", "first", b"x")
    events_until(hook, "s3:ObjectCreated:Put other/first")
    must(subscribe(s3, bucket="other"))
    s3.put("other", "unwanted", b"x")
    for key in ("c++/next", "c++/last"):  # two rounds of delivery
        s3.put("box", key, b"x")
        check("unwanted" not in str(events_until(hook, f"s3:ObjectCreated:Put box/{key}")), "an event follows the removal")


def tenants(server, hook):
    def restart_with(tenant):
        server.arguments += ["--events-tenant", f"hook={tenant}"]
        return client(server.restart(), root)

    root = Tenant(server, "acme").root
    client(server, root).create_bucket("box")
    must(subscribe(client(server, root), queue(MINIO)))
    s3 = restart_with("default")
    for arn in (MINIO, AWS):
        check_equal(subscribe(s3, queue(arn)).error_code(), "InvalidArgument", "a subscription to a reserved target")
    s3.put("box", "theirs", b"x")
    server.s3().put("box", "c++/ours", b"x")
    wait_code(server, "EVENTS_FAILING")
    check("theirs" not in str(events_until(hook, "s3:ObjectCreated:Put box/c++/ours")), "an older subscription still sends")
    restart_with("acme")
    events_until(hook, "s3:ObjectCreated:Put acme:box/theirs")
    wait_code_gone(server, "EVENTS_FAILING")


def lifecycle(server, _):
    def left():
        return [key.text for key in ET.fromstring(s3.request("GET", "/old", [("versions", "")]).body).iterfind("*/{*}Key")]

    def all_versions(days):
        return f"<Expiration><Days>{days}</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>"

    s3 = server.s3()
    versioned_bucket(s3, "old")
    for key in ("all/deleted", "all/live", "count", "counted", "late/deleted", "late/live", "marker/deleted", "marker/live"):
        for number in range(3):
            s3.put("old", key, b"%d" % number)
        if key.endswith("deleted"):
            s3.delete("old", key)
    put_rules(s3, "old", f"<Prefix>all/</Prefix><Filter/>{all_versions(1)}",
              "<Filter><Prefix>marker/</Prefix></Filter><DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>",
              f"{all_versions(9999)}<DelMarkerExpiration><Days>9999</Days></DelMarkerExpiration>",
              *(f"<Prefix>{prefix}</Prefix><NoncurrentVersionExpiration><NewerNoncurrentVersions>{count}"
                "</NewerNoncurrentVersions></NoncurrentVersionExpiration>" for prefix, count in (("counted", 2), ("count", 1))))
    check_equal(s3.request("GET", "/old", [("lifecycle", "")]).body.count(b"<Filter"), 1, "the filters that are read back")
    wait_until(lambda: not {"all/live", "marker/deleted"} & set(left()), 90, "the keys have expired", step=0.2)
    kept = {"all/deleted": 4, "count": 2, "counted": 3, "late/deleted": 4, "late/live": 3, "marker/live": 3}
    check_equal({key: left().count(key) for key in left()}, kept, "the versions that stay")
    check_equal(s3.get("old", "count").body, b"2", "the current version")


def body(directory):
    hook = Webhook()
    arguments = ["--events-webhook", f"hook={hook.url}", "--lifecycle-day", "1", "--lifecycle-interval", "1"]
    with Server(directory, drives=1, arguments=arguments) as server:
        for case in (messages, removal, tenants, lifecycle):
            say(case.__name__)
            case(server, hook)


run_test(body)
