// Cache keeps the most recently used previews, and the reasons why files have none. It is in memory, so that no drive has a copy
// that secure deletion would miss. Thread-safe.
#pragma once

#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/result.h"

namespace gabion::gateway::previews {

struct Preview {
  Bytes bytes;
  std::string etag;
};

class Cache {
 public:
  // A failure is retried after this time, as a codec may have been installed.
  static constexpr Duration kFailureLifetime = std::chrono::minutes(15);

  explicit Cache(std::size_t capacity) : capacity_(capacity) {}

  std::optional<Result<Preview>> find(const std::string& key, TimePoint now);
  void put(const std::string& key, Result<Preview> result, TimePoint now);
  void clear();

 private:
  struct Entry {
    std::string key;
    Result<Preview> result;
    TimePoint added;
    std::size_t cost;
  };
  using Entries = std::list<Entry>;

  void erase(Entries::iterator entry);

  const std::size_t capacity_;
  std::mutex mutex_;
  Entries entries_;  // the least recently used first
  std::map<std::string, Entries::iterator> by_key_;
  std::size_t used_ = 0;
};

}  // namespace gabion::gateway::previews
