"""Hadoop's S3A file system, unmodified, through the commands of `hadoop fs`. Usage: hadoop.py BUILD_DIR"""

import os
import sys
from pathlib import Path

from client import Client, check_same_tree, client_test, write_tree
from toolchains import install_jars
from outcome import check, check_equal
from score import passed

SOURCE = Path(__file__).parent / "hadoop"
CLASS_PATH = install_jars(SOURCE, Path(sys.argv[1]))


def body(server, work):
    s3 = server.s3()
    s3.create_bucket("box")
    sizes = write_tree(work / "tree")
    client = Client(server, work, {"ENDPOINT": server.endpoint, "PATH": os.environ["PATH"]})
    client.run("java", "-cp", CLASS_PATH, SOURCE / "Shell.java", "-mkdir -p s3a://box/job/_temporary",
               "-put tree s3a://box/job/_temporary/0", "-mv s3a://box/job/_temporary/0 s3a://box/job/out",
               "-rm -r s3a://box/job/_temporary", "-get s3a://box/job/out back")
    check_same_tree(work / "back", work / "tree", "put, rename and get")
    passed("files", "a directory is written, renamed and read")
    stored = {key: size for key, size in s3.list("box").items() if not key.endswith("/")}
    check_equal(stored, {f"job/out/{name}": size for name, size in sizes.items()}, "the objects")
    check("-" in s3.head("box", "job/out/large.bin").headers["etag"], "the large file went in parts")
    passed("multipart", "a large file")


client_test(body)
