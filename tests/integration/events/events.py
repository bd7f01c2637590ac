"""Event notifications set with boto3: a webhook is told what changes in a bucket, also what changed while it was away or before the
server was killed."""

import hashlib
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from disaster import Repository, flush, moment, restore
from operator_cli import admin
from outcome import check_equal, run_test, say, wait_until
from server import ROOT, Server
from shifted import SharedShift

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

BUCKET = "photos"
PATIENCE = 90


class Webhook(HTTPServer):
    """Remembers what it is told as (event, key), once for each sequencer."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Take)
        self.away, self.told, self.tests, self.etags = False, {}, [], {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def events(self):
        return [event for _, event in sorted(self.told.items())]


class Take(BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "Event" in message:
            self.server.tests.append((message["Event"], message["Bucket"]))
        elif not self.server.away:
            for record in message["Records"]:
                entry = record["s3"]["object"]
                self.server.etags[record["eventName"]] = entry.get("eTag")
                self.server.told[entry["sequencer"], entry["key"]] = (record["eventName"], entry["key"])
        self.send_response(503 if self.server.away else 204)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def subscribe(s3, bucket, *kinds):
    wanted = "<Queue>arn:gabion:sqs::hook:webhook</Queue>" + "".join(f"<Event>s3:Object{kind}:*</Event>" for kind in kinds)
    document = f"<NotificationConfiguration><QueueConfiguration>{wanted}</QueueConfiguration></NotificationConfiguration>"
    check_equal(s3.request("PUT", f"/{bucket}", [("notification", "")], body=document.encode()).status, 200, "the subscription")


def changing_subscriptions(directory):
    hook, clock = Webhook(), SharedShift(directory / "shift")
    arguments = ["--events-webhook", f"hook=http://127.0.0.1:{hook.server_port}/events"]
    expected = []

    def expect(what, *events):
        expected.extend(events)
        wait_until(lambda: len(hook.told) >= len(expected), PATIENCE, what)
        check_equal(hook.events(), expected, what)

    with Server(directory / "changing", drives=1, arguments=arguments, environment=clock.environment) as server:
        s3 = server.s3()
        admin(server, "disk", "create", "team")
        clock.set(600)
        s3.put("team", "a/before", b"1")
        subscribe(s3, "team", "Created")
        clock.set(0)
        s3.put("team", "after", b"2")
        expect("the events after the clock is corrected", ("ObjectCreated:Put", "after"))
        hook.away = True
        s3.put("team", "waits", b"3")
        subscribe(s3, "team", "Created")
        hook.away = False
        expect("the events that waited while it was saved again", ("ObjectCreated:Put", "waits"))
        subscribe(s3, "team", "Created", "Removed")
        moved = s3.request("PUT", "/team/b/", [("renameObject", "")], {"x-amz-rename-source": "a/"})
        check_equal(moved.status, 200, "the move")
        expect("the events of a folder's move", ("ObjectRemoved:Delete", "a/"), ("ObjectCreated:Copy", "b/"))


def body(directory):
    changing_subscriptions(directory)
    hook = Webhook()
    arguments = ["--events-webhook", f"hook=http://127.0.0.1:{hook.server_port}/events"]
    with Server(directory / "server", drives=3, arguments=arguments) as server:
        s3 = boto3.client("s3", endpoint_url=f"http://127.0.0.1:{server.port}", aws_access_key_id=ROOT.access_key,
                          aws_secret_access_key=ROOT.secret_key, region_name=ROOT.region,
                          config=Config(s3={"addressing_style": "path"}))
        s3.create_bucket(Bucket=BUCKET)

        def notify(target, events, bucket=BUCKET, **more):
            wanted = {"Id": "n", "QueueArn": f"arn:gabion:sqs::{target}:webhook", "Events": events,
                      "Filter": {"Key": {"FilterRules": [{"Name": "Suffix", "Value": ".jpg"}]}}}
            s3.put_bucket_notification_configuration(Bucket=bucket, **more,
                                                     NotificationConfiguration={"QueueConfigurations": [wanted]})
            return wanted

        for target, events in (("nobody", ["s3:ObjectCreated:*"]), ("hook", ["s3:ObjectRestore:*"])):
            try:
                notify(target, events)
                check_equal("accepted", "refused", f"{target} {events}")
            except ClientError as error:
                check_equal(error.response["Error"]["Code"], "InvalidArgument", "what cannot be told")
        wanted = notify("hook", ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"])
        got = s3.get_bucket_notification_configuration(Bucket=BUCKET)["QueueConfigurations"]
        check_equal(got, [wanted], "the notifications that were set")
        s3.put_object(Bucket=BUCKET, Key="a.jpg", Body=b"1")
        s3.put_object(Bucket=BUCKET, Key="a.txt", Body=b"1")
        s3.delete_object(Bucket=BUCKET, Key="a.jpg")
        s3.put_object(Bucket=BUCKET, Key="a.jpg", Body=b"1")
        s3.copy_object(Bucket=BUCKET, Key="copy.jpg", CopySource=f"{BUCKET}/a.jpg")
        expected = [("ObjectCreated:Put", "a.jpg"), ("ObjectRemoved:Delete", "a.jpg"), ("ObjectCreated:Put", "a.jpg"),
                    ("ObjectCreated:Copy", "copy.jpg")]
        wait_until(lambda: len(hook.told) >= 4, PATIENCE, "the webhook is told")
        check_equal(hook.events(), expected, "what it is told")
        check_equal(hook.tests, [("s3:TestEvent", BUCKET)], "what it is told first")
        say("told")

        hook.away = True
        s3.put_object(Bucket=BUCKET, Key="b.jpg", Body=b"1")
        server.kill()
        server.start()
        s3.put_object(Bucket=BUCKET, Key="c.jpg", Body=b"1")
        hook.away = False
        expected += [("ObjectCreated:Put", "b.jpg"), ("ObjectCreated:Put", "c.jpg")]
        wait_until(lambda: len(hook.told) >= 6, PATIENCE, "the webhook is told the rest")
        check_equal(hook.events(), expected, "what it is told in all")
        say("nothing was lost")

        s3.create_bucket(Bucket="untested")
        notify("hook", ["s3:ObjectCreated:*"], "untested", SkipDestinationValidation=True)
        s3.put_object(Bucket="untested", Key="d.jpg", Body=b"1")
        wait_until(lambda: ("ObjectCreated:Put", "d.jpg") in hook.events(), PATIENCE, "the webhook is told of another bucket")
        check_equal({bucket for _, bucket in hook.tests}, {BUCKET}, "the buckets that it got a test of")
        say("no test where none is wanted")

        Repository(directory).add(server)
        flush(server)
        before = moment()
        flush(server)
        s3.delete_object(Bucket=BUCKET, Key="c.jpg")
        restore(server, "--bucket", BUCKET, "--in-place", "--at", before, "--yes")
        s3.head_object(Bucket=BUCKET, Key="c.jpg")
        s3.put_object(Bucket=BUCKET, Key="last.jpg", Body=b"1")
        wait_until(lambda: ("ObjectCreated:Put", "last.jpg") in hook.events(), PATIENCE, "the event after a restore")
        of_key = [event for event, key in hook.events() if key == "c.jpg"]
        check_equal(of_key, ["ObjectCreated:Put", "ObjectRemoved:Delete", "ObjectCreated:Put"], "the events of a restored object")

        s3.put_bucket_versioning(Bucket=BUCKET, VersioningConfiguration={"Status": "Enabled"})
        s3.delete_object(Bucket=BUCKET, Key="a.jpg")
        marker = "ObjectRemoved:DeleteMarkerCreated"
        wait_until(lambda: marker in hook.etags, PATIENCE, "the event of a delete marker")
        check_equal(hook.etags[marker], hashlib.md5(b"").hexdigest(), "a delete marker's ETag")


run_test(body)
