#include "common/rpc/frame_writer.h"

#include <algorithm>

namespace gabion::rpc {
namespace {

// Small frames that wait together share one write and one TLS record.
constexpr std::size_t kBatchBytes = 16 * KiB;
// Shards that bypass TLS join them, up to this size of the whole write.
constexpr std::size_t kBypassingBatchBytes = 512 * KiB;
// Below this, the key of the proof costs what encryption would.
constexpr std::size_t kBypassFrom = 8 * KiB;

enum Class : std::size_t { urgent, interactive, background };

Class class_of(const OutgoingFrame& frame) {
  switch (frame.head.kind) {
    case FrameKind::ping:
    case FrameKind::goodbye:
    case FrameKind::post: return urgent;
    default: break;
  }
  if (frame.head.priority == Priority::background) return background;
  return frame.size() <= kBatchBytes ? urgent : interactive;
}

}  // namespace

void FrameWriter::push(OutgoingFrame frame) {
  if (stopped_) return;
  queued_bytes_ += frame.size();
  if (frame.head.kind == FrameKind::post) queued_posts_ += frame.size();
  queues_[class_of(frame)].frames.push_back(std::move(frame));
  wake_.set();
}

void FrameWriter::ping() {
  if (queued_bytes_ == 0) push({});
}

void FrameWriter::finish() {
  finishing_ = true;
  wake_.set();
}

void FrameWriter::stop() {
  stopped_ = true;
  wake_.set();
}

// The first that has frames and has not had its row, unless no other one waits. nullptr: there is nothing.
FrameWriter::Queue* FrameWriter::next_queue() {
  Queue* first = nullptr;
  for (Queue& queue : queues_) {
    if (queue.frames.empty()) continue;
    if (queue.in_a_row < queue.most_in_a_row) return &queue;
    if (first == nullptr) first = &queue;
  }
  return first;
}

OutgoingFrame FrameWriter::take_from(Queue& queue) {
  for (Queue* earlier = queues_.data(); earlier != &queue; ++earlier) earlier->in_a_row = 0;
  ++queue.in_a_row;
  OutgoingFrame frame = std::move(queue.frames.front());
  queue.frames.pop_front();
  return frame;
}

// One frame of any size, or several that are small together. Calls that nobody waits for any more are left out.
std::vector<OutgoingFrame> FrameWriter::take_batch() {
  std::vector<OutgoingFrame> batch;
  std::size_t bytes = 0, inside_tls = 0;
  while (Queue* queue = next_queue()) {
    OutgoingFrame& next = queue->frames.front();
    next.head.bypasses = may_bypass(next);
    const std::size_t size = next.size(), encrypted = next.head.bypasses ? size - next.payload.front().size() : size;
    if (!batch.empty() && (inside_tls + encrypted > kBatchBytes || bytes + size > kBypassingBatchBytes)) break;
    OutgoingFrame frame = take_from(*queue);
    if (frame.head.kind == FrameKind::call && !still_wanted_(frame.head.id)) {
      queued_bytes_ -= size;
      continue;
    }
    bytes += size;
    inside_tls += encrypted;
    batch.push_back(std::move(frame));
  }
  return batch;
}

// Only shards, as they are encrypted already.
bool FrameWriter::may_bypass(const OutgoingFrame& frame) const {
  const auto method = static_cast<Method>(frame.head.method);
  if (method != Method::shard_put && method != Method::shard_read) return false;
  if (frame.payload.size() != 1 || frame.payload.front().size() < kBypassFrom) return false;
  return stream_.has_bypass();
}

task<Result<void>> FrameWriter::write(std::vector<OutgoingFrame> batch) {
  std::vector<std::string> inside_tls(1);
  std::vector<ByteView> bypassing, pieces;
  std::size_t bytes = 0, posts = 0, bypassing_bytes = 0;
  const TimePoint now = clock_.now();
  // Such a frame is alone in its batch.
  const bool is_too_large_to_copy = !batch.front().head.bypasses && batch.front().size() > kBatchBytes;
  for (OutgoingFrame& frame : batch) {
    frame.head.deadline_ms = remaining_ms(frame.deadline, now);
    bytes += frame.size();  // as it was queued, without a proof
    if (frame.head.kind == FrameKind::post) posts += frame.size();
    if (frame.head.bypasses) make_bypassing(frame.head, frame.meta, frame.payload.front().view(), rng_);
    inside_tls.back() += encode_frame(frame.head, frame.meta, frame.payload);
    if (frame.head.bypasses) {
      bypassing_bytes += bypassing.emplace_back(frame.payload.front().view()).size();
      inside_tls.emplace_back();
    } else if (!is_too_large_to_copy) {
      for (const Bytes& piece : frame.payload) inside_tls.back() += piece.text();
    }
  }
  for (std::size_t i = 0; i < inside_tls.size() && !inside_tls[i].empty(); ++i) {
    pieces.push_back(as_bytes(inside_tls[i]));
    if (i < bypassing.size()) pieces.push_back(bypassing[i]);
  }
  if (is_too_large_to_copy) {
    for (const Bytes& piece : batch.front().payload) pieces.push_back(piece.view());
  }
  auto writing = bypassing.empty() ? stream_.write_all(pieces) : stream_.write_bypassing(pieces);
  const auto written = co_await std::move(writing);
  queued_bytes_ -= bytes;
  queued_posts_ -= posts;
  if (written) bytes_out_.add(bytes);
  if (written) bytes_bypassing_.add(bypassing_bytes);
  co_return written;
}

task<Result<void>> FrameWriter::run() {
  while (!stopped_) {
    std::vector<OutgoingFrame> batch = take_batch();
    if (!batch.empty()) {
      CO_CHECK(co_await write(std::move(batch)));
    } else if (finishing_) {
      break;
    } else {
      co_await wake_.wait();
    }
  }
  co_return Result<void>();
}

}  // namespace gabion::rpc
