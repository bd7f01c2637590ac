"""A copy of a disk's tree that follows the change feed, as a sync client's does, and fails the test if it is ever invalid."""

from outcome import check, check_equal


class Replica:
    def __init__(self, disk):
        """The disk must not change until this returns."""
        self.cursor = disk.head()
        self.nodes = {node["id"]: node for node in disk.pages("nodes", "nodes")}
        self.children = {"root": {}} | {node["id"]: {} for node in self.nodes.values() if node["kind"] == "folder"}
        for node in self.nodes.values():
            self.children[node["parent"]][node["name"]] = node["id"]
        self.applied = 0

    def apply(self, node):
        """The tree is valid after each change: live parents, unique names and no cycles."""
        key, before = node["id"], self.nodes.pop(node["id"], None)
        self.applied += 1
        if before:
            check_equal(node["kind"], before["kind"], f"the kind of {node}")
            del self.children[before["parent"]][before["name"]]
        if node.get("deleted"):
            check(before, f"the feed deletes a node that is not live: {node}")
            check(not self.children.pop(key, None), f"the feed deletes a folder that has children: {node}")
            return
        check(node["parent"] in self.children, f"the feed has a node whose parent is no live folder: {node}")
        siblings = self.children[node["parent"]]
        check(node["name"] not in siblings, f"the feed has two nodes of one name: {node}")
        ancestor = node["parent"]
        while ancestor != "root":
            check(ancestor != key, f"the feed has a cycle: {node}")
            ancestor = self.nodes[ancestor]["parent"]
        siblings[node["name"]], self.nodes[key] = key, node
        if node["kind"] == "folder":
            self.children.setdefault(key, {})

    def path(self, key):
        if key == "root":
            return ""
        node = self.nodes[key]
        return self.path(node["parent"]) + node["name"] + ("/" if node["kind"] == "folder" else "")

    def by_path(self):
        return {self.path(key): node for key, node in self.nodes.items()}

    def catch_up(self, disk, limit=None):
        """Applies the feed, and compares the result with the listing of a disk that nobody is changing."""
        changes, self.cursor = disk.changes(self.cursor, limit=limit)
        for node in changes:
            self.apply(node)
        listed = disk.pages("nodes", "nodes", limit=limit)
        check_equal(sorted(node["id"] for node in listed), sorted(self.nodes), f"the ids of {disk.name} against its feed")
        for node in listed:
            check(node == self.nodes[node["id"]], f"{disk.name} lists {node}, but its feed has {self.nodes[node['id']]}")
