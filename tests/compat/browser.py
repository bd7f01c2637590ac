"""A page of another site, in a real browser: it reads an object, sends one by a presigned URL, and uploads a form, as far as the
bucket's CORS rules let it. The page tells its own server what came of it."""

import http.server
import json
import queue
import subprocess
import threading

from chromium import chromium_command
from client import client_test
from outcome import at_end, check_equal, need
from score import passed
from server import ROOT

import boto3
from botocore.config import Config

BUCKET = "pages"
PAGE = """<!doctype html><script>
const told = async (name, action) => { try { return [name, await action()]; } catch (error) { return [name, String(error.name)]; } };
(async () => {
  const results = [
    await told("read", async () => (await fetch(%(get)s)).text()),
    await told("missing", async () => (await fetch(%(missing)s)).status),
    await told("put", async () => {
      const answer = await fetch(%(put)s, {method: "PUT", body: "from the page", headers: {"Content-Type": "text/x-page"}});
      return [answer.status, answer.headers.get("ETag") !== null];
    }),
    await told("form", async () => {
      const form = new FormData();
      for (const [name, value] of Object.entries(%(fields)s)) form.append(name, value);
      form.append("file", new File(["from the form"], 'a "quoted" näme.txt', {type: "text/plain"}));
      return (await fetch(%(post)s, {method: "POST", body: form})).status;
    }),
    await told("forbidden", async () => (await fetch(%(delete)s, {method: "DELETE"})).status)];
  await fetch("/told", {method: "POST", body: JSON.stringify(Object.fromEntries(results))});
})();
</script>"""


class Site(http.server.ThreadingHTTPServer):
    """Another origin: it gives one page, and takes what the page found."""

    def __init__(self):
        self.page, self.told = "", queue.Queue()
        super().__init__(("127.0.0.1", 0), Visit)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Visit(http.server.BaseHTTPRequestHandler):
    def answer(self, content):
        self.send_response(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def do_GET(self):  # pylint: disable=invalid-name
        self.answer(self.server.page.encode())

    def do_POST(self):  # pylint: disable=invalid-name
        self.server.told.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.answer(b"")

    def log_message(self, *_):
        pass


def visit(site, directory):
    """What the page tells, opened in a browser of its own."""
    browser = subprocess.Popen(chromium_command(directory / "profile", f"http://127.0.0.1:{site.server_port}/"),
                               stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    at_end.append(browser.kill)
    try:
        return site.told.get(timeout=50)
    finally:
        browser.kill()
        browser.wait()


def body(server, directory):
    s3 = boto3.client("s3", endpoint_url=server.endpoint, aws_access_key_id=ROOT.access_key, region_name="us-east-1",
                      aws_secret_access_key=ROOT.secret_key, config=Config(signature_version="s3v4", s3={"addressing_style": "path"}))
    s3.create_bucket(Bucket=BUCKET)
    s3.put_object(Bucket=BUCKET, Key="hello", Body=b"hello")
    site = Site()
    origin = f"http://127.0.0.1:{site.server_port}"
    s3.put_bucket_cors(Bucket=BUCKET, CORSConfiguration={"CORSRules": [
        {"AllowedOrigins": [origin], "AllowedMethods": ["GET", "PUT", "POST"], "AllowedHeaders": ["content-type"],
         "ExposeHeaders": ["ETag"]}]})
    form = s3.generate_presigned_post(BUCKET, "form/${filename}")

    def url(operation, key):
        return json.dumps(s3.generate_presigned_url(operation, Params={"Bucket": BUCKET, "Key": key}))
    site.page = PAGE % {"get": url("get_object", "hello"), "missing": url("get_object", "none"), "put": url("put_object", "put"),
                        "delete": url("delete_object", "hello"), "post": json.dumps(form["url"]), "fields": json.dumps(form["fields"])}
    check_equal(visit(site, directory), {"read": "hello", "missing": 404, "put": [200, True], "form": 204, "forbidden": "TypeError"},
                "what the page found")
    got = s3.get_object(Bucket=BUCKET, Key="put")
    check_equal((got["Body"].read(), got["ContentType"]), (b"from the page", "text/x-page"), "what the page put")
    names = [found["Key"] for found in s3.list_objects_v2(Bucket=BUCKET, Prefix="form/")["Contents"]]
    check_equal(names, ["form/a %22quoted%22 näme.txt"], "the name of the uploaded file, as browsers write it")
    passed("settings", "CORS: a page of another site reads and puts, and cannot delete")
    passed("access", "an upload by a form")


if __name__ == "__main__":
    need("chromium")
    client_test(body)
