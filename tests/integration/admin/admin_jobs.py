"""`gabion admin job ls` lists the long work of all services, and the admin API does not act on a request that it has misread."""

import json

from disaster import Repository, flush
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, wait_until
from server import ROOT, Server
from s3 import S3


def service_jobs(server):
    return {job["type"]: job for job in admin_json(server, "job", "ls")["services"]}


def lists_all_work(server, directory):
    s3 = server.s3()
    repository = Repository(directory)
    repository.add(server)
    flush(server)
    admin(server, "backup", "restore", "main", "--bucket", "photos", "--to", "again")
    wait_until(lambda: service_jobs(server).get("restore", {}).get("state") == "done", 60, "the restore is listed as done", 0.3)
    check_equal(s3.get("again", "cat").body, b"meow", "the restored object")
    jobs = service_jobs(server)
    check_equal((jobs["backup"]["state"], jobs["restore"]["fraction"]), ("current", 1), "the jobs")
    table = admin(server, "job", "ls").stdout
    for job in jobs.values():
        check(job["name"] in table, table)
        admin(server, *job["command"].split()[2:])

    repository.path.rename(directory / "away")
    admin(server, "backup", "now", code=None)
    wait_until(lambda: service_jobs(server)["backup"]["state"] == "waiting", 60, "the backup is listed as waiting", 0.3)


def refuses_misread_requests(server):
    client = S3("127.0.0.1", server.admin_port, ROOT)
    for path, body in [
        ("kms/destructions", {"tenant": "default", "bucket": "photos", "key": "cat"}),
        ("kms/destructions", {"tenant": "default", "bucket": "photos", "object": ""}),
        ("kms/destructions", {"tenant": "default", "bucket": ""}),
        ("kms/destructions", {"tenant": "default", "bucket": "photos", "dry_run": True}),
        ("imports", {"remote": "old", "tenant": "default", "bucket": "photos"}),
        ("scrub", {"dryRun": True}),
    ]:
        answer = client.request("POST", "/admin/v1/" + path, body=json.dumps(body).encode())
        check_equal(answer.status, 400, f"{path} with {body}: {answer.body}")
    answer = client.request("POST", "/admin/v1/scrub", [("dryRun", "true")], body=b"{}")
    check_equal(answer.status, 400, f"a dry run in the query: {answer.body}")
    check_equal(server.s3().get("photos", "cat").body, b"meow", "the object")
    check("scrub" not in [job["type"] for job in admin_json(server, "job", "ls")["items"]], "a dry run started a scrub")


def plans_at_first_start(server):
    now = admin_json(server, "ring", "rebalance", "--dry-run")["before"]
    space = server.cluster_status()["capacity"]
    check_equal((now["capacityBytes"], now["usableBytes"]), (space["rawBytes"], space["usableBytes"]), "the space in the plan")


def main(directory):
    with Server(directory / "server") as server:
        plans_at_first_start(server)
        s3 = server.s3()
        check(s3.create_bucket("photos").ok and s3.put("photos", "cat", b"meow").ok, "cannot store an object")
        refuses_misread_requests(server)
        lists_all_work(server, directory)


run_test(main)
