"""The calls of IAM that change rights without changing a policy's text, and the condition keys of locks and conditional writes.
Each is judged by what a real request may do afterwards."""

import boto3
from botocore.config import Config
from company import EVERYTHING, Company, deny, policy
from disk_tenant import allow, succeeds
from import_rig import error_of
from outcome import check, check_equal, run_test, say
from server import Server

DENIED = "AccessDenied"


def service(company, name, credentials):
    return boto3.client(name, endpoint_url=company.server.endpoint, region_name="us-east-1", config=Config(proxies={}),
                        aws_access_key_id=credentials.access_key, aws_secret_access_key=credentials.secret_key)


def reads(s3):
    return [bucket for bucket, key in (("open", "1"), ("payroll", "pay")) if s3.get(bucket, key).ok]


def policy_versions(company, iam):
    s3 = company.user("ann").s3
    arn = iam.create_policy(PolicyName="reads", PolicyDocument=policy(allow("s3:GetObject", "open/*")))["Policy"]["Arn"]
    iam.attach_user_policy(UserName="ann", PolicyArn=arn)
    iam.create_policy_version(PolicyArn=arn, PolicyDocument=policy(allow("s3:GetObject", "payroll/*")))
    check_equal(reads(s3), ["open"], "with a version that is not the default")
    for version, readable in (("v2", ["payroll"]), ("v1", ["open"])):
        iam.set_default_policy_version(PolicyArn=arn, VersionId=version)
        check_equal(reads(s3), readable, f"with {version} as the default")
    check_equal(error_of(iam.set_default_policy_version, PolicyArn=arn, VersionId="v3"), "NoSuchEntity", "an unknown version")


def boundaries(company, iam):
    administers = {"Effect": "Allow", "Action": "iam:*", "Resource": "*"}
    s3 = company.user("bob", EVERYTHING, administers).s3
    boundary = iam.create_policy(PolicyName="boundary", PolicyDocument=policy(allow("s3:*", "open/*"), administers))["Policy"]["Arn"]
    iam.put_user_permissions_boundary(UserName="bob", PermissionsBoundary=boundary)
    wider = iam.create_policy_version(PolicyArn=boundary, PolicyDocument=policy(EVERYTHING))["PolicyVersion"]["VersionId"]
    trust = policy({"Effect": "Allow", "Principal": company.principal("bob"), "Action": "sts:AssumeRole"})
    iam.create_role(RoleName="unbound", AssumeRolePolicyDocument=trust)
    of_role = iam.create_policy(PolicyName="of-role", PolicyDocument=policy(allow("s3:*", "open/*")))["Policy"]["Arn"]
    iam.attach_role_policy(RoleName="unbound", PolicyArn=of_role)

    own = service(company, "iam", s3.credentials)
    for call, arguments in ((own.delete_user_permissions_boundary, {"UserName": "bob"}),
                            (own.set_default_policy_version, {"PolicyArn": boundary, "VersionId": wider}),
                            (own.create_policy_version, {"PolicyArn": of_role, "PolicyDocument": policy(EVERYTHING), "SetAsDefault": True}),
                            (own.update_role, {"RoleName": "unbound", "MaxSessionDuration": 7200}),
                            (own.update_account_password_policy, {"MinimumPasswordLength": 9})):
        check_equal(error_of(call, **arguments), DENIED, f"{call.__name__} by a user with a boundary")
    check_equal(reads(s3), ["open"], "within the boundary")
    iam.delete_user_permissions_boundary(UserName="bob")
    check_equal(reads(s3), ["open", "payroll"], "without the boundary")


def tags(company, iam):
    s3 = company.user("cid", allow("s3:GetObject", "${aws:PrincipalTag/reads}/*")).s3
    iam.tag_user(UserName="cid", Tags=[{"Key": "reads", "Value": "payroll"}, {"Key": "floor", "Value": "3"}])
    iam.untag_user(UserName="cid", TagKeys=["floor"])
    check_equal(reads(s3), ["payroll"], "after another tag is removed")
    iam.untag_user(UserName="cid", TagKeys=["reads"])
    check_equal(reads(s3), [], "without the tag")


def session_length(company, iam):
    sts = service(company, "sts", company.user("dee").s3.credentials)
    trust = policy({"Effect": "Allow", "Principal": company.principal("dee"), "Action": "sts:AssumeRole"})
    arn = iam.create_role(RoleName="night", AssumeRolePolicyDocument=trust)["Role"]["Arn"]
    for seconds, refusal in ((7200, None), (3600, "ValidationError")):
        iam.update_role(RoleName="night", MaxSessionDuration=seconds)
        check_equal(iam.get_role(RoleName="night")["Role"]["MaxSessionDuration"], seconds, "the role's limit")
        check_equal(error_of(sts.assume_role, RoleArn=arn, RoleSessionName="job", DurationSeconds=7200), refusal, f"two hours of {seconds} s")


def legal_holds(company, _):
    succeeds(company.s3.request("PUT", "/records", headers={"x-amz-bucket-object-lock-enabled": "true"}))
    s3 = company.user("eve", EVERYTHING, deny("s3:PutObject", "records/*", Condition={"StringNotEquals": {"s3:object-lock-legal-hold": "ON"}})).s3
    statuses = [s3.put("records", "a", b"", {"x-amz-object-lock-legal-hold": hold} if hold else {}).status for hold in ("ON", "OFF", "")]
    check_equal(statuses, [200, 403, 403], "uploads with a legal hold that is on, off and absent")


def conditional_writes(company, _):
    unconditional = {"Null": {"s3:if-match": "true", "s3:if-none-match": "true"}}
    swift = company.member("fay", EVERYTHING, deny("s3:PutObject", "open/*", Condition=unconditional))
    s3 = company.user("gus", EVERYTHING, deny("s3:PutObject", "open/*", Condition=unconditional)).s3
    etag = succeeds(s3.put("open", "new", b"1", {"if-none-match": "*"})).headers["etag"]
    check_equal([s3.put("open", "new", b"2", headers).status for headers in ({}, {"if-match": etag})], [403, 200], "through S3")
    statuses = [swift.request("PUT", "open/swift", headers, b"1").status for headers in ({}, {"if-none-match": "*"})]
    check_equal(statuses, [403, 201], "through Swift")
    check(company.s3.get("open", "new").body == b"2", "the conditional write is not stored")


def body(directory):
    with Server(directory, drives=1) as server:
        company = Company(server, "acme")
        iam = service(company, "iam", company.root)
        for case in (policy_versions, boundaries, tags, session_length, legal_holds, conditional_writes):
            say(case.__name__)
            case(company, iam)


run_test(body)
