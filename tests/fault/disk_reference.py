"""The reference tree of the model test: what a disk must do, on a dictionary of paths. A folder's path ends with a slash."""

from dataclasses import dataclass, replace


class Refused(Exception):
    """A disk must refuse this, and change nothing."""


@dataclass(frozen=True)
class Node:
    data: bytes | None = None  # None: a folder
    explicit: bool = True  # an implied folder is no S3 object, and ends with its last child
    id: str | None = None  # None until the disk has shown it


def parent_of(path):
    return path[: path.rstrip("/").rfind("/") + 1]


def is_within(path, top):
    return path == top or (top.endswith("/") and path.startswith(top))


class Tree:
    def __init__(self, nodes=()):
        self.nodes = dict(nodes)

    def subtree(self, top):
        return {path: node for path, node in self.nodes.items() if is_within(path, top)}

    def has_children(self, path):
        return len(self.subtree(path)) > 1

    def require_free(self, path):
        name = path.rstrip("/")
        if name in self.nodes or name + "/" in self.nodes:
            raise Refused

    def require_parent(self, path):
        if parent_of(path) and parent_of(path) not in self.nodes:
            raise Refused

    def add(self, path, node):
        """Missing folders are implied."""
        self.require_free(path)
        if parent_of(path) and parent_of(path) not in self.nodes:
            self.add(parent_of(path), Node(explicit=False))
        self.nodes[path] = node

    def graft(self, source, target, nodes):
        for path in sorted(nodes):
            self.add(target + path.removeprefix(source), nodes[path])

    def write(self, path, data):
        """As S3's PUT; `data` is None for a folder."""
        if path in self.nodes:
            self.nodes[path] = replace(self.nodes[path], data=data, explicit=True)
        else:
            self.add(path, Node(data))

    def prune(self, folder):
        while folder and not self.nodes[folder].explicit and not self.has_children(folder):
            del self.nodes[folder]
            folder = parent_of(folder)

    def remove(self, top, keep_parent=False):
        """WebDAV and the disk API keep a folder that they empty, by making it explicit."""
        for path in self.subtree(top):
            del self.nodes[path]
        parent = parent_of(top)
        if keep_parent and parent and not self.has_children(parent):
            self.write(parent, None)
        self.prune(parent)

    def delete_object(self, path):
        """As S3's DELETE."""
        if path.endswith("/") and path in self.nodes:
            self.nodes[path] = replace(self.nodes[path], explicit=False)
            self.prune(path)
        elif path in self.nodes:
            self.remove(path)

    def move(self, source, target, may_replace, keep_parent=False):
        if is_within(target, source):
            raise Refused
        if may_replace and not target.endswith("/") and target in self.nodes:
            self.write(target, self.nodes[source].data)
        else:
            self.graft(source, target, self.subtree(source))
        self.remove(source, keep_parent)

    def copy(self, source, target):
        if is_within(target, source):
            raise Refused
        self.graft(source, target, {path: Node(node.data) for path, node in self.subtree(source).items()})
