"""Walks botocore's model of S3. Each operation is taken for itself or refused. Each header of a served operation is rejected if
its value is nonsense, and each element of a configuration is rejected or read back, unless it is listed here as harmless.

Argument: the folder for botocore, which is newer than Debian's."""

import base64
import hashlib
import itertools
import re
import sys
import urllib.parse
from pathlib import Path

from outcome import check, check_equal, run_test, say
from replication import add_remote, versioned_bucket
from s3 import xml_text
from server import Server
from toolchains import build

BOTOCORE = "botocore==1.45.11"
NONSENSE = "?=?"
# Gabion has one name for each request.
SAME_REQUEST = {
    "GetBucketLifecycle": "GetBucketLifecycleConfiguration", "PutBucketLifecycle": "PutBucketLifecycleConfiguration",
    "GetBucketNotification": "GetBucketNotificationConfiguration", "PutBucketNotification": "PutBucketNotificationConfiguration",
    "ListDirectoryBuckets": "ListBuckets",  # only the host name differs
    **{f"ListBucket{kind}Configurations": f"GetBucket{kind}Configuration"
       for kind in ("Analytics", "IntelligentTiering", "Inventory", "Metrics")},
}
# Patterns of OPERATION:NAME.
HARMLESS = {
    # Any text is valid, and is stored.
    "(CopyObject|CreateMultipartUpload|PutObject):(cache-control|content-(disposition|encoding|language|type)|expires)",
    "RenameObject:x-amz-client-token",
    # Nonsense matches no ETag, and HTTP says to ignore a date or range that cannot be read.
    r"\w+:(x-amz-(copy|rename)-source-)?if-(none-match|modified-since|unmodified-since)",
    "(Get|Head)Object:range",
    # They only ask for more rights or a longer answer.
    r"\w+:x-amz-(request-payer|bypass-governance-retention|mfa|bucket-object-lock-token|checksum-mode|optional-object-attributes)",
    "PutBucketPolicy:x-amz-confirm-remove-self-bucket-access",
    "PutBucketNotificationConfiguration:x-amz-skip-destination-validation",
    # They count only with a directive, an upload with a checksum or customer key, or a grantee of that type.
    "CopyObject:x-amz-tagging",
    r"CompleteMultipartUpload:x-amz-checksum-\w+",
    "(CompleteMultipartUpload|ListParts):x-amz-server-side-encryption-customer-.*",
    "Put(Bucket|Object)Acl:(EmailAddress|URI)",
    # Every bucket has a key of its own, and no object has annotations.
    r"\w+:x-amz-server-side-encryption-bucket-key-enabled",
    "CopyObject:x-amz-object-annotation-directive",
    # They work, but no GET of the same name shows it. Other tests cover them.
    "CreateBucket:Tags",
    "DeleteObjects:(ETag|LastModifiedTime|Quiet|Size|VersionId)",
}

RULE = {"Status": "Enabled", "ID": "a", "Filter": {"Prefix": "a"}}
TAGS = {"TagSet": [{"Key": "a", "Value": "b"}]}
GRANTS = {"Owner": {"ID": "default"}, "Grants": [{"Grantee": {"Type": "CanonicalUser", "ID": "default"}, "Permission": "FULL_CONTROL"}]}
SERVICES_WRITE = """{"Statement": {"Effect": "Allow", "Principal": {"Service": ["s3.amazonaws.com", "logging.s3.amazonaws.com"]},
                    "Action": "s3:PutObject", "Resource": "arn:aws:s3:::target/*"}}"""
