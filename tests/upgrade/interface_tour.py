"""Operates a small cluster with as many commands as possible, and observes their JSON, the metrics and the routes."""

import base64
import json
import subprocess
import time
from datetime import datetime, timezone

import interface
import sync_tour
from admin_schema import DescribedAdmin
from disk_api import DiskApi, parsed
from disk_dav import Dav
from disk_tenant import succeeds
from mail import MailServer, Webhook
from nextcloud_api import App
from outcome import check, check_equal, wait_until
from payload import stream
from record_level_2 import TRANSITION
from replication import put_rules, rule, versioned_bucket
from s3 import S3, Credentials
from server import ROOT, Server, binary, clean_environment, free_port
from shifted import ShiftedClient
from slapd import Slapd, password_of, user_dn
from swift_api import Account, send
from tiers import COLD
from totp import one_time_code

SECONDS = 120
ACME = "--tenant acme"
LIFECYCLE = """<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>9</Days></Expiration></Rule>
</LifecycleConfiguration>"""
FILES = {
    "policy.json": '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}',
    "trust.json": '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", '
    '"Principal": {"AWS": "arn:aws:iam::acme:user/bob"}}]}',
    "secret": ROOT.secret_key,
    "passphrase": "a second passphrase",
    "prices.toml": 'currency = "EUR"\nissuer = "Example"\n[storage]\nSTANDARD = 0.02\nGLACIER = 0.01\n'
    '[requests]\nread = 1\nwrite = 1\n',
}


