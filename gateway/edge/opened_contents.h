// OpenedContents remembers the bodies whose data keys could be opened in one state of the key store, so that a referral need not
// read the manifest of each part again. Its owner replaces it when any key changes. Thread-safe.
#pragma once

#include <cstddef>
#include <mutex>
#include <string>
#include <unordered_set>

namespace gabion::gateway::edge {

class OpenedContents {
 public:
  bool contains(const std::string& content) const {
    const std::lock_guard lock(mutex_);
    return contents_.contains(content);
  }
  void add(const std::string& content) {
    const std::lock_guard lock(mutex_);
    if (contents_.size() == kContentsMax) contents_.clear();
    contents_.insert(content);
  }

 private:
  static constexpr std::size_t kContentsMax = 16384;  // about 2 MiB

  mutable std::mutex mutex_;
  std::unordered_set<std::string> contents_;
};

}  // namespace gabion::gateway::edge
