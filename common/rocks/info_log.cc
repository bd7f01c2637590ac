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

  // RocksDB warns of routine events, such as throttled writes. Its errors also reach the database's owner, which handles them.
  void Logv(rocksdb::InfoLogLevel severity, const char* format, va_list arguments) override {
    if (severity < rocksdb::WARN_LEVEL || severity > rocksdb::FATAL_LEVEL) return;
    const log::Level level = severity == rocksdb::WARN_LEVEL ? log::Level::debug : log::Level::warn;
    if (!log::enabled(level)) return;
    std::array<char, 1024> text{};
    std::vsnprintf(text.data(), text.size(), format, arguments);
    log::write(level, "rocksdb", "RocksDB reports a problem", {log::field("detail", text.data())});
  }
};

}  // namespace

std::shared_ptr<rocksdb::Logger> rocks_info_log() { return std::make_shared<RocksInfoLog>(); }

}  // namespace gabion
