"""boto3, unmodified: what web applications and sites need. Tags, CORS rules, presigned forms, websites, and who pays."""

import http.client
import uuid
from urllib.parse import urlsplit

from client import client_test
from outcome import check, check_equal
from score import passed
from server import ROOT

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

BUCKET = "web"
DOMAIN = "sites.example"
PUBLIC = '{"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::web/*"}}'


def expect_error(code, call, **arguments):
    try:
        call(**arguments)
    except ClientError as error:
        check_equal(error.response["Error"]["Code"], code, f"error of {arguments}")
        return
    check(False, f"{arguments} must fail with {code}")


def send(server, method, path, headers, body=None):
    """Status, headers and body of a plain request: what a browser sends."""
    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=30)
    connection.request(method, path, body, headers)
    answer = connection.getresponse()
    data = answer.read()
    connection.close()
    return answer.status, answer.headers, data


def tagging(s3):
    tags = [{"Key": "team", "Value": "storage"}, {"Key": "ü", "Value": ""}]
    s3.put_object(Bucket=BUCKET, Key="tagged", Body=b"x", Tagging="a=1&b=2")
    check_equal(s3.head_object(Bucket=BUCKET, Key="tagged")["ResponseMetadata"]["HTTPHeaders"].get("x-amz-tagging-count"), "2",
                "number of tags")
    s3.put_object_tagging(Bucket=BUCKET, Key="tagged", Tagging={"TagSet": tags})
    check_equal(s3.get_object_tagging(Bucket=BUCKET, Key="tagged")["TagSet"], tags, "tags of an object")
    s3.copy_object(Bucket=BUCKET, Key="copy", CopySource=f"{BUCKET}/tagged")
    check_equal(s3.get_object_tagging(Bucket=BUCKET, Key="copy")["TagSet"], tags, "tags of a copy")
    s3.copy_object(Bucket=BUCKET, Key="copy", CopySource=f"{BUCKET}/tagged", Tagging="c=3", TaggingDirective="REPLACE")
    check_equal(s3.get_object_tagging(Bucket=BUCKET, Key="copy")["TagSet"], [{"Key": "c", "Value": "3"}], "replaced tags")
    s3.delete_object_tagging(Bucket=BUCKET, Key="tagged")
    check_equal(s3.get_object_tagging(Bucket=BUCKET, Key="tagged")["TagSet"], [], "no tags")
    expect_error("InvalidTag", s3.put_object_tagging, Bucket=BUCKET, Key="tagged",
                 Tagging={"TagSet": [{"Key": f"k{i}", "Value": ""} for i in range(11)]})
    s3.put_bucket_tagging(Bucket=BUCKET, Tagging={"TagSet": tags})
    check_equal(s3.get_bucket_tagging(Bucket=BUCKET)["TagSet"], tags, "tags of a bucket")
    s3.delete_bucket_tagging(Bucket=BUCKET)
    expect_error("NoSuchTagSet", s3.get_bucket_tagging, Bucket=BUCKET)


def cors(s3, signer, server):
    rules = [{"AllowedOrigins": ["https://*.example.com"], "AllowedMethods": ["GET", "PUT"], "AllowedHeaders": ["*"],
              "ExposeHeaders": ["ETag"], "MaxAgeSeconds": 60}]
    expect_error("NoSuchCORSConfiguration", s3.get_bucket_cors, Bucket=BUCKET)
    s3.put_bucket_cors(Bucket=BUCKET, CORSConfiguration={"CORSRules": rules})
    check_equal(s3.get_bucket_cors(Bucket=BUCKET)["CORSRules"], rules, "CORS rules")
    url = urlsplit(signer.generate_presigned_url("put_object", Params={"Bucket": BUCKET, "Key": "from-a-page"}))
    path = f"{url.path}?{url.query}"
    status, headers, _ = send(server, "OPTIONS", path, {"Origin": "https://app.example.com", "Access-Control-Request-Method": "PUT",
                                                        "Access-Control-Request-Headers": "content-type"})
    check_equal((status, headers["Access-Control-Allow-Origin"]), (200, "https://app.example.com"), "preflight")
    status, headers, _ = send(server, "PUT", path, {"Origin": "https://app.example.com"}, b"text")
    check_equal((status, headers["Access-Control-Expose-Headers"]), (200, "ETag"), "the request itself")
    status, _, _ = send(server, "OPTIONS", path, {"Origin": "https://example.org", "Access-Control-Request-Method": "PUT"})
    check_equal(status, 403, "preflight of a site that may not")
    s3.delete_bucket_cors(Bucket=BUCKET)


