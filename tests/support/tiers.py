"""Sets up a remote storage class, and moves objects there."""

from operator_cli import admin, admin_json
from outcome import check, wait_until
from replication import add_remote, must, put_document
from s3 import object_path
from server import ROOT

QUICK = ["--lifecycle-day", "1", "--lifecycle-interval", "1", "--gc-grace", "1"]
COLD = "GLACIER"
PATIENCE = 180


def define(server, url, credentials=ROOT, keep="0"):
    add_remote(server, "far", url, credentials=credentials)
    admin(server, "class", "set", COLD, "--remote", "far/cold/site one", "--keep-deleted", keep)


def set_rule(s3, bucket, prefix="", noncurrent=False):
    element, days = ("NoncurrentVersionTransition", "NoncurrentDays") if noncurrent else ("Transition", "Days")
    action = f"<{element}><{days}>0</{days}><StorageClass>{COLD}</StorageClass></{element}>"
    rule = f"<Rule><ID>cold</ID><Status>Enabled</Status><Filter><Prefix>{prefix}</Prefix></Filter>{action}</Rule>"
    must(put_document(s3, f"/{bucket}", "lifecycle", f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>"))


def shown(server):
    return admin_json(server, "class", "show", COLD)


def wait_remote(server, size):
    wait_until(lambda: shown(server)["remoteBytes"] == size, PATIENCE, f"{size} bytes are at the remote", step=0.2)


def blocks(far):
    """The keys of the blocks at the remote."""
    return [key for key in far.list("cold") if not key.endswith("/owner")]


def restore(s3, bucket, key, days=1000):
    body = f"<RestoreRequest><Days>{days}</Days></RestoreRequest>".encode()
    return s3.request("POST", object_path(bucket, key), [("restore", "")], body=body)


def check_reads(s3, bucket, contents):
    for key, content in contents.items():
        check(must(s3.get(bucket, key)).body == content, f"{key} has other bytes")


def retire(server, far):
    """Removes the empty class, which leaves nothing at the remote."""
    admin(server, "class", "rm", COLD, "--yes")
    wait_until(lambda: admin(server, "remote", "rm", "far", code=None).returncode == 0, PATIENCE, "the remote is unused", step=0.3)
    check(not far.list("cold"), f"the remote still has {far.list('cold')}")
