"""Against an arm64 server: the AWS CLI's whole test, and sync between an arm64 client and a native one."""

import aws_cli
from disk_api import DiskApi
from emulated import ARM64, objects_of, wrapper
from outcome import need, run_test
from server import ROOT, Server
from sync_client import Computer, check_same_tree


def sync_both_ways(server, directory):
    disk = DiskApi.of(server).create("shared")
    board, laptop = Computer(directory / "board", wrapper(directory, "gabion-sync")), Computer(directory / "laptop")
    for computer in (board, laptop):
        computer.add(f"{server.endpoint}/{disk.name}", ROOT)
    files = objects_of(disk.name)
    for writer, reader in ((board, laptop), (laptop, board)):
        files = {name: data + b"more" for name, data in files.items()}
        writer.write(files)
        writer.sync()
        reader.sync()
        check_same_tree(reader.tree(), files, f"the files of the {reader.home.name}")


def body(directory):
    need("aws", "curl")
    with Server(directory / "server", command=ARM64) as server:
        sync_both_ways(server, directory)
        (directory / "work").mkdir()
        aws_cli.body(server, directory / "work")


run_test(body)
