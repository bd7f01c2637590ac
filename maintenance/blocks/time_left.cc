#include "maintenance/blocks/time_left.h"

#include <algorithm>

namespace gabion::gateway::data {
namespace {

// Only the ratio of these matters. It is about the same on hard disks and SSDs.
constexpr double kSecondsPerBlock = 0.00045, kUsualBytesPerSecond = 400e6;
constexpr Duration kSampleAgeMin = std::chrono::seconds(3), kSampleAgeMax = std::chrono::minutes(30);
constexpr int kSamplesPerRun = 8;

double nominal_seconds(WorkAmount amount, std::uint64_t rate_limit) {
  const double rate = rate_limit == 0 ? kUsualBytesPerSecond : std::min(kUsualBytesPerSecond, static_cast<double>(rate_limit));
  return static_cast<double>(amount.blocks) * kSecondsPerBlock + static_cast<double>(amount.bytes) / rate;
}

}  // namespace

std::optional<std::uint64_t> TimeLeft::seconds(TimePoint now, WorkAmount done, WorkAmount total, std::uint64_t rate_limit) {
  const bool continues = rate_limit == rate_limit_ && done.blocks >= last_done_.blocks && done.bytes >= last_done_.bytes;
  const bool has_advanced = continues && done != last_done_;
  rate_limit_ = rate_limit;
  last_done_ = done;
  if (!continues) began_.reset();
  if (!began_) {
    if (has_advanced) began_ = now;
    older_ = newer_ = {now, done};
    return std::nullopt;
  }
  // Samples are taken only at progress, so the estimate of a job that stalls keeps growing.
  if (has_advanced && now - newer_.time >= std::clamp((now - *began_) / kSamplesPerRun, kSampleAgeMin, kSampleAgeMax)) {
    older_ = std::exchange(newer_, {now, done});
  }
  if (done == older_.done || now - older_.time < kSampleAgeMin) return std::nullopt;
  const WorkAmount recent{done.blocks - older_.done.blocks, done.bytes - older_.done.bytes};
  const WorkAmount left{total.blocks - std::min(total.blocks, done.blocks), total.bytes - std::min(total.bytes, done.bytes)};
  if (left == WorkAmount()) return std::nullopt;  // not counted yet, or the job is in a phase that has no count
  const double elapsed = std::chrono::duration<double>(now - older_.time).count();
  return static_cast<std::uint64_t>(elapsed * nominal_seconds(left, rate_limit) / nominal_seconds(recent, rate_limit));
}

}  // namespace gabion::gateway::data
