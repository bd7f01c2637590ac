"""The parts that killed programs leave behind are shown wherever space is, and the advice of a quota error and of the doctor removes
them. A day is a second here."""

import json
import re

from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from replication import MIB, must
from s3 import object_path, xml_text
from server import Server
from tenancy import Admin, client

ACME = ("--tenant", "acme")
NO_CHANGE, MISSING = 1, 4
ODD_KEY = "night 2\t+é.sql"


def begin(s3, bucket, key, size):
    upload = xml_text(must(s3.request("POST", object_path(bucket, key), [("uploads", "")])).body, "UploadId")
    if size:
        must(s3.request("PUT", object_path(bucket, key), [("partNumber", "1"), ("uploadId", upload)], body=bytes(size)))


def count(s3, bucket):
    return must(s3.request("GET", f"/{bucket}", [("uploads", "")])).body.count(b"<Upload>")


def findings(server):
    checks = json.loads(admin(server, "--json", "doctor", code=None).stdout)["items"]
    return next(each["findings"] for each in checks if each["name"] == "uploads")


def check_shown(server, s3):
    def quota():
        return admin_json(server, "quota", "ls", *ACME)["items"][0].get("uploadBytes")

    wait_until(lambda: quota() == 2 * MIB, 60, "the quota shows the uploads")
    listed = {each["name"]: each["uploadBytes"] for each in admin_json(server, "bucket", "ls", *ACME)["items"]}
    check_equal(listed, {"dumps": 2 * MIB, "many": 0, "team": MIB}, "the buckets")
    head = s3.request("HEAD", "/dumps", headers={"x-gabion-usage": "true"}).headers
    check_equal((head["x-gabion-bytes"], head["x-gabion-upload-bytes"]), ("0", str(2 * MIB)), "HeadBucket")
    check_equal(admin_json(server, "capacity")["uploadBytes"], 3 * MIB, "the capacity")
    notes = {("bucket", "ls", *ACME): "2.0 MiB in dumps", ("quota", "ls", *ACME): "2.0 MiB in dumps",
             ("disk", "ls", *ACME): "1.0 MiB in team", ("class", "ls"): "3.0 MiB in STANDARD",
             ("capacity",): "3.0 MiB in all buckets", ("usage",): "2.0 MiB in acme:dumps"}  # fmt: skip
    for words, note in notes.items():
        told = admin(server, *words).stderr
        check(f"Unfinished uploads take:\n  {note}" in told, f"{' '.join(words)}: {told}")


def body(directory):
    with Server(directory, drives=1, arguments=["--lifecycle-day", "1s", "--lifecycle-interval", "1s"]) as server:
        s3 = client(server, Admin(server).key("tenant", "create", "acme"))
        for bucket in ("dumps", "many"):
            must(s3.create_bucket(bucket))
        admin(server, "disk", "create", "team", *ACME)
        admin(server, "quota", "set", *ACME, "--bucket", "dumps", "--bytes", "3MiB")
        check_equal(findings(server), [], "the findings without uploads")
        check("nfinished" not in xml_text(s3.put("dumps", "large", bytes(4 * MIB)).body, "Message"), "there are none to name")
        for bucket, key in (("dumps", "night1.sql"), ("dumps", ODD_KEY), ("team", "film.mp4")):
            begin(s3, bucket, key, MIB)
        check_shown(server, s3)

        say("the doctor")
        (finding,) = wait_until(lambda: [each for each in findings(server) if "team" in each["message"]], 90, "they are idle")
        check("bucket dumps has 2 unfinished uploads of 2.0 MiB" in finding["message"], f"the finding: {finding}")
        advice = finding["action"].partition("gabion admin ")[2].split()
        listed = admin_json(server, *advice, "--dry-run")["items"]
        check_equal([each["key"] for each in listed], [ODD_KEY, "night1.sql", "film.mp4"], "what would be aborted")
        admin(server, *advice, code=NO_CHANGE)
        recent = admin(server, "bucket", "abort-uploads", *ACME, "--yes", code=NO_CHANGE)
        check("--idle 0" in recent.stderr, "recent uploads are not mentioned")
        check_equal(count(s3, "dumps"), 2, "the uploads that nobody has agreed to abort")
        admin(server, *advice, "--yes")
        check_equal((findings(server), count(s3, "dumps"), count(s3, "team")), ([], 0, 0), "after the advice")

        say("a full quota")
        begin(s3, "dumps", "night3.sql", 2 * MIB)
        message = xml_text(s3.put("dumps", "night4.sql", bytes(2 * MIB)).body, "Message")
        check("Unfinished uploads take 2.0 MiB" in message, f"the quota's error: {message}")
        for _ in range(120):
            begin(s3, "many", "same", 0)
        command = re.search("`gabion admin (.*)`", message)[1].split()
        admin(server, *command, "acme:dumps", "--idle", "0", "--yes")
        must(s3.put("dumps", "night4.sql", bytes(2 * MIB)))
        check_equal(count(s3, "many"), 120, "the uploads of another bucket")
        check("aborted 120 " in admin(server, *command, "acme:many", "--idle", "0", "--yes").stderr, "more than one page")
        admin(server, *command, "nowhere", code=MISSING)


run_test(body)
