// RocksDB keeps an errno only as text, at the end of a status (IOError in env/io_posix.cc). This turns it into data again. Pure.
#pragma once

#include <rocksdb/status.h>

namespace gabion {

// 0: the status has none.
int errno_in(const rocksdb::Status& status);
bool is_failed_read(const rocksdb::Status& status);

}  // namespace gabion
