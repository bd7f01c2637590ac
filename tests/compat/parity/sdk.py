"""minio-py and its admin client for minio_parity.py. Prints [name, result] for each call."""

import io
import json
import os
import urllib.request

from minio import Minio, MinioAdmin
from minio.commonconfig import ENABLED, CopySource, Filter
from minio.credentials import AssumeRoleProvider, StaticProvider
from minio.error import MinioAdminException, S3Error
from minio.lifecycleconfig import Expiration, LifecycleConfig, Rule
from minio.notificationconfig import NotificationConfig, PrefixFilterRule, QueueConfig

HOST, KEYS = os.environ["HOST"], (os.environ["ACCESS_KEY"], os.environ["SECRET_KEY"])
READ = {"Sid": "Read all", "Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::python/*"]}
POLICY = {"Version": "2012-10-17", "Statement": [READ]}
s3 = Minio(HOST, *KEYS, secure=False)
admin = MinioAdmin(endpoint=HOST, credentials=StaticProvider(*KEYS), secure=False)


def report(name, call):
    try:
        result = call()
    except S3Error as error:
        result = {"failed": error.code}
    except MinioAdminException:
        result = {"failed": True}
    print(json.dumps([name, result]))


def administer(name, *arguments, **named):
    report(name, lambda: json.loads(getattr(admin, name)(*arguments, **named) or "null"))


def read_as(provider):
    return Minio(HOST, credentials=provider, secure=False, region="us-east-1").get_object("python", "a+b c").read().decode()


report("make_bucket", lambda: s3.make_bucket("python"))
report("put_object", lambda: s3.put_object("python", "a+b c", io.BytesIO(b"text"), 4, metadata={"by": "me"}).etag)
report("put_object in parts", lambda: s3.put_object("python", "parts", io.BytesIO(bytes(6 << 20)), -1, part_size=5 << 20).etag)
report("put_object with a slash", lambda: s3.put_object("python", "/rooted", io.BytesIO(b""), 0).etag)
report("copy_object", lambda: s3.copy_object("python", "copy", CopySource("python", "a+b c")).etag)
report("stat_object", lambda: s3.stat_object("python", "copy").metadata["x-amz-meta-by"])
report("stat_object of nothing", lambda: s3.stat_object("python", "nothing"))
report("list_objects", lambda: [(each.object_name, each.size) for each in s3.list_objects("python", recursive=True)])
report("presigned_get_object", lambda: urllib.request.urlopen(s3.presigned_get_object("python", "a+b c")).read().decode())
rules = [Rule(status=ENABLED, rule_id="all", expiration=Expiration(days=9)),
         Rule(status=ENABLED, rule_id="tmp", rule_filter=Filter(prefix="tmp/"), expiration=Expiration(days=1))]
report("set_bucket_lifecycle", lambda: s3.set_bucket_lifecycle("python", LifecycleConfig(rules)))
report("get_bucket_lifecycle", lambda: [(it.rule_id, it.expiration.days) for it in s3.get_bucket_lifecycle("python").rules])
queue = QueueConfig(queue="arn:minio:sqs::HOOK:webhook", events=["s3:ObjectCreated:*"],
                    prefix_filter_rule=PrefixFilterRule("in/"))
report("set_bucket_notification", lambda: s3.set_bucket_notification("python", NotificationConfig(queue_config_list=[queue])))
report("get_bucket_notification",
       lambda: [(it.queue, it.prefix_filter_rule.value) for it in s3.get_bucket_notification("python").queue_config_list])

administer("user_add", "pia", "pia-secret")
administer("policy_add", "python", policy=POLICY)
administer("policy_info", "python")
administer("policy_set", "python", user="pia")
administer("group_add", "snakes", ["pia"])
administer("attach_policy", ["readonly"], group="snakes")
administer("attach_policy", ["readonly"], group="snakes")
administer("group_info", "snakes")
administer("user_info", "pia")
administer("get_policy_entities", ["pia"], [], ["python"])
report("user_list", lambda: json.loads(admin.user_list())["pia"])
report("get_object as a user", lambda: read_as(StaticProvider("pia", "pia-secret")))
session = AssumeRoleProvider(sts_endpoint=f"http://{HOST}", access_key="pia", secret_key="pia-secret", policy=json.dumps(POLICY))
report("AssumeRoleProvider", lambda: read_as(session))
administer("add_service_account", access_key="pias-job", secret_key="job-secret", policy=POLICY)
administer("update_service_account", access_key="pias-job", secret_key="new-secret")
report("get_object as a service account", lambda: read_as(StaticProvider("pias-job", "new-secret")))
administer("delete_service_account", "pias-job")
administer("detach_policy", ["python"], user="pia")
administer("user_disable", "pia")
administer("user_remove", "pia")
administer("group_remove", "snakes")
administer("policy_remove", "python")
administer("bucket_quota_set", "python", 1 << 30)
report("bucket_quota_get", lambda: json.loads(admin.bucket_quota_get("python"))["quota"])
report("info", lambda: [drive["state"] for server in json.loads(admin.info())["servers"] for drive in server["drives"]])

public = {**POLICY, "ID": "public", "Statement": [{**READ, "Principal": {"AWS": "*"}}]}
report("set_bucket_policy", lambda: s3.set_bucket_policy("python", "\n  " + json.dumps(public)))
report("get_object without a key", lambda: read_as(None))
