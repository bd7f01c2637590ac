// RocksDB's options, with one value for each default that differs between the supported versions, 7.8 and 9.10. Every database
// starts from these, so that all builds behave alike and read each other's files. Thread-safe.
#pragma once

#include <rocksdb/options.h>
#include <rocksdb/table.h>

namespace gabion {

rocksdb::DBOptions default_db_options();
rocksdb::ColumnFamilyOptions default_family_options();
rocksdb::BlockBasedTableOptions default_table_options();

}  // namespace gabion