LATER = "2099-01-01T00:00:00Z"
# What makes a request valid. The walk adds each member that these structures lack.
EXAMPLES = {
    "CreateBucket": {"CreateBucketConfiguration": {"LocationConstraint": "us-east-1"}},
    "DeleteObjects": {"Delete": {"Objects": [{"Key": "other"}]}},
    "PutBucketAccelerateConfiguration": {"AccelerateConfiguration": {"Status": "Suspended"}},
    "PutBucketAcl": {"AccessControlPolicy": GRANTS},
    "PutBucketCors": {"CORSConfiguration": {"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]}},
    "PutBucketEncryption": {"ServerSideEncryptionConfiguration": {"Rules": [
        {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]}},
    "PutBucketInventoryConfiguration": {"InventoryConfiguration": {
        "Id": "a", "IsEnabled": True, "IncludedObjectVersions": "All", "Schedule": {"Frequency": "Daily"},
        "Destination": {"S3BucketDestination": {"Bucket": "arn:aws:s3:::target", "Format": "CSV"}}}},
    "PutBucketLifecycleConfiguration": {"LifecycleConfiguration": {"Rules": [
        RULE | {"Expiration": {"Days": 9}, "NoncurrentVersionExpiration": {"NoncurrentDays": 9}}]}},
    "PutBucketLogging": {"BucketLoggingStatus": {"LoggingEnabled": {"TargetBucket": "target", "TargetPrefix": "a"}}},
    "PutBucketNotificationConfiguration": {"NotificationConfiguration": {}},
    "PutBucketOwnershipControls": {"OwnershipControls": {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}},
    "PutBucketPolicy": {"Policy": '{"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:GetObjectTorrent",'
                                  '"Resource":"arn:aws:s3:::BUCKET/*"}}'},
    "PutBucketReplication": {"ReplicationConfiguration": {"Role": "", "Rules": [
        RULE | {"Priority": 1, "DeleteMarkerReplication": {"Status": "Disabled"},
                "Destination": {"Bucket": "arn:gabion:replication::far:target"}}]}},
    "PutBucketRequestPayment": {"RequestPaymentConfiguration": {"Payer": "BucketOwner"}},
    "PutBucketTagging": {"Tagging": TAGS},
    "PutBucketVersioning": {"VersioningConfiguration": {"Status": "Enabled"}},
    "PutBucketWebsite": {"WebsiteConfiguration": {"IndexDocument": {"Suffix": "index.html"}}},
    "PutObjectAcl": {"AccessControlPolicy": GRANTS},
    "PutObjectLegalHold": {"LegalHold": {"Status": "ON"}},
    "PutObjectLockConfiguration": {"ObjectLockConfiguration": {
        "ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}},
    "PutObjectRetention": {"Retention": {"Mode": "GOVERNANCE", "RetainUntilDate": LATER}},
    "PutObjectTagging": {"Tagging": TAGS},
    "PutPublicAccessBlock": {"PublicAccessBlockConfiguration": {"BlockPublicAcls": True}},
}
# They cannot succeed here.
UNREACHED = {"RestoreObject"}


def install_botocore(folder):
    if not (folder / "bin/pip").exists():
        build(sys.executable, "-m", "venv", folder, cwd=".")
    build(folder / "bin/pip", "install", "--quiet", BOTOCORE, cwd=".")
    sys.path.insert(0, str(next(folder.glob("lib/*/site-packages"))))


def sample(shape):
    if shape.type_name == "structure":
        return {name: sample(member) for name, member in shape.members.items()}
    if shape.type_name == "list":
        return [sample(shape.member)]
    if shape.type_name == "string":
        return shape.enum[0] if shape.enum else "a"
    return {"integer": 1, "long": 1, "boolean": True, "timestamp": LATER, "blob": b"a"}[shape.type_name]


def additions(shape, value):
    """Each element that the value lacks, at any depth, and the value with it."""
    if shape.type_name == "list":
        yield from ((name, [more]) for name, more in additions(shape.member, value[0]))
    elif shape.type_name == "structure":
        for name, member in shape.members.items():
            if name in value:
                yield from ((inner, value | {name: more}) for inner, more in additions(member, value[name]))
            elif "location" not in member.serialization and member.type_name != "blob":
                yield member.serialization.get("name", name), value | {name: sample(member)}


class Walk:
    def __init__(self, server):
        import botocore.serialize
        import botocore.session

        self.server, self.s3, self.numbers = server, server.s3(), itertools.count()
        self.model = botocore.session.Session().get_service_model("s3")
        self.serializer = botocore.serialize.create_serializer("rest-xml", include_validation=False)

    def send(self, name, given, **headers):
        operation = self.model.operation_model(name)
        members = operation.input_shape.members if operation.input_shape else {}
        required = {each: sample(members[each]) for each in members if each in operation.input_shape.required_members}
        request = self.serializer.serialize_to_request(required | {key: given[key] for key in given if key in members}, operation)
        path, _, fixed = request["url_path"].partition("?")
        query = [*urllib.parse.parse_qsl(fixed, keep_blank_values=True), *((k, str(v)) for k, v in request["query_string"].items())]
        content = request["body"].replace(b"BUCKET", given.get("Bucket", "").encode())
        digest = {"content-md5": base64.b64encode(hashlib.md5(content).digest()).decode()} if content else {}
        return self.s3.request(request["method"], path, query,
                               {key.lower(): value for key, value in (digest | request["headers"] | headers).items()}, content)

    def prepared(self, name):
        """The parameters of a valid request, for a new bucket with all that it needs."""
        given = {"Bucket": f"walk-{next(self.numbers)}", "Key": "key", "Id": "a"}
        if name != "CreateBucket":
            self.send("CreateBucket", given | {"ObjectOwnership": "ObjectWriter", "ObjectLockEnabledForBucket": name != "RenameObject"})
        if name not in ("CreateBucket", "DeleteBucket"):
            self.send("PutObject", given | {"Body": b"a"})
        if "UploadId" in getattr(self.model.operation_model(name).input_shape, "members", ()):
            given |= {"UploadId": xml_text(self.send("CreateMultipartUpload", given).body, "UploadId"), "PartNumber": 1}
            part = {"PartNumber": 1, "ETag": self.send("UploadPart", given | {"Body": b"a"}).headers["etag"]}
            given["MultipartUpload"] = {"Parts": [part]}
        setter = re.sub("^(Get|Delete)", "Put", name).removesuffix("Status")
        if setter != name and setter in EXAMPLES:
            answer = self.send(setter, given | EXAMPLES[setter])
            check(answer.ok, f"the example of {setter}: {answer.body}")
        if name in ("CopyObject", "RenameObject"):
            given["Key"] = "new"
        source = f"{given['Bucket']}/key"
        return given | {"CopySource": source, "RenameSource": "key"} | EXAMPLES.get(name, {})

    def counts(self):
        # A request is counted after its response, but before the next one on its connection. The probe counts as `other`.
        check(self.s3.send("GET", "/health/live", {"host": "127.0.0.1"}).ok, "the liveness probe")
        text = self.server.admin("/metrics")[2].decode()
        return set(re.findall(r'^gabion_s3_requests_total\{operation="(?!other")(\w+)"(.*)', text, re.M))

    def is_served(self, name):
        given, before = self.prepared(name), self.counts()
        answer = self.send(name, given)
        if answer.status == 501:
            return False
        check_equal({operation for operation, _ in self.counts() - before}, {SAME_REQUEST.get(name, name)}, f"what {name} is taken for")
        is_absent = answer.status == 404 and name.startswith("Get") and name.replace("Get", "Put") not in EXAMPLES
        check(answer.ok or is_absent or name in UNREACHED or name in SAME_REQUEST, f"the example of {name}: {answer}")
        return answer.ok and name not in SAME_REQUEST

    def ignored(self, name):
        """The headers and elements that have no effect."""
        shape = self.model.operation_model(name).input_shape
        for member in shape.members.values():
            header = member.serialization.get("name")
            if member.serialization.get("location") == "header" and header != "Content-Length":
                if self.send(name, self.prepared(name), **{header: NONSENSE}).ok:
                    yield header.lower()
        for index, (element, _) in enumerate(additions(shape, self.prepared(name))):
            given = self.prepared(name)
            given = list(additions(shape, given))[index][1]
            if self.send(name, given).ok:
                reader = name.replace("Put", "Get")
                if reader == name or f"<{element}".encode() not in self.send(reader, given).body:
                    yield element


def body(directory):
    install_botocore(Path(sys.argv[1]))
    with Server(directory, drives=1) as server, Server(directory / "far", drives=1) as far:
        server.s3().create_bucket("target")
        versioned_bucket(far.s3(), "target", lock=True)
        add_remote(server, "far", far.endpoint, "--tenant", "default")
        walk = Walk(server)
        walk.send("PutBucketPolicy", {"Bucket": "target", "Policy": SERVICES_WRITE})
        served = [name for name in walk.model.operation_names if walk.is_served(name)]
        ignored = [f"{name}:{member}" for name in served for member in walk.ignored(name)]
        say(f"{len(walk.model.operation_names)} operations, of which {len(served)} were walked")
        unlisted = [each for each in ignored if not any(re.fullmatch(pattern, each) for pattern in HARMLESS)]
        check(not unlisted, f"these are ignored: {unlisted}")
        check_equal([pattern for pattern in HARMLESS if not any(re.fullmatch(pattern, each) for each in ignored)], [], "outdated entries")


run_test(body)