class Tour:
    def __init__(self, directory):
        self.directory = directory
        self.seen = set()
        self.cluster_address = f"127.0.0.1:{free_port()}"
        self.server = Server(directory / "n1", 4, ["--log-format", "json", "--lifecycle-interval", "1"])
        for name, text in FILES.items():
            (directory / name).write_text(text)

    def gabion(self, arguments, credentials=ROOT):
        environment = clean_environment(self.directory)
        environment |= {"AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key}
        return subprocess.run(
            [binary(), *arguments.split()],
            env=environment,
            cwd=self.directory,
            capture_output=True,
            text=True,
            timeout=2 * SECONDS,
            check=False,
            stdin=subprocess.DEVNULL,
        )

    def admin(self, command, arguments="", code=0, credentials=ROOT):
        """Returns the last document that it printed."""
        done = self.gabion(f"admin --endpoint {self.server.admin_endpoint} --json {command} {arguments}", credentials)
        check(code in (None, done.returncode), f"admin {command} {arguments} ended with {done.returncode}: {done.stderr}")
        documents = [json.loads(line) for line in done.stdout.splitlines()]
        for document in documents:
            self.seen.update(interface.fields(command, document))
        return documents[-1] if documents else {}

    def each(self, text):
        """One command a line: its name, and after a colon its arguments."""
        for line in text.strip().splitlines():
            self.admin(*(part.strip() for part in line.split(":", 1)))


def accounts(tour):
    made = tour.admin("tenant create", "acme --email ops@example.com")
    tour.each(f"""
        tenant create: beta --share-names-with acme
        tenant set: beta --public-access block
        tenant restrict: beta
        tenant suspend: beta
        tenant resume: beta
        user create: {ACME} bob
        user disable: {ACME} bob
        user enable: {ACME} bob
        user passwd: {ACME} bob
        user reset: {ACME} bob
        user invite: {ACME} guest
        user rename: {ACME} guest visitor
        user set: {ACME} visitor --display-name Visitor --email visitor@example.com --language en
        user show: {ACME} visitor
        user create: otto
        user set: otto --operator yes
        user show: otto
        user handover: {ACME} visitor --to bob --yes
        group create: {ACME} staff
        group set: {ACME} staff --display-name Staff
        group add: {ACME} staff bob
        role create: {ACME} auditor trust.json
        policy create: {ACME} all policy.json
        policy attach: {ACME} all --user bob
        policy attach: {ACME} all --role auditor
        policy put-inline: {ACME} own policy.json --user bob
        policy test: {ACME} --user bob --action s3:GetObject --resource arn:aws:s3:::photos/a
        quota set: {ACME} --bytes 1GiB --soft-bytes 1MiB --objects 9000 --soft-objects 800 --buckets 9 --soft-buckets 8
        quota set: {ACME} --user bob --bytes 1GiB
        limit set: {ACME} --requests 5000 --in 1GiB --out 1GiB
        quota set: --default-for tenants --bytes 1TiB
        quota get: --default-for tenants
        quota rm: --default-for tenants
        limit set: {ACME} --default-for users --requests 5000
        limit get: {ACME} --default-for users
        limit rm: {ACME} --default-for users
        admin-key create: billing --allow usage,tenants --expires 90d
        admin-key ls
        admin-key revoke: billing
        dedup set: {ACME} on
        kms create: {ACME} payroll
        """)
    key = tour.admin("key create", f"{ACME} bob --description laptop --policy policy.json")
    tour.admin("key rotate", f"{ACME} {key['accessKey']}")
    key = tour.admin("key create", f"{ACME} bob")
    bob = Credentials(key["accessKey"], key["secretKey"])
    tour.admin("session whoami", credentials=bob)
    tour.admin("session token", credentials=bob)
    tour.admin("session assume-role", "arn:aws:iam::acme:role/auditor test", credentials=bob)
    for verb in ("disable", "enable"):
        tour.admin(f"key {verb}", f"{ACME} {key['accessKey']}")
    device = tour.admin("mfa create", f"{ACME} phone")
    now = int(time.time()) // 30
    codes = " ".join(one_time_code(base64.b32decode(device["seed"]), step) for step in (now, now + 1))
    tour.admin("mfa enable", f"{ACME} {device['serialNumber']} bob {codes}")
    provider = tour.admin("oidc create", f"{ACME} https://127.0.0.1:{free_port()} app")["openIDConnectProviderArn"]
    tour.each(f"""
        mfa ls: {ACME}
        mfa disable: {ACME} {device["serialNumber"]} bob
        mfa delete: {ACME} {device["serialNumber"]} --yes
        oidc add-client: {ACME} {provider} other
        oidc remove-client: {ACME} {provider} other
        oidc show: {ACME} {provider}
        oidc ls: {ACME}
        oidc delete: {ACME} {provider} --yes
        """)
    return Credentials(made["accessKey"], made["secretKey"])


def traffic(tour, credentials):
    client = ShiftedClient("127.0.0.1", tour.server.port, credentials, 0)
    for bucket in ("photos", "scratch"):
        check(client.create_bucket(bucket).ok, "CreateBucket")
        for size in (10, 300_000):
            check(client.put(bucket, f"{size}", bytes(size)).ok and client.get(bucket, f"{size}").ok, "PutObject and GetObject")
    check_equal(client.get("photos", "absent").status, 404, "a missing key")
    client.put_document("/photos", "lifecycle", LIFECYCLE)
    succeeds(client.request("POST", "/photos/unfinished", [("uploads", "")]))
    target = f"--endpoint {tour.server.endpoint} --metrics {tour.server.admin_endpoint}/metrics"
    report = tour.gabion(f"bench --json {target} --op list --objects 5 --size 100 --duration 1s --warmup 0 --concurrency 1")
    tour.seen.update(interface.fields("bench", json.loads(report.stdout)))


def inspection(tour):
    tour.each(f"""
        bucket create: {ACME} brief --object-lock
        bucket ls: {ACME}
        bucket show: {ACME} photos
        bucket rm: {ACME} brief
        bucket create: keyed --key
        bucket abort-uploads: {ACME} photos --idle 0 --dry-run
        bucket abort-uploads: {ACME} photos --idle 0 --yes
        object stat: {ACME} photos 300000
        object locate: {ACME} photos 300000
        compression set: {ACME} on
        compression get: {ACME}
        context add: own {tour.server.admin_endpoint}
        context ls
        context rm: own
        upgrade status
        upgrade finish: --yes
        status
        clock status
        compact
        edge add: branch {ACME} --bucket photos --address 127.0.1.0/24 --origin {tour.server.endpoint}
        edge set: branch --size 2GiB --peer 127.0.1.1 --peer 127.0.1.2
        edge config: branch
        edge ls
        edge rm: branch
        """)
    tour.admin("clock accept", "--yes", code=1)  # it has not jumped
    tour.admin("doctor", code=None)
    tour.admin("health", code=None)


def disks(tour, credentials):
    """Also through WebDAV, Nextcloud's protocol, Swift and links, for their metrics and the visitor's JSON."""
    tour.admin("disk create", f"{ACME} team")
    disk = DiskApi.of(tour.server, credentials).disk("team")
    disk.fill({"inbox/": None, "docs/a.txt": b"a", "docs/b.txt": b"b", "old/c": b"c", "gone": b"gone"})
    for path in ("old/", "gone"):
        disk.delete(path)
    succeeds(Dav(disk.s3, "team").request("GET", "docs/a.txt"))
    succeeds(App(disk.s3, "root").request("GET", "team/docs/a.txt"))
    Account.of(tour.server, credentials).must("GET", "team/docs/a.txt")
    shared = tour.admin("disk link create", f"{ACME} team docs --max-downloads 5")
    inbox = tour.admin("disk link create", f"{ACME} team inbox --access upload")
    named = disk.must("POST", "links", {"path": "inbox", "access": "upload", "ask_name": True})
    visits = [("POST", "unlock", b"{}"), ("GET", "info", None), ("GET", "list?limit=1", None), ("GET", "content?path=c", None)]
    uploads = [("GET", "info", None), ("PUT", "upload?name=new", b"new"), ("POST", "uploads?name=parts&size=1", b"")]
    for link, requests in ((shared, visits), (inbox, uploads), (named, [("GET", "info", None)])):
        for method, route, body in requests:
            response = send(tour.server, method, f"/_s/{link['url'].rpartition('/')[2]}/{route}", body=body)
            tour.seen.update(interface.fields(f"{method} /_s/*/{route.partition('?')[0]}", json.loads(response.body)))
    tour.seen.update(sync_tour.observe(tour.directory / "laptop", tour.server, credentials))
    tour.each(f"""
        disk set: {ACME} team --history-days 9 --min-history-days 2 --title Team
        disk share: {ACME} team --path docs --user bob --role reader
        disk link rules: {ACME} team --max-days 30
        disk share: {ACME} team --group staff --role editor
        disk ls: {ACME}
        disk trash ls: {ACME} team
        disk trash restore: {ACME} team gone
        disk trash empty: {ACME} team --confirm team
        disk link ls: {ACME} team
        disk link revoke: {ACME} team {shared["id"]}
        disk device revoke: {ACME} {tour.admin("disk device ls", ACME)["items"][0]["id"]}
        """)


def copies(tour, credentials):
    """Replication, import and backup. The remote is the default tenant of the same server."""
    client, wait = DiskApi.of(tour.server, credentials).s3, f"--wait={SECONDS}"
    tour.admin("remote add", f"self {tour.server.endpoint} --access-key {ROOT.access_key} --secret-key-file secret {ACME}")
    versioned_bucket(client, "original")
    versioned_bucket(tour.server.s3(), "replica")
    succeeds(put_rules(client, "original", rule("self:replica")))
    succeeds(client.put("original", "file", b"file"))
    tour.each(f"""
        remote set: self --region us-east-1
        remote check: self
        remote ls
        replication status: {ACME} original {wait}
        replication failed: {ACME} original
        replication retry: {ACME} original
        replication resync: {ACME} original
        import start: self {ACME} --bucket replica {wait}
        import verify: self {wait}
        import status
        import finish: self --yes {wait}
        import cancel: self
        backup add: main repository --passphrase-file secret {ACME} --bucket original
        backup now: main {wait}
        backup verify: main --read 100% {wait}
        backup prune: main {wait}
        backup restore: main {ACME} --bucket original --at latest --to restored {wait}
        backup restore: --resume R-1
        backup restore enable-rules: R-1
        backup restore status: R-1
        backup drill: main {wait}
        backup restore: --status
        backup set: main --keep 7d --read-days 9
        backup passphrase: main --passphrase-file passphrase --add
        backup attach: attached repository --passphrase-file secret
        backup points: main
        backup status: main
        backup ls
        place ls
        place check
        place take-over: backup/main --yes
        backup eject: main {wait}
        backup now: main {wait}
        """)
    for command in ("ls", "ls --bucket original --versions", "verify"):
        done = tour.gabion(f"backup {command} --from repository --passphrase-file secret --json")
        check_equal(done.returncode, 0, f"gabion backup {command}: {done.stderr}")
        for line in done.stdout.splitlines():
            tour.seen.update(interface.fields(f"gabion backup {command.split()[0]}", json.loads(line)))


def alarms(tour):
    mail, hook = MailServer(tour.directory / "mail"), Webhook()
    tour.each(f"""
        alarm delay: 10m
        alarm mail: {" ".join(mail.arguments()[2:])}
        alarm webhook: {hook.url}/alarms --format json --secret-file secret
        alarm heartbeat: {hook.url}/heartbeat
        alarm test
        alarm show
        alarm rm: heartbeat
        alarm rm: webhook
        alarm rm: mail
        """)
    mail.stop()


def directory_users(tour):
    ldap = Slapd(tour.directory / "ldap")
    ldap.add_users("lena", "leo")
    ldap.add_group("clerks", user_dn("lena"))
    tour.admin("ldap set", " ".join(ldap.settings("clerks", password_file="ldap/password")))
    DiskApi.of(tour.server).log_in("leo", password_of("leo"), "laptop")
    ldap.delete(user_dn("leo"))
    tour.each("""
        ldap check: lena
        ldap sync: --dry-run
        ldap sync: --yes
        ldap show
        user bind: leo --ldap lena --replace
        user ls
        ldap rm: --yes
        """)
    ldap.stop()


def remote_class(tour, credentials):
    with Server(tour.directory / "far", 1) as far:
        succeeds(far.s3().create_bucket("cold"))
        tour.admin("remote add", f"far {far.endpoint} --access-key {ROOT.access_key} --secret-key-file secret")
        tour.admin("class set", f"{COLD} --remote far/cold/site")
        client = ShiftedClient("127.0.0.1", tour.server.port, credentials, 0)
        succeeds(client.create_bucket("tiered"))
        succeeds(client.put("tiered", "file", stream(1, 20_000)))
        client.put_document("/tiered", "lifecycle", TRANSITION)
        wait_until(lambda: tour.admin("class show", COLD)["remoteBytes"], SECONDS, "an object is at the remote", step=0.3)
        tour.each(f"""
            class ls
            capacity
            object locate: {ACME} tiered file
            class verify: {COLD} --read 100%
            class accept: {COLD} --confirm {COLD}
            """)
        tour.seen.update(interface.metrics(tour.server.admin("/metrics")[2].decode()))
        tour.each(f"""
            class recall: {COLD}
            class rm: {COLD} --yes
            class abandon: {COLD}
            """)


def growth(tour):
    tour.admin("cluster init", f"--listen {tour.cluster_address}")
    tour.admin("node add")
    token = tour.admin("cluster token")["token"]
    arguments = ["--cluster-listen", f"127.0.0.1:{free_port()}", "--join", tour.cluster_address, "--token", token]
    second = Server(tour.directory / "n2", 2, [*arguments, "--roles", "gateway,chunkserver"]).start()
    wait_until(lambda: not tour.server.open_jobs(), SECONDS, "the ring is balanced", step=0.2)
    (tour.directory / "spare").mkdir()
    tour.each(f"""
        range auto: on
        cluster survive
        cluster survive: drive --dry-run
        node drain: n2 --dry-run
        drive drain: n2/drive1 --dry-run
        drive weight: n2/drive1 1GiB --dry-run
        class set: STANDARD_IA 2+1 --yes
        class default: {ACME} STANDARD_IA
        range split: --bucket acme:photos --key 2 --dry-run
        range split: --bucket acme:photos --key 2 --yes --wait={SECONDS}
        drive add: n2 {tour.directory}/spare --yes --wait={SECONDS}
        scrub start: --wait={SECONDS}
        orphans start: --wait={SECONDS}
        repair pause
        repair set-rate: max
        repair set-rate: 50MiB
        repair resume
        """)
    tour.admin("node ok-to-stop", "n1", code=5)
    tour.admin("node maintenance", "n1 --for 0")
    job = tour.admin("job ls")["items"][0]["name"]
    tour.admin("job show", job)
    return second


def reports(tour):
    def lifecycle_ran():
        return any(run.get("finished") for run in tour.admin("lifecycle status")["items"])

    wait_until(lifecycle_ran, SECONDS, "a finished lifecycle run is reported", step=0.3)
    wait_until(lambda: tour.admin("usage", "acme --by day")["items"], SECONDS, "usage is reported", step=0.3)
    tour.admin("kms rotate", "acme")
    wait_until(lambda: tour.admin("kms ls").get("rewrapping", {}).get("ended"), SECONDS, "rewrapping ends", step=0.3)
    for noun in ("node", "drive", "class", "range", "tenant"):
        tour.admin(f"{noun} ls")
    for noun in ("cluster", "repair", "scrub", "orphans", "raft", "audit"):
        tour.admin(f"{noun} status")
    for noun in ("user", "group", "role", "key", "policy", "quota", "limit"):
        tour.admin(f"{noun} ls", ACME)
    tour.each(f"""
        cluster master-key
        ring show
        capacity
        tenant show: acme
        user show: {ACME} bob
        role show: {ACME} auditor
        policy show: {ACME} all
        quota get: {ACME}
        limit get: {ACME}
        dedup get: {ACME}
        bill: acme --month {datetime.now(timezone.utc):%Y-%m} --prices prices.toml
        audit export
        audit verify
        receipt key
        """)
    tour.admin("user show", f"{ACME} absent", code=4)
    tour.admin("backup restore cancel", "R-99", code=4)


def tenant_metrics(tour):
    key = tour.admin("admin-key create", "prometheus --allow usage")
    basic = base64.b64encode(f"{key['accessKey']}:{key['secretKey']}".encode()).decode()
    headers = {"host": "127.0.0.1", "authorization": f"Basic {basic}"}
    response = succeeds(S3("127.0.0.1", tour.server.admin_port, None).send("GET", "/metrics/tenants", headers))
    tour.seen.update(interface.metrics(response.body.decode()))


def removals(tour):
    def has_older_keys():
        return any(key["olderVersions"] for key in tour.admin("kms ls")["items"])

    wait_until(lambda: not has_older_keys(), SECONDS, "the rotated key version is destroyed, which receipts show", step=0.3)
    tour.each(f"""
        kms disable: acme/payroll
        kms enable: acme/payroll
        kms delete: acme/payroll --days 7
        kms ls
        kms cancel-deletion: acme/payroll
        kms destroy: acme/payroll --confirm acme/payroll
        destroy object: {ACME} scratch 10 --dry-run
        destroy object: {ACME} scratch 10 --confirm 10
        destroy bucket: {ACME} scratch --dry-run
        destroy bucket: {ACME} scratch --confirm scratch
        destroy tenant: beta --confirm beta
        role revoke: {ACME} auditor
        group remove: {ACME} staff bob
        group delete: {ACME} staff --yes
        policy detach: {ACME} all --user bob
        policy detach: {ACME} all --role auditor
        policy delete-inline: {ACME} own --user bob
        role delete: {ACME} auditor --yes
        policy delete: {ACME} all --yes
        quota rm: {ACME}
        limit rm: {ACME}
        user delete: {ACME} bob --yes
        tenant delete: beta --yes
        tenant create: leaver
        tenant delete: leaver --with-data --dry-run
        tenant delete: leaver --with-data --confirm leaver
        """)


def observe(directory, candidate_routes):
    """Everything that the programs under test offer, as a set of lines."""
    tour = Tour(directory)
    tour.seen.update(interface.commands(binary()), interface.settings())
    tour.server.start()
    tour.seen.update(interface.api(parsed(DiskApi.of(tour.server).call("GET", "openapi.json"))))
    tour.seen.update(interface.api(DescribedAdmin(tour.server).description))
    credentials = accounts(tour)
    traffic(tour, credentials)
    inspection(tour)
    disks(tour, credentials)
    copies(tour, credentials)
    alarms(tour)
    directory_users(tour)
    remote_class(tour, credentials)
    second = growth(tour)
    reports(tour)
    tenant_metrics(tour)
    removals(tour)
    for server in (tour.server, second):
        tour.seen.update(interface.metrics(server.admin("/metrics")[2].decode()))
    second.kill()

    def problems():
        return tour.admin("cluster status", code=None)["problems"]

    wait_until(problems, SECONDS, "the lost node is reported", step=0.3)
    tour.seen.update(interface.routes(tour.server, candidate_routes))
    tour.server.kill()
    tour.seen.update(interface.fields("log", next(r for r in tour.server.log_records() if r["message"] == "serving")))
    return tour.seen
