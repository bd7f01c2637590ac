#include "client/sync/app/progress.h"

#include <algorithm>
#include <chrono>
#include <cmath>

namespace gabion::sync::app {
namespace {

std::uint64_t decrease(std::uint64_t from, std::uint64_t to) { return from > to ? from - to : 0; }

}  // namespace

std::uint64_t ProgressMeter::largest_jump() const {
  std::uint64_t largest = 0;
  for (std::size_t i = 0; i < window_.size(); ++i) {
    const Point &from = window_[i], &to = i + 1 < window_.size() ? window_[i + 1] : last_;
    const std::uint64_t traffic = to.sample.sent - from.sample.sent + to.sample.received - from.sample.received;
    largest = std::max(largest, decrease(to.done.bytes - from.done.bytes, traffic));
  }
  return largest;
}

Progress ProgressMeter::measure(const Sample& sample) {
  constexpr std::chrono::seconds kWindow(10);
  constexpr std::chrono::milliseconds kSpacing(500);
  if (sample.remaining.items == 0) {
    *this = {};
    return {};
  }
  last_.done.items += decrease(last_.sample.remaining.items, sample.remaining.items);
  last_.done.bytes += decrease(last_.sample.remaining.bytes, sample.remaining.bytes);
  last_.sample = sample;
  if (window_.empty() || sample.at - window_.back().sample.at >= kSpacing) window_.push_back(last_);
  while (window_.size() > 2 && sample.at - window_.front().sample.at > kWindow) window_.pop_front();

  Progress progress;
  progress.remaining = sample.remaining;
  progress.done_bytes = last_.done.bytes;
  const Point& first = window_.front();
  if (sample.at - first.sample.at < kSpacing) return progress;
  const double seconds = std::chrono::duration<double>(sample.at - first.sample.at).count();
  const auto rate = [&](std::uint64_t before, std::uint64_t after) { return static_cast<double>(after - before) / seconds; };
  progress.upload_rate = static_cast<std::uint64_t>(rate(first.sample.sent, sample.sent));
  progress.download_rate = static_cast<std::uint64_t>(rate(first.sample.received, sample.received));

  // The bytes decide. Moves, deletions and empty files have none, and are estimated by their number.
  const auto estimate = [&](std::uint64_t remaining, double per_second) {
    if (remaining == 0 || per_second == 0) return;
    const auto left = static_cast<std::uint64_t>(std::min(std::ceil(static_cast<double>(remaining) / per_second), 1e9));
    progress.seconds_left = left;
  };
  estimate(sample.remaining.items, rate(first.done.items, last_.done.items));
  estimate(sample.remaining.bytes, rate(first.done.bytes + largest_jump(), last_.done.bytes));
  return progress;
}

}  // namespace gabion::sync::app