def post_form(server, form, content, name="photo.jpg"):
    boundary = uuid.uuid4().hex
    parts = [f'--{boundary}\r\nContent-Disposition: form-data; name="{field}"\r\n\r\n{value}\r\n' for field, value in form["fields"].items()]
    head = f'--{boundary}\r\nContent-Disposition: form-data; name="file"; filename="{name}"\r\nContent-Type: image/jpeg\r\n\r\n'
    body = "".join(parts).encode() + head.encode() + content + f"\r\n--{boundary}--\r\n".encode()
    return send(server, "POST", urlsplit(form["url"]).path, {"Content-Type": f"multipart/form-data; boundary={boundary}"}, body)


def forms(s3, signer, server):
    content = bytes(range(256)) * 40_000  # more than one block
    form = signer.generate_presigned_post(BUCKET, "uploads/${filename}", Fields={"success_action_status": "201", "x-amz-meta-by": "me"},
                                      Conditions=[{"success_action_status": "201"}, {"x-amz-meta-by": "me"},
                                                  ["content-length-range", 1, len(content)]])
    status, _, body = post_form(server, form, content)
    check_equal(status, 201, f"a form: {body[:500]}")
    check(b"<Key>uploads/photo.jpg</Key>" in body, "the answer names the key")
    got = s3.get_object(Bucket=BUCKET, Key="uploads/photo.jpg")
    check(got["Body"].read() == content and got["Metadata"] == {"by": "me"}, "the file and its metadata")
    check_equal(post_form(server, form, content + b"x")[0], 400, "a file that is too large")
    check_equal(post_form(server, {**form, "fields": {**form["fields"], "key": "elsewhere"}}, b"x")[0], 403, "another key")


def websites(s3, server):
    s3.put_bucket_policy(Bucket=BUCKET, Policy=PUBLIC)
    s3.put_object(Bucket=BUCKET, Key="index.html", Body=b"<h1>home</h1>", ContentType="text/html")
    s3.put_object(Bucket=BUCKET, Key="sorry.html", Body=b"sorry", ContentType="text/html")
    website = {"IndexDocument": {"Suffix": "index.html"}, "ErrorDocument": {"Key": "sorry.html"},
               "RoutingRules": [{"Condition": {"KeyPrefixEquals": "old/"}, "Redirect": {"ReplaceKeyPrefixWith": "new/"}}]}
    s3.put_bucket_website(Bucket=BUCKET, WebsiteConfiguration=website)
    read = s3.get_bucket_website(Bucket=BUCKET)
    check_equal({name: read[name] for name in website}, website, "the website's configuration")
    host = {"Host": f"{BUCKET}.{DOMAIN}"}
    status, headers, body = send(server, "GET", "/", host)
    check_equal((status, headers["Content-Type"], body), (200, "text/html", b"<h1>home</h1>"), "the home page")
    check_equal(send(server, "GET", "/none", host)[::2], (403, b"sorry"), "the error page")
    status, headers, _ = send(server, "GET", "/old/page", host)
    check_equal((status, headers["Location"]), (301, f"http://{BUCKET}.{DOMAIN}/new/page"), "a redirect")
    s3.delete_bucket_website(Bucket=BUCKET)
    expect_error("NoSuchWebsiteConfiguration", s3.get_bucket_website, Bucket=BUCKET)


def payment(s3):
    for payer in ("Requester", "BucketOwner"):
        s3.put_bucket_request_payment(Bucket=BUCKET, RequestPaymentConfiguration={"Payer": payer})
        check_equal(s3.get_bucket_request_payment(Bucket=BUCKET)["Payer"], payer, "who pays")


def client(server, version):
    return boto3.client("s3", endpoint_url=server.endpoint, aws_access_key_id=ROOT.access_key, region_name="us-east-1",
                        aws_secret_access_key=ROOT.secret_key,
                        config=Config(signature_version=version, s3={"addressing_style": "path"}, retries={"max_attempts": 0}))


def body(server, _):
    s3 = client(server, "s3v4")
    s3.create_bucket(Bucket=BUCKET)
    tagging(s3)
    passed("settings", "tags of objects, copies and buckets")
    websites(s3, server)
    passed("settings", "websites: pages, errors, redirects")
    payment(s3)
    passed("settings", "who pays")
    for version in ("s3v4", "s3"):  # the second is what boto3 presigns with unless it is told otherwise
        signer = client(server, version)
        cors(s3, signer, server)
        forms(s3, signer, server)
        passed("settings", f"CORS, with signature {version}")
        passed("access", f"presigned forms, with signature {version}")


if __name__ == "__main__":
    client_test(body, arguments=["--website-domain", DOMAIN])
