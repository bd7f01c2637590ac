"""The files of a link's visitor do not change what a sync client does."""

import json
import re

from disk_api import parsed
from link_visitor import new_link
from outcome import check, check_equal
from sync_client import check_same_tree, run_cases

SPECIAL = {".gabionignore": "_.gabionignore", ".GABIONIGNORE": "_.GABIONIGNORE", ".git": ".git_", "app.db-wal": "app.db-wal_",
           ".gabionignore (conflict 2026-01-01 000000 pc)": "_.gabionignore (conflict-2026-01-01 000000 pc)",
           "~$offer.docx": "_~$offer.docx", "film.part": "film.part_", "Thumbs.db": "_Thumbs.db", ".gitignore": ".gitignore"}


def project(scene):
    laptop = scene.computer("laptop")
    laptop.write({"Project/offer.txt": b"first"})
    laptop.sync()
    return laptop, new_link(scene.server, scene.disk, "Project", "upload")


def special_names(scene):
    laptop, visitor = project(scene)
    for sent, stored in SPECIAL.items():
        check_equal(parsed(visitor.upload(sent, b"*\n"))["name"], stored, f"the name of {sent}")
    parsed(visitor.request("PUT", "upload", b"x", name="config", folder="code/.git/.gabion", sender="~$"))
    upload = parsed(visitor.request("POST", "uploads", name=".gabionignore", size=2, folder="parts"))["upload"]
    etag = parsed(visitor.request("PUT", "parts", b"*\n", upload=upload, number=1))["etag"]
    parsed(visitor.request("POST", "parts", json.dumps([etag]), upload=upload))
    laptop.sync()
    laptop.write({"Project/offer.txt": b"a week of work", "Project/new.txt": b"new"})
    check("Up to date" in laptop.sync(), "the summary")
    check_same_tree(scene.disk.contents(), laptop.tree(), "the disk")
    paths = {re.sub(r" \([0-9a-f]{8}\)", "", path) for path in laptop.tree()}
    check({"Project/_~$/code/.git_/_.gabion/config", "Project/parts/_.gabionignore"} <= paths, f"the folders: {paths}")
    check_equal(json.loads(laptop.run("conflicts", "--json"))["count"], 0, "the conflict copies")


def stored_by_an_earlier_release(scene):
    """The manual's remedy. A file that is renamed stands in for one that was accepted under that name."""
    laptop, visitor = project(scene)
    parsed(visitor.upload("rules", b"*\n"))
    scene.disk.move("Project/rules", "Project/.gabionignore")
    laptop.sync()
    check("Project/.gabionignore" in json.dumps(scene.disk.must("GET", "search", q=".gabionignore")), "the search misses it")
    scene.disk.delete("Project/.gabionignore")
    laptop.sync()
    laptop.write({"Project/new.txt": b"new"})
    laptop.sync()
    check_equal(scene.disk.read("Project/new.txt"), b"new", "a new file")


if __name__ == "__main__":
    run_cases([special_names, stored_by_an_earlier_release])
