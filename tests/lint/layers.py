"""Dependencies point down: each folder may include only what is listed for it, and libraries that are expensive or that only
one part may know are included from that part alone. A folder that is not listed is an error. Fails with every offending line."""
import pathlib
import re
import sys

BASE = ["common", "common/crypto", "common/disk"]
NET = BASE + ["common/net", "common/pki"]
CURL = NET + ["common/curl"]
RPC = NET + ["common/rpc"]
METADATA = ["metadata/compressed.h", "metadata/level.h", "metadata/lineage.h", "metadata/metadata.h", "metadata/same_bytes.h",
            "metadata/records.pb.h", "metadata/tree.pb.h", "metadata/version_log.pb.h", "metadata/tiering.pb.h",
            "metadata/block_index.pb.h", "metadata/every_group.h", "metadata/sharing.pb.h", "metadata/tiers.h",
            "metadata/record_follower.h", "metadata/rollback.h"]
DATA_PATH = BASE + METADATA + ["ring/ring.h", "ring/tolerance.h", "ring/full_domains.h", "erasure", "chunkserver/shard_store.h",
                               "chunkserver/ring_epochs.h", "metadata/loans.h", "metadata/wrapped_keys.h", "gateway/data",
                               "gateway/data/keys"]
S3_FOLDERS = ["gateway/s3", "gateway/s3/bucket", "gateway/s3/multipart", "gateway/s3/object", "gateway/s3/web"]
OBJECTS_FOLDERS = ["gateway/objects", "gateway/objects/disks", "gateway/objects/rules", "gateway/objects/serving"]
OBJECTS = BASE + METADATA + OBJECTS_FOLDERS + ["gateway/aws", "gateway/usage/meter.h", "gateway/http/exchange.h", "gateway/iam",
                                               "gateway/http/relayed_exchange.h", "gateway/limits", "gateway/policy",
                                               "gateway/http/ranges.h", "gateway/http/claimed_client.h",
                                               "gateway/http/methods.h", "gateway/http/response_memory.h",
                                               "gateway/data/data_store.h", "gateway/audit/trail.h",
                                              "gateway/upkeep/lifecycle.pb.h"]
# A dialect parses, calls the object layer and renders. It never reaches the data store, the metadata or the layer's rules.
# No dialect includes another: what they share belongs in one of these folders.
DIALECT = BASE + ["metadata/records.pb.h", "gateway/objects", "gateway/http", "gateway/aws", "gateway/iam", "gateway/policy",
                  "gateway/edge"]
S3 = DIALECT + S3_FOLDERS + ["gateway/upkeep/due.h", "gateway/upkeep/events.h", "gateway/upkeep/lifecycle.pb.h",
                             "gateway/upkeep/notifications.pb.h", "gateway/upkeep/replication.pb.h"]
SWIFT_FRONT = ["gateway/swift/auth", "gateway/swift/bulk", "gateway/swift/web"]
SWIFT_CORE = ["gateway/swift", "gateway/swift/account", "gateway/swift/container", "gateway/swift/object"]
UPKEEP_FOLDERS = [f"maintenance/{part}" for part in ("blocks", "garbage", "health", "keys", "rebalance", "repair", "scrub")]
ADMIN_FOLDERS = [f"server/admin/{part}"
                 for part in ("accounts", "backup", "buckets", "cluster", "disks", "front", "health", "keys", "tiers", "traffic")]
SERVER_FOLDERS = ["server", "server/admin", "server/cluster", "server/config", "server/keys", "server/tls", "server/tls/acme",
                  "server/edges", "server/minio", "server/notices", "server/front", "server/jobs", "server/process",
                  "server/local", "server/rotation", "server/startup", "server/storage", *ADMIN_FOLDERS]

# Each stage of the sync engine may include those before it.
SYNC_STAGES = [f"client/sync/engine/{stage}" for stage in ("tree", "git", "rules", "guard", "observe", "plan")]

