"""A recovery to an earlier time takes the data back. It revives no access, keeps nothing that an intruder gained, and keeps the
alarms. The operator can undo each revocation."""

import base64
import json
import time
import urllib.parse

from disaster import Repository, flush, moment
from disk_api import DiskApi
from disk_tenant import allow, succeeds
from mail import Webhook
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from people import ACCEPTED, Office
from server import Server
from swift_api import Account, send, signature
from tenancy import Admin, client
from totp import one_time_code

PASSWORD, FIGURES, URL_KEY = "Correct-horse-9", b"figures", "a TempURL key"
READ = allow("s3:GetObject", "books/*")
DENY = {**READ, "Effect": "Deny"}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def trust(*users):
    return policy(*({"Effect": "Allow", "Principal": {"AWS": f"arn:aws:iam::acme:user/{user}"}, "Action": "sts:AssumeRole"} for user in users))


class World:
    """`ways` has a probe for each way in. `changes` are made after the time of the recovery, and `undo` reverts some of them."""

    def __init__(self, server):
        self.office, self.ways, self.changes, self.undo = Office(server, "acme"), {}, [], {}
        self.root = self.office.api.s3
        for bucket in ("books", "public", "gone"):
            succeeds(self.root.create_bucket(bucket))
            succeeds(self.root.put(bucket, "ledger", FIGURES))
        self.disk = self.office.api.create("team")
        self.disk.put("ledger", FIGURES)
        for prepare in (self.keys, self.policies, self.roles, self.sign_ins, self.buckets, self.links, self.tenants):
            prepare()

    def move_to(self, server):
        self.office.server, self.office.api = server, DiskApi.of(server, self.office.root)

    def run(self, command):
        return self.office.command(*command.split())

    def later(self, *commands):
        self.changes += [command if callable(command) else lambda command=command: self.run(command) for command in commands]

    def reads(self, name, credentials, bucket="books"):
        self.ways[name] = lambda: client(self.office.server, credentials).get(bucket, "ledger").ok

    def fetches(self, name, target):
        self.ways[name] = lambda: send(self.office.server, "GET", target).ok

    def user(self, name, *statements, bucket="books"):
        credentials = self.office.user(name, *statements).s3.credentials
        self.reads(name, credentials, bucket)
        return credentials.access_key

    def open_ways(self):
        return {name for name, works in self.ways.items() if works()}

    def keys(self):
        self.user("untouched", READ)
        self.user("renamed", READ)
        self.user("disabled", READ)
        self.user("deleted", READ)
        key = self.user("rekeyed", READ)
        self.later("user rename renamed other", "user disable disabled", "user delete deleted --yes", f"key rm {key} --yes")
        self.undo.update(disabled="user enable disabled", deleted="user enable deleted", rekeyed=f"key enable {key}")
        self.run("kms create vault")
        succeeds(self.root.put("books", "sealed", FIGURES, {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": "vault"}))
        self.ways["encryption key"] = lambda: self.office.api.s3.get("books", "sealed").ok
        self.later(lambda: admin(self.office.server, "kms", "disable", "acme/vault"))

    def policies(self):
        for name, statement in (("Read", READ), ("Edited", READ), ("Deny", DENY)):
            self.office.command("policy", "create", name, policy(statement))
        for name in ("detached", "edited", "left", "promoted"):
            self.user(name)
        for name in ("inline", "denied", "freed"):
            self.user(name, READ)
        for command in ("group create staff", "policy attach Read --group staff", "group add staff left", "policy attach Read --user detached",
                        "policy attach Edited --user edited", "policy attach Edited --user untouched", "policy attach Deny --user freed"):  # fmt: skip
            self.run(command)
        other = policy(allow("s3:GetObject", "other/*"))
        self.later(lambda: self.office.iam("CreatePolicyVersion", PolicyArn="arn:aws:iam::acme:policy/Edited", PolicyDocument=other, SetAsDefault="true"),
                   "policy detach Read --user detached", "group remove staff left", "policy delete-inline test --user inline",
                   "policy attach Deny --user denied", "policy detach Deny --user freed", "group add staff promoted")  # fmt: skip
        self.undo.update(detached="policy attach Read --user detached", left="group add staff left", denied="policy delete-inline DeniedByRestore --user denied")

    def roles(self):
        caller = self.office.user("caller", {"Effect": "Allow", "Action": "sts:AssumeRole", "Resource": "*"}).s3.credentials

        def assumes(role):
            fields = {"Action": "AssumeRole", "Version": "2011-06-15", "RoleArn": f"arn:aws:iam::acme:role/{role}", "RoleSessionName": "test"}
            return self.office.try_query("sts", caller, **fields).ok

        for role in ("kept", "distrusting", "removed"):
            self.office.command("role", "create", role, trust("caller"))
            self.ways[f"{role} role"] = lambda role=role: assumes(role)
        self.later("role delete removed --yes", lambda: self.office.iam("UpdateAssumeRolePolicy", RoleName="distrusting", PolicyDocument=trust("untouched")))

    def enable_mfa(self, user):
        made, step = self.office.json("mfa", "create", user), int(time.time()) // 30
        seed = base64.b32decode(made["seed"])
        self.office.command("mfa", "enable", made["serialNumber"], user, *(one_time_code(seed, step + n) for n in (-1, 0)))
        return made["serialNumber"], seed

    def sign_ins(self):
        for name in ("same", "changed", "enrolled", "phone"):
            self.run(f"user create {name}")
            self.office.set_password(name, PASSWORD)
            self.ways[f"{name} password"] = lambda name=name: self.office.attempt(name, PASSWORD) == ACCEPTED
        self.phone, self.seed = self.enable_mfa("phone")
        del self.ways["phone password"]  # a code works only once
        self.disk.share("reader", user="same")
        devices = [self.office.device("same", PASSWORD).s3.credentials for _ in range(2)]
        self.reads("kept device", devices[0], "team")
        self.reads("lost device", devices[1], "team")
        self.later(lambda: self.office.iam("UpdateLoginProfile", UserName="changed", Password=PASSWORD + "2"), lambda: self.enable_mfa("enrolled"),
                   f"mfa disable {self.phone} phone", f"key rm {devices[1].access_key} --yes")  # fmt: skip
        self.undo["lost device"] = f"key enable {devices[1].access_key}"

    def buckets(self):
        for bucket in ("public", "gone"):
            succeeds(self.root.request("DELETE", f"/{bucket}", [("publicAccessBlock", "")]))
            body = policy({**allow("s3:GetObject", f"{bucket}/*"), "Principal": "*"}).encode()
            succeeds(self.root.request("PUT", f"/{bucket}", [("policy", "")], body=body))
            self.fetches(f"{bucket} bucket", f"/acme:{bucket}/ledger")
            self.later(lambda bucket=bucket: succeeds(self.root.request("DELETE", f"/{bucket}", [("policy", "")])))
        swift = Account.of(self.office.server, self.office.root)
        swift.must("POST", "", {"X-Account-Meta-Temp-URL-Key": URL_KEY})
        path, expires = f"{swift.path}/books/ledger", int(time.time()) + 3600
        self.fetches("TempURL", f"{path}?temp_url_sig={signature(URL_KEY, 'GET', expires, path)}&temp_url_expires={expires}")
        self.user("member", bucket="team")
        self.disk.share("reader", user="member")
        self.later(lambda: swift.must("POST", "", {"X-Account-Meta-Temp-URL-Key": "another"}), "disk share team --user member --remove")
        self.undo["member"] = "disk share team --user member --role reader"

    def links(self):
        made = {}
        for name in ("kept link", "unlocked link", "link 1", "link 2", "link 3"):
            more = {"code": "a long code"} if name == "unlocked link" else {}
            made[name] = self.disk.must("POST", "links", {"path": "ledger", "access": "download", **more})
            self.fetches(name, urllib.parse.urlsplit(made[name]["url"]).path)
        self.revoked_links = [made[f"link {number}"]["id"] for number in (1, 2, 3)]
        self.later(lambda: self.disk.must("PUT", "link", {"code": None}, id=made["unlocked link"]["id"]))

    def tenants(self):
        server = self.office.server
        for name in ("suspended", "closed"):
            root = Admin(server).key("tenant", "create", name)
            self.ways[f"{name} tenant"] = lambda root=root: client(self.office.server, root).request("GET", "/").ok
        self.leaked = Admin(server).key("key", "create", "--tenant", "closed", "--root")
        self.later(lambda: admin(server, "tenant", "suspend", "suspended"),
                   lambda: admin(server, "key", "rm", self.leaked.access_key, "--tenant", "closed", "--yes"))  # fmt: skip


KEPT = {"untouched", "renamed", "kept role", "same password", "kept device", "kept link"}
GAINED = {"freed", "promoted", "unlocked link"}


def live_through_an_attack(server, repository, hook):
    """Returns the world, and the time before the attack."""
    world = World(server)
    admin(server, "alarm", "webhook", f"{hook.url}/operator")
    check_equal(world.open_ways(), world.ways.keys() - GAINED, "the ways in at first")
    repository.add(server)
    then = moment()
    succeeds(world.root.put("books", "ledger", b"encrypted by an intruder"))
    admin(server, "alarm", "webhook", f"{hook.url}/intruder")
    for change in world.changes:
        change()
    flush(server)
    succeeds(world.root.delete("gone", "ledger"))
    succeeds(world.root.request("DELETE", "/gone"))
    admin(server, "tenant", "delete", "closed", "--yes")
    flush(server)
    return world, then


def links_do_not_wait(world, repository, new, then):
    """For the backup's interval. There are several, as one may be saved together with an earlier change."""
    for link in world.revoked_links:
        world.disk.must("DELETE", "links", id=link)
        wait_until(lambda link=link: link in repository.restore(new, "--at", then, "--dry-run", code=None).stdout, 60, "the backup has the revocation", step=0.5)


def findings(job, what):
    return "\n".join(each["reason"] for each in job["findings"] if each["what"] == what)


def check_report(job, world):
    revoked = findings(job, "revoked")
    say(revoked)
    for words in ("user acme/disabled is disabled", "user acme/deleted is disabled", "of the user acme/rekeyed is inactive", "acme/vault is disabled",
                  "Read is detached from the user acme/detached", "acme/left is not in the group staff", "inline policy test of the user acme/inline",
                  "policy acme/Edited", "acme/denied has the denials", "role acme/removed", "role acme/distrusting", "acme/changed needs a new password",
                  "acme/enrolled needs the MFA device", "MFA device acme/phone", "of the user acme/same is inactive", "bucket acme:public",
                  "bucket acme:gone", "Swift account acme", "acme/member is no longer reader", *world.revoked_links, "tenant suspended is suspended",
                  "tenant closed is suspended", "arn:aws:s3:::public/*"):  # fmt: skip
        check(words in revoked, f"the report lacks {words!r}")
    check(not any(name in revoked for name in ("acme/untouched", "acme/renamed", "acme/kept", "acme:books")), "the report names what was not revoked")
    check("settings of alarms" in findings(job, "revived") and "webhook" not in findings(job, "omitted"), f"the report of the alarms: {job}")


def operator_undoes(world):
    server, office = world.office.server, world.office
    code = one_time_code(world.seed, int(time.time()) // 30 + 1)
    check(ACCEPTED not in (office.attempt("phone", PASSWORD), office.attempt("phone", PASSWORD, code)), "a sign-in without the removed MFA device, or with it")
    for command in (*world.undo.values(), f"mfa disable {world.phone} phone"):
        world.run(command)
    for command in ("tenant resume suspended", "tenant resume closed", "kms enable acme/vault"):
        admin(server, *command.split())
    check_equal(world.open_ways(), KEPT | world.undo.keys() | {"suspended tenant", "closed tenant", "encryption key"}, "the ways in after the advice")
    check_equal(office.attempt("phone", PASSWORD), ACCEPTED, "a sign-in after the advice")
    check(not client(server, world.leaked).request("GET", "/").ok, "a key that was revoked before its tenant was deleted works")


def body(directory):
    repository, hook = Repository(directory), Webhook()
    with Server(directory / "new", drives=1) as new:
        with Server(directory / "old", drives=1, arguments=["--backup-interval", "3600"]) as old:
            world, then = live_through_an_attack(old, repository, hook)
            links_do_not_wait(world, repository, new, then)
            check_equal(world.open_ways(), KEPT | GAINED, "the ways in before the recovery")
        job = json.loads(repository.restore(new, "--at", then, "--yes", "--wait", "--json").stdout)
        world.move_to(new)
        check_equal([world.office.api.s3.get(bucket, "ledger").body for bucket in ("books", "gone")], [FIGURES] * 2, "the data")
        wait_until(lambda: not world.ways["encryption key"](), 30, "the node has the disabled key")
        check_equal(world.open_ways(), KEPT, "the ways in after the recovery")
        check_report(job, world)
        hook.received.clear()
        admin(new, "alarm", "test")
        check_equal({call.target for call in hook.received}, {"/operator"}, "where alarms go")
        operator_undoes(world)

    with Server(directory / "spare", drives=1) as spare:
        job = json.loads(repository.restore(spare, "--rehearsal", "--yes", "--wait", "--json").stdout)
        check("webhook" not in admin_json(spare, "alarm", "show") and "webhook" in findings(job, "omitted"), f"a rehearsal has alarms: {job}")
        check_equal(findings(job, "revoked"), "", "what is revoked after the latest time")


if __name__ == "__main__":
    run_test(body)
