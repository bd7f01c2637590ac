"""A Delta table, whose writers rely on conditional writes instead of a lock."""

import os
from concurrent.futures import ThreadPoolExecutor

import pyarrow as pa
from deltalake import CommitProperties, DeltaTable, write_deltalake

TABLE = "s3://box/table"
OPTIONS = {"AWS_ENDPOINT_URL": os.environ["ENDPOINT"], "AWS_ALLOW_HTTP": "true", "AWS_REGION": "us-east-1"}


def append(number):
    write_deltalake(TABLE, pa.table({"id": [number]}), mode="append", storage_options=OPTIONS,
                    commit_properties=CommitProperties(max_commit_retries=100))


def ids(version=None):
    return sorted(DeltaTable(TABLE, version=version, storage_options=OPTIONS).to_pyarrow_table()["id"].to_pylist())


append(0)
with ThreadPoolExecutor(6) as pool:
    list(pool.map(append, range(1, 13)))
assert ids() == list(range(13)) and ids(version=0) == [0]
print("passed objects: concurrent commits lose nothing")

table = DeltaTable(TABLE, storage_options=OPTIONS)
table.delete("id > 9")
table.optimize.compact()
table.create_checkpoint()
assert len(table.vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False)) == 13
assert ids() == list(range(10))
print("passed files: delete, compact, checkpoint and vacuum", flush=True)
os._exit(0)  # the libraries' threads can abort the process while the interpreter shuts down