# folder -> the folders (without their subfolders) and single headers that it may include, besides its own files
LAYERS = {
    **{folder: BASE for folder in BASE + ["common/third", "common/pki", "common/rocks", "ring", "erasure", "gateway/policy"]},
    "common/zstd": BASE,
    "common/net": NET,
    "common/curl": NET,
    "common/rpc": NET,
    "client/s3": CURL,
    "common/windows": BASE,
    "client/sync": BASE,
    **{stage: BASE + ["client/sync", *SYNC_STAGES[:index]] for index, stage in enumerate(SYNC_STAGES)},
    "client/sync/engine/execute": BASE + SYNC_STAGES + ["client/sync", "client/sync/engine/ports.h", "client/sync/engine/status.h"],
    "client/sync/engine": BASE + SYNC_STAGES + ["client/sync", "client/sync/engine/execute"],
    "client/sync/state": BASE + ["client/sync"],
    "client/sync/platform": BASE + ["client/sync"],
    "client/sync/platform/linux": BASE + ["client/sync", "client/sync/platform"],
    "client/sync/platform/windows": BASE + ["client/sync", "client/sync/platform"],
    "client/sync/selftest": BASE + ["client/sync", "client/sync/platform", "client/sync/platform/windows"],
    "client/sync/remote": BASE + ["client/sync", "client/sync/remote/windows", "client/s3/signer.h"],
    "client/sync/remote/windows": [],
    "client/sync/mount": BASE + ["client/sync", "client/sync/engine/status.h"]
                         + [f"client/sync/{part}" for part in ("state", "platform", "platform/linux", "remote")],
    "client/sync/app": BASE + ["client/sync", "client/sync/mount/on_demand.h", "client/sync/mount/conversion.h"]
                       + [f"client/sync/{part}" for part in ("engine", "state", "platform", "remote")],
    "client/sync/app/commands": BASE + ["client/sync", "client/sync/mount/conversion.h", "client/sync/state/database.h"]
                                + [f"client/sync/{part}" for part in ("app", "platform", "remote", "selftest")],
    "client/sync/tray": BASE,
    "client/sync/tray/windows": BASE + [f"client/sync/{part}" for part in ("tray", "platform", "platform/windows")],
    "chunkserver": RPC + ["common/rocks"],
    "metadata": BASE,
    "metadata/state": BASE + ["metadata", "ring/ring.h"],
    "metadata/log": BASE + ["metadata"],
    "metadata/raft": BASE + ["metadata", "metadata/log", "metadata/state/state_storage.h"],
    "metadata/store": RPC + ["common/rocks", "metadata", "metadata/log", "metadata/raft", "metadata/state",
                             "metadata/remote/rpc.pb.h"],
    "metadata/local": BASE + ["metadata", "metadata/raft", "metadata/state", "metadata/store"],
    "metadata/cluster": RPC + ["ring/ring.h", "ring/goals.h", "ring/tolerance.h", "erasure/codec.h",
                               "metadata", "metadata/raft/raft.h", "metadata/state/replay_levels.h"],
    "metadata/remote": RPC + ["metadata", "metadata/cluster", "metadata/raft/raft.h"],
    "gateway/http": NET,
    "gateway/audit": CURL,
    "gateway/data": DATA_PATH + ["common/zstd"],
    "gateway/data/keys": BASE + METADATA + ["metadata/wrapped_keys.h"],
    "gateway/iam": BASE + METADATA + ["gateway/policy"],
    "gateway/limits": BASE + METADATA + ["gateway/iam"],
    "gateway/aws": BASE + ["gateway/http/exchange.h", "gateway/iam/credentials.h", "gateway/iam/identity.h",
                           "gateway/http/parsed_body.h", "metadata/records.pb.h"],
    "gateway/ldap": BASE + ["gateway/http/address.h", "gateway/iam", "gateway/policy/policy.h"],
    "gateway/iam_api": CURL + ["gateway/http", "gateway/iam", "gateway/policy", "gateway/aws", "metadata/records.pb.h",
                              "gateway/audit/trail.h", "gateway/ldap/service.h"],
    "gateway/console": BASE + ["gateway/audit/trail.h", "gateway/http", "gateway/iam", "gateway/iam_api",
                               "gateway/aws", "gateway/links/names.h", "gateway/links/tokens.h"],
    "gateway/billing": BASE,
    "gateway/brokers": BASE + ["gateway/http/address.h"],
    "gateway/upkeep": BASE + METADATA + ["gateway/brokers/message.h", "gateway/objects/encryption.pb.h", "gateway/usage/meter.h",
                                         "gateway/objects/disk_restore.pb.h",
                                         "gateway/data/data_store.h"],
    "gateway/usage": BASE + METADATA + ["gateway/data/data_store.h", "gateway/iam/identity.h"],
    **{folder: OBJECTS for folder in OBJECTS_FOLDERS},
    **{folder: S3 for folder in S3_FOLDERS},
    "gateway/reports": BASE + METADATA + S3_FOLDERS + ["gateway/aws", "gateway/objects", "gateway/upkeep/claims.h",
                                                       "gateway/upkeep/notifications.pb.h", "gateway/usage/books.h"],
    **{folder: DATA_PATH + UPKEEP_FOLDERS + ["metadata/cluster", "gateway/iam/accounts.h", "gateway/aws/checksum.h", "chunkserver/drive_check.h",
                                             "gateway/objects/encryption.pb.h", "gateway/upkeep/version_feed.h"]
       for folder in UPKEEP_FOLDERS},
    **{folder: BASE + SWIFT_FRONT + ["gateway/http", "gateway/iam", "gateway/audit/trail.h", "common/net/dns.h",
                                    "common/curl/transport.h"]
       for folder in SWIFT_FRONT},
    **{folder: DIALECT + SWIFT_CORE + SWIFT_FRONT for folder in SWIFT_CORE},
    "maintenance/jobs": BASE + METADATA + ["gateway/upkeep/claims.h"],
    "maintenance/backup": DATA_PATH + ["gateway/objects/encryption.pb.h", "gateway/upkeep", "maintenance/backup/repository",
                                       "gateway/usage/stock.h", "maintenance/health/health_records.h", "maintenance/jobs",
                                       "maintenance/remotes", "gateway/links/change_record.h"],
    "maintenance/backup/restore": DATA_PATH + ["maintenance/import/import.pb.h",
                                               "gateway/iam", "gateway/links", "gateway/objects", "gateway/upkeep/claims.h",
                                               "gateway/favorites", "gateway/upkeep/notifications.pb.h",
                                               "gateway/policy/policy.h",
                                               "gateway/usage", "maintenance/backup", "maintenance/backup/repository",
                                               "maintenance/health/health_records.h", "maintenance/loader", "maintenance/remotes",
                                               "maintenance/jobs", "metadata/cluster"],
    "maintenance/backup/repository": BASE + ["client/s3", "common/zstd", "metadata/records.pb.h"],
    "tools/backup": BASE + ["maintenance/backup/repository", "tools/admin/terminal.h", "tools/admin/when.h"],
    "maintenance/tiering": DATA_PATH + ["client/s3", "gateway/usage/stock.h", "maintenance/remotes", "metadata/cluster",
                                        *UPKEEP_FOLDERS],
    "maintenance/remotes": BASE + METADATA + ["client/s3", "maintenance/health/health_records.h"],
    "maintenance/replication": BASE + METADATA + ["client/s3/client.h", "maintenance/remotes", "maintenance/health/health_records.h",
                                                  "gateway/upkeep", "gateway/objects", "gateway/data/data_store.h",
                                                  "gateway/usage/meter.h",
                                                  "gateway/aws/checksum.h", "gateway/iam/identity.h", "maintenance/jobs"],
    "maintenance/loader": BASE + METADATA + ["gateway/data/data_store.h", "gateway/iam/credentials.h", "gateway/aws/checksum.h",
                                             "gateway/objects/rules", "maintenance/scrub/object_digests.h"],
    "maintenance/import": S3 + METADATA + ["gateway/upkeep/restore_state.h",
                                           "client/s3/client.h", "gateway/objects/rules/key_choice.h", "maintenance/jobs",
                                           "maintenance/health/health_records.h", "maintenance/loader/loader.h", "maintenance/remotes"],
    "maintenance/import/minio": BASE + ["gateway/policy/minio_meaning.h"],
    "gateway/edge": DIALECT,
    "gateway/files": DIALECT + ["metadata/erased_deletion.h"],
    "gateway/moves": DIALECT + ["metadata/move_deletion.h", "gateway/files", "gateway/usage/books.h"],
    "gateway/favorites": ["common", "gateway/iam", "gateway/objects", "gateway/usage/books.h", "metadata/metadata.h"],
    "gateway/disk": DIALECT + ["gateway/favorites", "gateway/moves", "metadata/erased_deletion.h", "metadata/state/name_matcher.h",
                               "gateway/files", "gateway/iam_api", "gateway/links", "gateway/usage/books.h"],
    "gateway/previews": DIALECT,
    "gateway/links": DIALECT + ["gateway/previews", "gateway/files", "gateway/usage/books.h", "metadata/metadata.h",
                                "metadata/record_follower.h"],
    "gateway/webdav": DIALECT + ["gateway/files", "gateway/moves"],
    "gateway/nextcloud": DIALECT + ["gateway/favorites", "gateway/files", "gateway/iam_api", "gateway/links", "gateway/previews",
                                    "gateway/webdav"],
    "tools": BASE + ["gateway/console/bundle.h", "server/node.h", "server/startup/minio_command.h",
                     "server/cluster/metadata_recovery.h", "server/cluster/node_marker.h", "server/config", "tools/admin",
                     "server/admin/health/checklist.h", "server/keys", "server/startup/guarded_key.h", "tools/backup", "tools/bench"],
    "tools/admin": CURL + ["maintenance/backup/repository/target.h", "maintenance/import/minio", "client/s3", "gateway/audit", "gateway/aws/xml.h", "gateway/billing",
                           "server/admin/described.h", "server/edges/edge_documents.h", "server/notices/alarm_documents.h",
                           "server/config/local_server.h", "server/keys/kept_text.h", "server/keys/master_key.h",
                           "server/keys/opened_drives.h",
                           *(f"server/admin/{name}_documents.h" for name in (
                               "accounts/account", "accounts/admin_key", "accounts/people", "accounts/usage",
                               "backup/backup", "backup/import", "backup/place", "backup/replication", "backup/restore",
                               "cluster/audit", "health/health",
                               "cluster/cluster", "cluster/group", "buckets/inspection", "disks/disk",
                               "disks/handover", "keys/key", "tiers/tier"))],
    "tools/portable": ["common/system_cas.h"],
    "tools/references": ["gateway/iam_api/actions.h", "gateway/s3/routes.h"],
    "tools/bench": NET + ["client/s3"],
}
BELOW_SERVER = [folder for folder in LAYERS if not folder.startswith(("tools", "client"))]
LAYERS.update({folder: BELOW_SERVER + SERVER_FOLDERS for folder in SERVER_FOLDERS})

