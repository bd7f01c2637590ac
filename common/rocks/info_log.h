// Sends RocksDB's own messages to the debug log. By default it writes them to a file LOG beside the database, and Debian's
// build aborts the process at the second message that it cannot write there, such as on a full drive. Thread-safe.
#pragma once

#include <memory>

namespace rocksdb {
class Logger;
}  // namespace rocksdb

namespace gabion {

// For DBOptions::info_log of every database.
std::shared_ptr<rocksdb::Logger> rocks_info_log();

}  // namespace gabion
