"""The random operations of the model test. Each returns a Step: a request through one protocol, and what it does to the reference
tree. Names are few, so that operations often collide and many must be refused."""

import json
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass, replace

from disk_api import put_operation
from disk_reference import Refused, is_within, parent_of
from s3 import Unknown, object_path

NAMES = ("a", "b", "a b", "a-b", "a0", "é")  # space, hyphen and digit sort on both sides of the slash
SIZES = (0, 1, 40, 300, 300, 9000, 140_000)
NODES_MAX = 40


@dataclass
class Step:
    text: str
    send: Callable  # returns the status; raises Unknown
    apply: Callable  # changes a Tree; raises Refused
    paths: tuple  # that it may change, with what is below
    atomic: bool = True
    repeatable: bool = False  # by its token
    trashes: bool = False  # paths[0] can be restored as one item afterwards


class Operations:
    """`model` has the attributes rng, tree, trash, disk, dav, swift and swift_name."""

    def __init__(self, model):
        self.model, self.rng, self.disk, self.s3 = model, model.rng, model.disk, model.disk.s3

    def choose(self):
        adding = [self.s3_put, self.s3_folder, self.s3_copy, self.swift_put, self.swift_copy, self.dav_put, self.dav_mkcol]
        adding += [self.dav_copy, self.api_put, self.api_mkdir, self.api_copy, self.api_restore, self.api_restore]
        moving = [self.s3_rename, self.dav_move, self.api_move, self.api_move]
        deleting = [self.s3_delete, self.swift_delete, self.dav_delete, self.api_delete]
        while True:
            kind = self.rng.choice(moving + deleting + (adding if len(self.model.tree.nodes) < NODES_MAX else []))
            step = kind()
            if step:
                return kind.__name__, step

    def existing(self, folder=None):
        paths = [path for path in sorted(self.model.tree.nodes) if folder in (None, path.endswith("/"))]
        return self.rng.choice(paths) if paths else None

    def place(self, folder=False):
        """Mostly in a folder that exists."""
        parent = self.existing(folder=True) if self.rng.random() < 0.75 else None
        names = self.rng.choices(NAMES, k=self.rng.choice((1, 1, 1, 2, 3)))
        return (parent or "") + "/".join(names) + ("/" if folder else "")

    def file_place(self):
        return (self.rng.random() < 0.3 and self.existing(folder=False)) or self.place()

    def source_and_target(self, folder=None):
        """None, None if there is no source."""
        source = self.existing(folder)
        target = source and (self.place(folder=True) if source.endswith("/") else self.file_place())
        return (source, target) if source != target else (None, None)

    def data(self):
        return self.rng.randbytes(self.rng.choice(SIZES))

    def content_of(self, path):
        return self.model.tree.nodes[path].data

    # S3 and Swift.

    def write_step(self, path, data, request):
        return Step(f"writing {path}", lambda: status_of(request()), lambda tree: tree.write(path, data), (path,))

    def s3_put(self):
        path, data = self.file_place(), self.data()
        return self.write_step(path, data, lambda: self.s3.put(self.disk.name, path, data))

    def s3_folder(self):
        path = (self.rng.random() < 0.5 and self.existing(folder=True)) or self.place(folder=True)
        return self.write_step(path, None, lambda: self.s3.put(self.disk.name, path, b""))

    def s3_copy(self):
        source, target = self.source_and_target(folder=False)
        name = self.disk.name
        return source and self.write_step(target, self.content_of(source), lambda: self.s3.copy(name, target, name, source))

    def s3_rename(self):
        source, target = self.source_and_target()

        def send():
            headers = {"x-amz-rename-source": urllib.parse.quote(source)}
            return status_of(self.s3.request("PUT", object_path(self.disk.name, target), [("renameObject", "")], headers))

        return source and Step(f"{source} to {target}", send, lambda tree: tree.move(source, target, True), (source, target))

    def s3_delete(self):
        path = (self.rng.random() < 0.9 and self.existing()) or self.place()

        def send():
            return status_of(self.s3.delete(self.disk.name, path))

        return Step(path, send, lambda tree: tree.delete_object(path), (path,), trashes=not path.endswith("/"))

    def swift_put(self):
        path, data = self.file_place(), self.data()
        return self.write_step(path, data, lambda: self.model.swift("PUT", path, body=data))

    def swift_copy(self):
        source, target = self.source_and_target(folder=False)
        if not source:
            return None
        headers = {"destination": urllib.parse.quote(self.model.swift_name(target))}
        return self.write_step(target, self.content_of(source), lambda: self.model.swift("COPY", source, headers))

    def swift_delete(self):
        path = self.existing(folder=False)

        def send():
            return status_of(self.model.swift("DELETE", path))

        return path and Step(path, send, lambda tree: tree.delete_object(path), (path,), trashes=True)

    # WebDAV, which creates no missing folders.

    def dav_step(self, paths, request, change, **more):
        def apply(tree):
            tree.require_parent(paths[-1])
            change(tree)

        return Step(" to ".join(paths), lambda: status_of(request(self.model.dav)), apply, paths, **more)

    def dav_put(self):
        path, data = self.file_place(), self.data()
        return self.dav_step((path,), lambda dav: dav.request("PUT", path, body=data), lambda tree: tree.write(path, data))

    def dav_mkcol(self):
        path = self.place(folder=True)
        return self.dav_step((path,), lambda dav: dav.request("MKCOL", path), lambda tree: make_folder(tree, path))

    def dav_copy(self):
        paths = self.source_and_target()
        if not paths[0]:
            return None
        atomic = not paths[0].endswith("/")
        return self.dav_step(paths, lambda dav: dav.transfer("COPY", *paths), lambda tree: tree.copy(*paths), atomic=atomic)

    def dav_move(self):
        paths = self.source_and_target()
        if not paths[0]:
            return None
        overwrite = not paths[1].endswith("/") and paths[1] in self.model.tree.nodes and self.rng.random() < 0.7
        how = (*paths, overwrite)
        return self.dav_step(paths, lambda dav: dav.transfer("MOVE", *how), lambda tree: move(tree, *how))

    def dav_delete(self):
        path = self.existing()
        if not path:
            return None
        more = {"atomic": not self.model.tree.has_children(path), "trashes": True}
        return self.dav_step((path,), lambda dav: dav.request("DELETE", path), lambda tree: delete(tree, path), **more)

    # The disk API.

    def api_step(self, operation, apply, paths, atomic=True, **more):
        operation["token"] = self.rng.randbytes(8).hex()

        def send():
            response = self.disk.call("POST", "operations", {"operations": [operation]})
            document = json.loads(response.body)
            if "results" not in document:
                raise Unknown(str(response)) if response.ok else AssertionError(f"{operation}: {response}")
            return certain(document["results"][0].get("error", {}).get("status", 200))

        text = str({name: value for name, value in operation.items() if name != "data"}) + f" on {paths}"
        return Step(text, send, apply, paths, atomic, repeatable=atomic and self.rng.random() < 0.7, **more)

    def placed(self, path):
        """By the folder's id, if there is one, or by path."""
        parent = parent_of(path)
        if (parent and parent not in self.model.tree.nodes) or self.rng.random() < 0.5:
            return {"path": path}
        return {"parent": self.model.tree.nodes[parent].id if parent else "root", "name": path[len(parent) :].rstrip("/")}

    def pinned(self, path):
        """With the revision that the feed gave."""
        node = self.model.tree.nodes[path].id
        return {"node": node, "if_revision": self.model.replica.nodes[node]["revision"]}

    def api_put(self):
        path, data, overwrite = self.file_place(), self.data(), self.rng.random() < 0.8
        condition = self.pinned(path) if overwrite and path in self.model.tree.nodes else {}

        def apply(tree):
            if not condition:
                tree.require_free(path)
            tree.write(path, data)

        return self.api_step(put_operation(data, **self.placed(path), **condition), apply, (path,))

    def api_mkdir(self):
        path = self.place(folder=True)
        return self.api_step({"op": "mkdir", **self.placed(path)}, lambda tree: make_folder(tree, path), (path,))

    def api_copy(self):
        source, target = self.source_and_target()
        if not source:
            return None
        operation = {"op": "copy", "node": self.pinned(source)["node"], **self.placed(target)}
        return self.api_step(operation, lambda tree: tree.copy(source, target), (target,), atomic=not source.endswith("/"))

    def api_move(self):
        source, target = self.source_and_target()
        if not source:
            return None
        overwrite = self.rng.random() < 0.6 and not target.endswith("/") and target in self.model.tree.nodes
        operation = {"op": "move", **self.pinned(source), **self.placed(target), **({"replace": "*"} if overwrite else {})}
        return self.api_step(operation, lambda tree: move(tree, source, target, overwrite), (source, target))

    def api_delete(self):
        path, recursive = self.existing(), self.rng.random() < 0.6
        if not path:
            return None

        def apply(tree):
            if tree.has_children(path) and not recursive:
                raise Refused
            delete(tree, path)

        operation = {"op": "delete", **self.pinned(path), "recursive": recursive}
        return self.api_step(operation, apply, (path,), atomic=not self.model.tree.has_children(path), trashes=True)

    def api_restore(self):
        if not self.model.trash:
            return None
        path = self.rng.choice(sorted(self.model.trash))
        nodes = {each: replace(node, explicit=True) for each, node in self.model.trash[path].items()}
        operation = {"op": "restore", "path": path}
        return self.api_step(operation, lambda tree: tree.graft(path, path, nodes), (path,), atomic=not path.endswith("/"))


def make_folder(tree, path):
    tree.require_free(path)
    tree.write(path, None)


def move(tree, source, target, overwrite):
    tree.move(source, target, overwrite, keep_parent=True)


def delete(tree, path):
    tree.remove(path, keep_parent=True)


def overlaps(one, other):
    """Whether two paths have the same name, or one is below the other's name."""
    one, other = one.rstrip("/") + "/", other.rstrip("/") + "/"
    return is_within(one, other) or is_within(other, one)


def certain(status):
    if status >= 500:
        raise Unknown(f"status {status}")
    return status


def status_of(response):
    """An error after the start of a response, and a partial failure of WebDAV, leave the outcome open."""
    if response.status == 207 or (response.ok and response.error_code()):
        raise Unknown(str(response))
    return certain(response.status)
