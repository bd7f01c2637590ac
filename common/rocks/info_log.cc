#include "common/rocks/info_log.h"

#include <rocksdb/env.h>

#include <array>
#include <cstdarg>
#include <cstdio>

#include "common/log.h"

namespace gabion {
namespace {

class RocksInfoLog final : public rocksdb::Logger {
 public:
  RocksInfoLog() : Logger(rocksdb::WARN_LEVEL) {}

  void Logv(const char* format, va_list arguments) override { Logv(rocksdb::INFO_LEVEL, format, arguments); }

  // RocksDB also calls routine events errors, such as the missing folder of a new database. Real ones reach the database's owner.
  void Logv(rocksdb::InfoLogLevel severity, const char* format, va_list arguments) override {
    if (severity < rocksdb::WARN_LEVEL || severity > rocksdb::FATAL_LEVEL) return;
    if (!log::enabled(log::Level::debug)) return;
    std::array<char, 1024> text{};
    std::vsnprintf(text.data(), text.size(), format, arguments);
    LOG(debug, "rocksdb", "a message of RocksDB", field("detail", text.data()));
  }
};

}  // namespace

std::shared_ptr<rocksdb::Logger> rocks_info_log() { return std::make_shared<RocksInfoLog>(); }

}  // namespace gabion
