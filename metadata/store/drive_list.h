// One value for each metadata drive of a node. One thread may append while others read; values never move.
#pragma once

#include <array>
#include <atomic>
#include <memory>

#include "common/check.h"

namespace gabion::metadata {

// Including those that were replaced since the node started.
inline constexpr std::size_t kMetadataDrivesMax = 64;

template <class T>
class DriveList {
 public:
  std::size_t size() const { return size_; }
  const T& operator[](std::size_t drive) const { return *values_[drive]; }
  void push_back(T value) {
    GABION_CHECK(size_ < kMetadataDrivesMax, "a node has too many metadata drives");
    values_[size_] = std::make_unique<T>(std::move(value));
    ++size_;
  }

 private:
  std::array<std::unique_ptr<T>, kMetadataDrivesMax> values_;
  std::atomic<std::size_t> size_{0};
};

}  // namespace gabion::metadata
