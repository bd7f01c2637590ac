"""MinIO's mc, unmodified: what the guide "Moving from MinIO" says of it. Usage: mc.py BUILD_DIR"""

import json
import subprocess
import sys
from pathlib import Path

from client import Client, check_same_tree, client_test, write_tree
from minio_server import installed, mc_settings
from outcome import at_end, check, check_equal, wait_until
from score import passed
from server import ROOT, clean_environment

PROGRAM = installed(sys.argv[1]) / "mc"
IMAGE_MC = Path(__file__).resolve().parents[2] / "conf/container/mc"


class Mc(Client):
    def __call__(self, *arguments, code=0):
        return self.run(PROGRAM, "--json", *arguments, code=code)

    def keys(self, *arguments):
        return [json.loads(line)["key"] for line in self(*arguments).splitlines()]

    def refused(self, word, *arguments):
        told = self(*arguments, code=1)
        check(word in told, f"mc {' '.join(arguments)} must name {word}: {told}")


def files(mc, work):
    write_tree(work / "tree")
    mc("mirror", "--preserve", "tree", "g/box/tree")
    mc("mirror", "g/box/tree", "back")
    check_same_tree(work / "back", work / "tree", "mirror")
    passed("files", "mirror in both directions")
    mc("cp", "--tags", "colour=green", "--attr", "Made-By=me", "tree/one", "g/box/tagged")
    for condition in (("--tags", "colour=gr.*"), ("--metadata", "Made-By=me")):
        check_equal(mc.keys("find", "g/box", *condition), ["g/box/tagged"], f"find {condition[0]}")
    passed("listings", "find by tags and metadata")


def versions(mc):
    mc.refused("ExcludedPrefixes", "version", "enable", "--excluded-prefixes", "tmp/", "g/box")
    mc("version", "enable", "g/box")
    mc("rm", "g/box/tagged")
    mc("undo", "g/box/tagged")
    mc.refused("x-minio-force-delete", "rm", "--force", "--purge", "g/box/tagged")
    check_equal(mc.keys("ls", "--versions", "g/box/tagged"), ["tagged"], "the versions after undo and a refused purge")
    mc("rm", "--recursive", "--versions", "--force", "g/box/tagged")
    check_equal(mc.keys("ls", "--versions", "g/box/tagged"), [], "the versions after what the refusal advises")
    passed("versions", "undo, and removal of all versions")


def settings(mc):
    mc("ilm", "rule", "add", "--prefix", "tmp/", "--expire-days", "3", "--noncurrent-expire-days", "1", "g/box")
    check('"Days":3' in mc("ilm", "rule", "ls", "g/box"), "the lifecycle rule is listed")
    mc.refused("gabion admin class", "ilm", "tier", "ls", "g")
    passed("settings", "lifecycle rules, and refusals by name")
    mc("anonymous", "set", "download", "g/box/tree")
    check_equal(mc.server.s3().send("GET", "/box/tree/one", {"host": "localhost"}).status, 200, "an anonymous download")
    passed("access", "anonymous downloads")


def watch(mc, work):
    output, s3 = work / "events", mc.server.s3()
    with open(output, "wb") as file:
        process = subprocess.Popen([PROGRAM, "--json", "watch", "g/box"], env=mc.environment, stdin=subprocess.DEVNULL,
                                   stdout=file)
    at_end.extend([process.kill, process.wait])
    wait_until(lambda: s3.put("box", "a b/c", b"x").ok and "ObjectCreated:Put" in output.read_text(), 60, "a creation", step=0.5)
    s3.delete("box", "a b/c")
    wait_until(lambda: "ObjectRemoved" in output.read_text(), 60, "a deletion")
    check("/box/a b/c" in output.read_text(), f"the path of the events: {output.read_text()}")
    process.kill()
    passed("settings", "watch")


def copies_of_the_image(mc, server, work):
    """The script that stands in for mc in the image writes the same keys, or fails and writes none."""
    for name in ("seed/deep/é [1]+%.png", "seed/.notes", "seed/a.part.minio", "seed/lost+found", "seed2/other", "seed.txt", "one"):
        (work / "from" / name).parent.mkdir(parents=True, exist_ok=True)
        (work / "from" / name).write_text(name)
    for link, target in (("seed/to-file", "../one"), ("seed/to-folder", "../seed2"), ("seed/broken", "gone"), ("linked", "seed")):
        (work / "from" / link).symlink_to(target)
    same = ["-r ./ B", "-r .. B/up", "-r ../seed2 B", "-r ../seed/ B/new", "-r deep/. B/", "-r deep/../deep B/folder",
            "-r ./deep// B", "-r ../linked/ B", "-r ../one B/new", "-r deep .notes B/folder", "../one B", "../one B/new",
            "../one B/new/", "../one B/folder", "../one B/object", "to-file B", "../one .notes B/folder"]  # fmt: skip
    refused = ["../one .notes B/new", "-r deep B/object", "deep B", "-r ../linked B", "../one B/a/../b", "../one B//a", "gone B",
               "-r . B", "-r deep ../seed B"]  # fmt: skip
    host = server.endpoint.replace("//", f"//{ROOT.access_key}:{ROOT.secret_key}@")
    environment = clean_environment(work) | mc_settings(work / "apart") | {"MC_HOST_g": host}
    s3, before = server.s3(), {"folder/a": 0, "object": 0}
    for number, line in enumerate(same + refused):
        results = []
        for bucket, program in ((f"real{number}", PROGRAM), (f"image{number}", IMAGE_MC)):
            check(s3.create_bucket(bucket).ok and all(s3.put(bucket, key, b"").ok for key in before), "the target")
            done = subprocess.run([program, "cp", *line.replace("B", f"g/{bucket}").split()], cwd=work / "from/seed",
                                  env=environment, capture_output=True, check=False, timeout=90)  # fmt: skip
            results.append((done.returncode == 0, s3.list(bucket)))
            mc("rb", "--force", f"g/{bucket}")
        check_equal(results[1], results[0] if line in same else (False, before), f"mc cp {line}")
    passed("files", "the image's mc copies as the real one does")


def body(server, work):
    mc = Mc(server, work, mc_settings(work))
    mc("alias", "set", "g", server.endpoint, ROOT.access_key, ROOT.secret_key)
    mc("mb", "g/box")
    files(mc, work)
    versions(mc)
    settings(mc)
    watch(mc, work)
    copies_of_the_image(mc, server, work)
    mc("rb", "--force", "g/box")
    check_equal(mc.keys("ls", "g"), [], "the buckets")
    passed("objects", "removal of a full bucket")


client_test(body)
