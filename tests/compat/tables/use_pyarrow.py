"""Parquet through pyarrow's S3 file system, which is AWS's SDK for C++."""

import os
import random

import pyarrow as pa
import pyarrow.dataset as ds
import pyarrow.parquet as pq
from pyarrow import fs

s3 = fs.S3FileSystem(endpoint_override=os.environ["ENDPOINT"], region="us-east-1", allow_bucket_creation=True,
                     access_key=os.environ["AWS_ACCESS_KEY_ID"], secret_key=os.environ["AWS_SECRET_ACCESS_KEY"])
s3.create_dir("lake/raw")
rows = range(24_000)
table = pa.table({"id": rows, "city": [("Köln", "New York", "a+b")[n % 3] for n in rows],
                  "blob": [random.randbytes(1000) for _ in rows]})

pq.write_table(table, "lake/raw/all.parquet", filesystem=s3, row_group_size=2000)
assert pq.read_table("lake/raw/all.parquet", filesystem=s3).equals(table)
print("passed multipart: a large Parquet file")
some = pq.read_table("lake/raw/all.parquet", filesystem=s3, columns=["id"], filters=[("id", ">=", 23_998)])
assert some["id"].to_pylist() == [23_998, 23_999]
print("passed objects: ranges of one column")

ds.write_dataset(table.drop_columns("blob"), "lake/cities", filesystem=s3, format="parquet", partitioning=["city"],
                 partitioning_flavor="hive")
assert ds.dataset("lake/cities", filesystem=s3, partitioning="hive").count_rows(filter=ds.field("city") == "New York") == 8000
print("passed listings: a partitioned data set")

s3.move("lake/raw/all.parquet", "lake/moved.parquet")
s3.delete_dir("lake/cities")
left = s3.get_file_info(fs.FileSelector("lake", recursive=True))
assert sorted(info.path for info in left) == ["lake/moved.parquet", "lake/raw"]
print("passed files: move, and deletion of a directory")
