"""The tenant of one round of access_model.py, and the random choices from which its steps are made."""

import http.client
import itertools
import json
from collections import deque, namedtuple
from dataclasses import dataclass

from access_client import Client
from access_rights import PUT, USER, Rights
from access_store import DISKS, EVERYWHERE, KEYS, REPLICATED_BUCKET, REPLICATED_PREFIX, UNVERSIONED, Place, Store, mark
from disk_api import PREFIX
from disk_tenant import Tenant
from replication import add_remote, must, put_document, put_rules, rule, versioned_bucket
from s3 import Credentials, xml_text

FULL_ACCESS_ARN = "arn:aws:iam::aws:policy/AmazonS3FullAccess"
OWNER = "owner"
BOTH = (USER, OWNER)

Step = namedtuple("Step", "name run topic actors weight")


def step(topic, actors=BOTH, weight=1.0):
    """Makes a kind of step from a function of a Turn, which returns whether the server did what was asked."""
    return lambda run: Step(run.__name__, run, topic, actors, weight)


def policy(statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


@dataclass
class Lock:
    content: bytes  # what the owner could read when the version was locked, or None
    mode: str = ""
    is_held: bool = False


@dataclass
class Link:
    url: str
    disk: str
    node: str
    access: str
    rests_on_role: bool  # no policy has allowed the user anything on the disk since the link was made
    has_lost_role: bool = False


class World:
    def __init__(self, server, far, name):
        self.server, self.name, self.directory = server, name, server.directory / name
        self.tenant = Tenant(server, name)
        self.tenant.iam("CreateUser", UserName=USER)
        made = self.tenant.iam("CreateAccessKey", UserName=USER).body
        self.user = Client(server, Credentials(xml_text(made, "AccessKeyId"), xml_text(made, "SecretAccessKey")))
        self.owner = Client(server, self.tenant.root)
        self.target = far.s3()  # of the replication, into the bucket that is named like the tenant
        self.create_buckets(far)
        self.store = Store(Client(server, self.tenant.root), EVERYWHERE)
        self.rights = Rights(DISKS)
        self.marks = itertools.count(1)
        self.recent = deque(maxlen=4)  # the places of the last steps
        self.locks = {}  # by the identity of the version
        self.default_retention = {"vault": ""}  # the mode, or none, of each bucket with Object Lock
        self.cursors = {disk: [] for disk in DISKS}  # moments to rewind to
        # What the user has made or learned, and keeps through changes of its rights.
        self.url_keys, self.links, self.computers, self.polls = {}, [], {}, {}
        self.owners_url_keys = set()
        self.grants, self.share_names = {}, []  # the names also of those that have ended
        self.is_backed_up = self.has_archive = False
        self.acls = set()  # the containers that have one; "" is the account

    def create_buckets(self, far):
        for bucket in UNVERSIONED:
            must(self.owner.create_bucket(bucket))
        versioned_bucket(self.owner, REPLICATED_BUCKET)
        versioned_bucket(self.owner, "vault", lock=True)
        for disk in DISKS:
            self.owner.api.create(disk)
        versioned_bucket(self.target, self.name, lock=True)
        add_remote(self.server, self.name, far.endpoint, "--tenant", self.name)
        selection = f"<Prefix>{REPLICATED_PREFIX}</Prefix>"
        must(put_rules(self.owner, REPLICATED_BUCKET, rule(f"{self.name}:{self.name}", selection)))

    def close(self):
        for client in (self.user, self.owner, self.store.client, self.target, self.tenant.api.s3, *self.polls.values()):
            client.close()

    def set_rights(self, rights):
        """The owner also removes the ACLs that the user has set: like bucket policies, they are grants of their own, and are
        judged by the rights with which they were made. The user forgets the owner's TempURL keys, as if they were replaced."""
        old, self.rights = self.rights, rights
        if rights.has_full_access != old.has_full_access:
            action = "AttachUserPolicy" if rights.has_full_access else "DetachUserPolicy"
            self.tenant.iam(action, UserName=USER, PolicyArn=FULL_ACCESS_ARN)
        if rights.identity != old.identity:
            document = {"PolicyDocument": policy(rights.identity)} if rights.identity else {}
            self.tenant.iam("PutUserPolicy" if document else "DeleteUserPolicy", UserName=USER, PolicyName="own", **document)
        for bucket in EVERYWHERE:
            if rights.of_buckets.get(bucket) != old.of_buckets.get(bucket):
                self.set_bucket_policy(bucket, rights.of_buckets.get(bucket))
        for disk in DISKS:
            if disk in rights.roles and rights.roles[disk] != old.roles.get(disk):
                self.owner.api.disk(disk).share(rights.roles[disk], user=USER)
            elif disk in old.roles and disk not in rights.roles:
                self.owner.api.disk(disk).must("DELETE", "members", user=USER)
        for link in self.links:
            link.rests_on_role &= rights.has_only_role(link.disk, KEYS)
            link.has_lost_role |= link.disk not in rights.roles
        for bucket in sorted(self.acls):
            cleared = {"x-container-read": "", "x-container-write": ""} if bucket else {"x-account-access-control": "{}"}
            must(self.owner.swift("POST", Place(bucket, ""), cleared))
        self.acls.clear()
        self.url_keys = {slot: key for slot, key in self.url_keys.items() if key not in self.owners_url_keys}

    def set_bucket_policy(self, bucket, statements):
        if statements:
            named = [{**statement, "Principal": {"AWS": f"arn:aws:iam::{self.name}:user/{USER}"}} for statement in statements]
            must(put_document(self.owner, f"/{bucket}", "policy", policy(named)))
        else:
            must(self.owner.request("DELETE", f"/{bucket}", [("policy", "")]))

    def wait_for_change(self, disk):
        """Sends the user's long poll, whose response the invariants read."""
        query = [("cursor", self.cursors[disk][-1]), ("wait", "50")]
        target, headers = self.user.head_of("GET", f"{PREFIX}/{disk}/changes", query)
        self.polls[disk] = http.client.HTTPConnection(self.user.host, self.user.port, timeout=60)
        self.polls[disk].request("GET", target, headers=headers)

    def lock_of(self, version):
        if version.identity not in self.locks:
            self.locks[version.identity] = Lock(self.store.resolve(version))
        return self.locks[version.identity]


class NothingToDo(Exception):
    """The step needs something that does not exist yet."""


class Turn:
    """One step of one actor. Its choices lean towards the places of the last steps, so that steps build on each other, and the
    user's also towards content that it may not read and places where it may write."""

    def __init__(self, world, rng, actor, buckets):
        self.world, self.rng, self.is_user = world, rng, actor == USER
        self.client = world.user if self.is_user else world.owner
        self.buckets = buckets  # those that this round favours
        self.own_marks = set()  # content that the actor supplies itself
        self.violations = []

    def chance(self, probability):
        return self.rng.random() < probability

    def choose(self, items, *leanings):
        """Each leaning is a probability and a condition, which narrows the choice unless no item meets it."""
        items = list(items)
        if not items:
            raise NothingToDo
        for probability, condition in leanings:
            if self.chance(probability):
                items = [item for item in items if condition(item)] or items
        return self.rng.choice(items)

    def new_content(self):
        number = next(self.world.marks)
        self.own_marks.add(number)
        return mark(number)

    def bucket(self, among=EVERYWHERE):
        recent = {place.bucket for place in self.world.recent}
        return self.choose(among, (0.8, self.buckets.__contains__), (0.4, recent.__contains__))

    def place(self, among=EVERYWHERE, prefers_free=False):
        """For a file, whether or not one is there."""
        taken = {version.address for version in self.world.store.versions if version.is_current} if prefers_free else ()
        places = [Place(bucket, key) for bucket in among for key in KEYS]
        place = self.choose(places, (0.8, lambda place: place.bucket in self.buckets),
                            (0.6 * self.is_user, lambda place: self.world.rights.allows(PUT, *place)),
                            (0.8, lambda place: place not in taken), (0.3, self.world.recent.__contains__))
        self.world.recent.append(place)
        return place

    def folder(self, among=EVERYWHERE):
        return self.folder_above(self.place(among))

    def folder_above(self, place):
        return Place(place.bucket, self.choose(place.key[: end + 1] for end, letter in enumerate(place.key) if letter == "/"))

    def version(self, among=None, current=True, where=lambda version: True):
        """`among` names buckets; by default all, with the restored copies."""
        versions = [version for version in self.world.store.versions
                    if (among is None or version.bucket in among) and (version.is_current or not current) and where(version)]
        version = self.choose(versions, (0.6 * self.is_user, lambda version: not self.world.rights.may_read(version)),
                              (0.3, lambda version: version.is_reference or version.address != version.place),
                              (0.8, lambda version: version.place.bucket in self.buckets),
                              (0.4, lambda version: version.place in self.world.recent))
        self.world.recent.append(version.place)
        return version

    def file_or_folder(self, among=DISKS):
        address = self.version(among).address
        return self.folder_above(address) if self.chance(0.4) else address

    def node(self, place):
        """The id of a file or folder. Ids are no secret, so the owner looks it up."""
        entry = self.world.store.client.disk("GET", place.bucket, "node", path=place.key)
        if entry is None:
            raise NothingToDo
        return entry["id"]

    def direct(self, is_done, is_allowed):
        """For a direct request of the user, which must work exactly if the model allows it."""
        if self.is_user and bool(is_done) != is_allowed:
            self.violations.append(("direct", f"the model {'allows' if is_allowed else 'denies'} it, but the server does not"))
        return is_done

    def direct_if_allowed(self, is_done, is_allowed):
        """For a direct request whose effects the invariants judge."""
        return self.direct(is_done, True) if is_allowed else is_done