# include prefix -> path prefixes that may use it
LIBRARIES = {
    "boost/beast": ["client/sync/engine/git/git_objects.cc", "common/third", "gateway/http/parser"],
    "boost/asio/ssl": ["common/third", "common/net"],
    "boost/asio/ip": ["common/net", "server", "tools"],
    "rocksdb/": ["chunkserver", "common/rocks", "metadata/store", "server"],
    "pugixml": ["client/s3/answers.cc", "client/sync/remote", "gateway/aws", "gateway/s3", "gateway/webdav/xml.cc"],
    "CLI/": ["server/config", "tools", "client/sync/app"],
    "toml++": ["client/sync/app", "gateway/billing", "server/config", "tools"],
    "utf8proc": ["metadata/state/name_matcher.cc", "metadata/cluster/layout.cc"],
    "sqlite3.h": ["client/sync/state"],
    "curl/": ["client/sync/remote", "common/curl/library.h"],
    "fuse3/": ["client/sync/mount/fuse_library.h"],
    "ldap.h": ["gateway/ldap/library.h"],
    "gtk/": ["client/sync/tray"],
    "xxhash.h": ["gateway/aws/checksum.cc"],
    "argon2.h": ["server/minio/envelope.cc"],
    "seccomp.h": ["gateway/previews/call_filter.cc"],
    "zstd.h": ["common/zstd"],
    "isa-l": ["common", "erasure"],
    "intel-ipsec-mb.h": ["common/crypto/gcm_ipsec_mb.cc"],
    "raft.h": ["metadata/raft/library_impl.h"],
    "metadata/raft/library_impl.h": ["metadata/raft/library"],
}

