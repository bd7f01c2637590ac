"""The `mc` of the image gabion-minio runs set-up scripts against a real server."""

import json
import os
import re
import subprocess
from pathlib import Path

from outcome import at_end, check, check_equal, need, run_test
from server import ROOT, Server, clean_environment
from tenancy import Admin

SOURCE = Path(__file__).resolve().parents[3]
MC = SOURCE / "conf/container/mc"
ALIAS, ODD_SECRET = f"test{os.getpid()}", 'a "quoted" \\ secret:@'


def link_programs_of_image(folder):
    """Those that this machine has too. Returns the folder as a PATH."""
    packages = re.search(r"^ +base-files .*", (SOURCE / "tools/portable/make-images").read_text(), re.M)[0].split()
    files = subprocess.run(["dpkg-query", "--listfiles", *packages], capture_output=True, text=True, check=False).stdout
    folder.mkdir()
    for program in re.findall(r"^(?:/usr)?/bin/.+", files, re.M):
        (folder / Path(program).name).symlink_to(program)
    return str(folder)


def body(directory):
    need("curl")
    environment = clean_environment(directory) | {"PATH": link_programs_of_image(directory / "bin")}
    at_end.append(lambda: Path(f"/dev/shm/gabion-mc-{os.getuid()}/{ALIAS}").unlink(missing_ok=True))
    with Server(directory, drives=1) as server:
        s3 = server.s3()

        def mc(*arguments, says="", **variables):
            done = subprocess.run([MC, *arguments], env=environment | variables, capture_output=True, text=True, check=False, timeout=90)
            check(done.returncode == bool(says) and says in done.stderr, f"mc {arguments}: {done}")
            return done.stdout.split()

        def visitor_may():
            head = {"host": "localhost", "content-length": "0"}
            return [method for method in ("GET", "PUT") if s3.send(method, "/app/key", head).ok]

        mc("mb", f"{ALIAS}/app", says="mc alias set")
        mc("alias", "set", ALIAS, server.endpoint, ROOT.access_key, "wrong secret", says="SignatureDoesNotMatch")
        Admin(server).run("key", "create", "--root", "--access-key", "odd", "--secret-key", ODD_SECRET)
        mc("config", "host", "add", ALIAS, server.endpoint + "/", "odd", ODD_SECRET, "--api", "S3v4")
        mc("ready", ALIAS)
        mc("mb", f"{ALIAS}/app", "--with-versioning")
        mc("mb", f"{ALIAS}/app", says="BucketAlreadyOwnedByYou")
        host = server.endpoint.replace("//", f"//{ROOT.access_key}:{ROOT.secret_key}@")
        mc("mb", "-p", "other/app", "other/second/", MC_HOST_other=host)
        check(s3.put("second", "key", b"").ok and "x-amz-version-id" in s3.put("app", "key", b"").headers, "the buckets")
        for permission, allowed in (("download", ["GET"]), ("upload", ["PUT"]), ("public", ["GET", "PUT"]), ("none", [])):
            mc("anonymous", "set", permission, f"{ALIAS}/app")
            check_equal(visitor_may(), allowed, f"what {permission} allows")
        deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::app/*"}
        check(s3.request("PUT", "/app", [("policy", "")], body=json.dumps({"Statement": deny}).encode()).ok, "the policy")
        mc("policy", "set", "none", f"{ALIAS}/app", says="denies")
        mc("anonymous", "set", "public", f"{ALIAS}/second/folder", says="whole buckets")
        (directory / "seed/deep").mkdir(parents=True)
        (directory / "seed/deep/é [1]+%.PNG").write_bytes(b"picture")
        (directory / "seed/.notes").write_bytes(b"text")
        for source, target in (("seed/", "a"), ("seed", "b/")):
            mc("cp", "--recursive", f"{directory}/{source}", f"{ALIAS}/second/{target}")
        for target in ("second", "second/c/", "second/renamed"):
            mc("cp", directory / "seed/.notes", f"{ALIAS}/{target}")
        mc("cp", directory / "seed", f"{ALIAS}/second", says="--recursive")
        keys = [".notes", "a/.notes", "a/deep/é [1]+%.PNG", "b/seed/.notes", "b/seed/deep/é [1]+%.PNG", "c/.notes", "key", "renamed"]
        check_equal(sorted(s3.list("second")), keys, "what was copied")
        picture = s3.get("second", keys[2])
        check_equal((picture.body, picture.headers["content-type"]), (b"picture", "image/png"), "a copied file")
        check_equal((mc("ls", ALIAS), mc("ls", f"{ALIAS}/second")[:3]), (["app/", "second/"], [".notes", "key", "renamed"]), "ls")
        mc("mb", f"{ALIAS}/third")
        mc("cp", "-r", f"{directory}/seed/.", f"{ALIAS}/third")
        mc("cp", directory / "seed/.notes", f"{ALIAS}/third/seed/deep")
        mc("cp", directory / "seed/.notes", f"{ALIAS}/third/a/../b", says="'..'")
        (directory / "seed.key").write_text("private")
        mc("cp", "-r", directory / "seed", f"{ALIAS}/third", says="seed.key")
        check_equal(sorted(s3.list("third")), ["seed/.notes", "seed/deep/.notes", "seed/deep/é [1]+%.PNG"], "a dot and a folder")
        mc("ls", f"{ALIAS}/absent", says="NoSuchBucket")
        mc("rb", f"{ALIAS}/app", says="MinIO's client")


run_test(body)
