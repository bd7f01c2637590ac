#include "chunkserver/slice_size.h"

#include "chunkserver/format.h"

namespace gabion::chunkserver {
namespace {

constexpr Duration kSliceTime = std::chrono::microseconds(500);
constexpr int kBareSyncsPerSlice = 3;
constexpr std::size_t kTimesCompared = 16;

}  // namespace

std::size_t SliceSize::next(std::size_t left) const {
  if (slices_ >= kTimesCompared) return std::min(left, kAppendAlignment);
  const std::size_t slices = std::max<std::size_t>(1, (left + bytes_ / 2) / bytes_);
  return std::min<std::size_t>(left, rounded_up(left / slices, kAppendAlignment));
}

void SliceSize::took(std::size_t bytes, Duration time) {
  if (bytes > kAppendAlignment) {
    if (bytes < bytes_ / 2) return;
    shortest_ = std::min<Duration>(shortest_, time * bytes_ / bytes);
    ++slices_;
    return;
  }
  if (bare_.size() == kTimesCompared) bare_.pop_front();
  bare_.push_back(time);
  if (slices_ < kTimesCompared) return;
  const std::chrono::duration<double> goal = std::max(kSliceTime, kBareSyncsPerSlice * std::ranges::min(bare_));
  const double factor = std::clamp(goal / std::max(shortest_, Duration(1)), 0.5, 2.0);
  bytes_ = std::clamp(static_cast<std::size_t>(static_cast<double>(bytes_) * factor), least_, most_);
  shortest_ = Duration::max();
  slices_ = 0;
}

}  // namespace gabion::chunkserver