ONE_WAY = ("server/", "maintenance/")  # no two of their folders include each other
NOT_PRODUCT = ("build", "tests")
INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^>"]+)[>"]')


def folder_of(path):
    return path.rpartition("/")[0]


def check(path, bracket, target):
    for library, users in LIBRARIES.items():
        if target.startswith(library) and not any(path.startswith(user) for user in users):
            return f"only {', '.join(users)} may include <{target}>"
    folder = folder_of(path)
    if (bracket == "<" and folder_of(target) not in LAYERS) or folder_of(target) == folder or {target, folder_of(target)} & set(LAYERS[folder]):
        return None
    return f"{folder}/ may not include {target}"


def main(root):
    bad = []
    includes = {}  # (folder, the folder that it includes) -> one line that does so
    tops = [top for top in sorted(root.iterdir()) if top.is_dir() and top.name[0] != "." and top.name not in NOT_PRODUCT]
    for file in (file for top in tops for file in sorted(top.rglob("*")) if file.suffix in (".h", ".cc")):
        path = file.relative_to(root).as_posix()
        if folder_of(path) not in LAYERS:
            bad.append(f"{path}: its folder is not in the list of layers")
            continue
        for number, line in enumerate(file.read_text().splitlines(), 1):
            match = INCLUDE.match(line)
            problem = match and check(path, *match.groups())
            if problem:
                bad.append(f"{path}:{number}: {problem}")
            if match and path.startswith(ONE_WAY) and folder_of(match[2]) != folder_of(path):
                includes.setdefault((folder_of(path), folder_of(match[2])), f"{path}:{number}")
    bad += [f"{line}: {other}/ includes {folder}/ too" for (folder, other), line in includes.items() if (other, folder) in includes]
    print("\n".join(bad) if bad else "the layers hold")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
