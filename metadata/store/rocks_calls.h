// Replacements for RocksDB calls that can lose or hide rows in version 7.8, which Debian 12 has. docs/design/integrity.md lists
// the defects. All of them block.
#pragma once

#include <rocksdb/db.h>

#include <string_view>

namespace gabion::metadata {

// Options for every iterator. With the default ones, a scan that cannot read the start of a table file skips the rest of that
// level and reports no error.
rocksdb::ReadOptions scan_options();

// Rewrites the files that overlap the range down to the last level, where deleted rows end. An empty `to` is the end of the
// table. Unlike DB::CompactRange it does not flush: that flush can leave out a column family that is being written to.
rocksdb::Status compact_files(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, std::string_view from, std::string_view to);

// Whether the files hold at most one table file's worth of rows between two keys.
bool are_close(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, std::string_view from, std::string_view to);

}  // namespace gabion::metadata
