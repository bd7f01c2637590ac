#include "chunkserver/write_queue.h"

#include <algorithm>
#include <utility>

namespace gabion::chunkserver {
namespace {

bool is_of_a_caller(const Work& work) { return work.kind == Work::Kind::put || work.kind == Work::Kind::remove; }

bool may_pass(const Work& later, const Work& earlier) {
  if (later.kind != Work::Kind::put) return false;
  const ShardKey& key = later.shard.key;
  switch (earlier.kind) {
    case Work::Kind::put: return earlier.shard.key != key;
    case Work::Kind::remove: return std::ranges::find(earlier.keys, key) == earlier.keys.end();
    case Work::Kind::move: return std::ranges::none_of(earlier.records, [&](const auto& moved) { return moved.head.key == key; });
    case Work::Kind::retire: return true;
    default: return false;
  }
}

}  // namespace

void Work::add_record(std::uint32_t length) {
  bytes_max += record_bytes(length);
  heads_max += aligned(head_bytes(length));
}

std::size_t bytes_of(const Works& works) {
  std::size_t bytes = 0;
  for (const auto& work : works) bytes += work->bytes_max;
  return bytes;
}

void WriteQueue::push(std::shared_ptr<Work> work) {
  const auto own = std::find_if(waiting_.rbegin(), waiting_.rend(), [&](const auto& it) { return it->tenant == work->tenant; });
  work->due = (own != waiting_.rend() ? (*own)->due : now_) + work->bytes_max;
  if (work->kind != Work::Kind::put) work->due = std::max(work->due, batch_due_);  // or it would hold up those that pass
  const auto before = std::find_if(waiting_.rbegin(), waiting_.rend(),
                                   [&](const auto& it) { return it->due <= work->due || !may_pass(*work, *it); });
  if (before != waiting_.rend()) work->due = std::max(work->due, (*before)->due);
  waiting_.insert(before.base(), std::move(work));
}

template <class Predicate>
Works WriteQueue::take_while(Most most, Predicate admits) {
  Works works;
  std::size_t bytes = 0;
  while (!waiting_.empty() && works.size() < most.operations && admits(*waiting_.front())) {
    bytes += waiting_.front()->bytes_max;
    if (!works.empty() && bytes > most.bytes) break;
    works.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  return works;
}

Works WriteQueue::take(Most most) {
  Works works = take_while(most, is_of_a_caller);
  if (works.empty()) works = take_while({.operations = 1}, [](const Work&) { return true; });
  batch_due_ = works.back()->due;
  passed_ = 0;
  return works;
}

Works WriteQueue::take_passing(Most most, const Works& batch, std::size_t left) {
  now_ = std::max(now_, batch_due_ - std::min<std::uint64_t>(batch_due_, left));
  if (std::exchange(slice_is_next_, false) || passed_ >= bytes_of(batch)) return {};
  Works works = take_while(most, [&](const Work& next) {
    return next.due < batch_due_ && std::ranges::all_of(batch, [&](const auto& work) { return may_pass(next, *work); });
  });
  passed_ += bytes_of(works);
  slice_is_next_ = !works.empty();
  return works;
}

}  // namespace gabion::chunkserver
