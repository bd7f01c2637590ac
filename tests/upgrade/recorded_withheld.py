"""What the sync client of an earlier release withheld stays on the computer, is listed, and is uploaded only after `include`.
No wording or reason is compared. Arguments: archives; by default all."""

import sys

from disk_api import DiskApi
from drive_set import DriveSet, recordings, shift_for, unpack
from outcome import check_equal, need, run_test, say
from record_withheld import CAUSES, listed_paths, sync
from recorded_sync import install
from shifted import DAY
from sync_client import check_same_tree, read_tree, write_tree


def files_of(trees):
    return {f"{name}/{path}": data for name, tree in trees for path, data in tree.items() if data is not None}


def here(laptop):
    return files_of((name, read_tree(laptop.home / name)) for name in CAUSES)


def there(api):
    return files_of((name, api.disk(name).contents()) for name in (*CAUSES, "other"))


def check_still_withheld(laptop, api, withheld, when):
    """Other work is synced meanwhile."""
    new = {f"{name}/{when}": when.encode() for name in CAUSES}
    local, remote = here(laptop) | new, there(api) | new
    write_tree(laptop.home, new)
    sync(laptop)
    check_same_tree(here(laptop), local, f"{when}: the folders")
    check_same_tree(there(api), remote, f"{when}: the disks")
    listed = listed_paths(laptop)
    check_equal([path for path, file in withheld.items() if path not in listed and file not in listed], [], f"{when}: not listed")


def check_include(laptop, api, withheld):
    """Each decision uploads its own file and no other."""
    remote = there(api)
    for path, file in withheld.items():
        laptop.run("include", laptop.home / path)
        sync(laptop)
        remote[file.replace("/mine/", "/theirs/")] = file.encode()  # in 0.4.0's recording, a colleague has moved that folder
        check_same_tree(there(api), remote, f"the disks after including {path}")
    laptop.sync()
    check_equal(listed_paths(laptop), [], "what is listed after all decisions")
    synced = {path: data for path, data in remote.items() if not path.startswith(("other/", "work/excluded/"))}
    check_same_tree(here(laptop), synced, "the folders after all decisions")
    keys = [api.disk(name).entry("encrypted").get("kms_key", name) for name in ("work", "other")]
    check_equal(*keys, "the named key of a withheld edit")


def take_over(archive, directory):
    manifest = unpack(archive, directory)
    drives, laptop = DriveSet(directory, manifest["nodes"]), install(directory / "laptop", directory / "home")

    def start(days):
        drives.set_shift(shift_for(manifest) + days * DAY)
        laptop.environment |= drives.environment
        drives.start()
        return DiskApi(drives.client(manifest["root"]))

    check_still_withheld(laptop, start(0), manifest["withheld"], "at the first start")
    drives.finish_upgrade()
    drives.stop()
    api = start(40)
    check_still_withheld(laptop, api, manifest["withheld"], "after 40 days")
    check_include(laptop, api, manifest["withheld"])
    drives.stop()
    say(f"{archive.parent.name}: {len(manifest['withheld'])} withheld files waited for their user")


def body(directory):
    for number, archive in enumerate(recordings("sync-withheld.tar.xz", sys.argv[1:])):
        take_over(archive, directory / str(number))


if __name__ == "__main__":
    need("setpriv")
    run_test(body)
