#include "metadata/local/write_samples.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "metadata/state/keys.h"

namespace gabion::metadata {
namespace {

constexpr std::uint64_t kSampleEvery = 7;  // a prime, so that clients that take turns are all seen
constexpr std::size_t kWriteSamplesMax = 128;

using WrittenKey = std::optional<std::pair<BucketId, std::string_view>>;

template <class Keyed>
WrittenKey written_by(const Keyed& command) {
  return std::pair<BucketId, std::string_view>(command.bucket(), command.key());
}

WrittenKey written_key(const Command& command) {
  switch (command.op_case()) {
    case Command::kPutObject: return written_by(command.put_object());
    case Command::kDeleteObject: return written_by(command.delete_object());
    case Command::kPutPart: return written_by(command.put_part());
    case Command::kCompleteUpload: return written_by(command.complete_upload());
    case Command::kChangeVersion: return written_by(command.change_version());
    default: return std::nullopt;
  }
}

}  // namespace

void WriteSamples::note(const Command& command) {
  const WrittenKey key = written_key(command);
  if (!key || writes_.fetch_add(1, std::memory_order_relaxed) % kSampleEvery != 0) return;
  const std::lock_guard lock(mutex_);
  rows_.push_back(keys::rows_from(key->first, key->second));
  if (rows_.size() > kWriteSamplesMax) rows_.pop_front();
}

WriteSamples::Taken WriteSamples::take() {
  Taken out;
  {
    const std::lock_guard lock(mutex_);
    out.writes = writes_.load(std::memory_order_relaxed) - taken_;
    taken_ += out.writes;
    out.rows.assign(std::make_move_iterator(rows_.begin()), std::make_move_iterator(rows_.end()));
    rows_.clear();
  }
  std::ranges::sort(out.rows);
  return out;
}

}  // namespace gabion::metadata
