#include "common/rpc/frame_writer.h"

#include <algorithm>

namespace gabion::rpc {
namespace {

// Small frames that wait together share one write and one TLS record.
constexpr std::size_t kBatchBytes = 16 * KiB;
// Below this, the second write and the key of the proof cost what encryption would. Such a frame is a batch by itself.
constexpr std::size_t kBypassFrom = 2 * kBatchBytes;
constexpr std::uint16_t kBypassVersion = 4;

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
  std::size_t bytes = 0;
  while (Queue* queue = next_queue()) {
    const std::size_t size = queue->frames.front().size();
    if (!batch.empty() && bytes + size > kBatchBytes) break;
    OutgoingFrame frame = take_from(*queue);
    if (frame.head.kind == FrameKind::call && !still_wanted_(frame.head.id)) {
      queued_bytes_ -= size;
      continue;
    }
    bytes += size;
    batch.push_back(std::move(frame));
  }
  return batch;
}

// Only shards, as they are encrypted already, and only once the cluster has no node that would not understand.
bool FrameWriter::may_bypass(const OutgoingFrame& frame) const {
  const auto method = static_cast<Method>(frame.head.method);
  if (method != Method::shard_put && method != Method::shard_read) return false;
  if (frame.payload.size() != 1 || frame.payload.front().size() < kBypassFrom) return false;
  return oldest_version_ != nullptr && *oldest_version_ >= kBypassVersion && stream_.has_bypass();
}

task<Result<void>> FrameWriter::write(std::vector<OutgoingFrame> batch) {
  std::vector<std::string> heads;
  heads.reserve(batch.size());
  std::vector<ByteView> pieces;
  std::size_t bytes = 0;
  std::size_t posts = 0;
  ByteView bypassing;
  const TimePoint now = clock_.now();
  for (OutgoingFrame& frame : batch) {
    frame.head.deadline_ms = remaining_ms(frame.deadline, now);
    bytes += frame.size();  // as it was queued, without a proof
    if (frame.head.kind == FrameKind::post) posts += frame.size();
    if (may_bypass(frame)) {
      bypassing = frame.payload.front().view();
      make_bypassing(frame.head, frame.meta, bypassing, rng_);
    }
    heads.push_back(encode_frame(frame.head, frame.meta, frame.payload));
    pieces.push_back(as_bytes(heads.back()));
    for (const Bytes& piece : frame.payload) {
      if (!piece.empty() && !frame.head.bypasses) pieces.push_back(piece.view());
    }
  }
  auto written = co_await stream_.write_all(pieces);
  if (written && !bypassing.empty()) {
    const std::span<const ByteView> payload(&bypassing, 1);
    written = co_await stream_.write_bypassing(payload);
    if (written) bytes_bypassing_.add(bypassing.size());
  }
  queued_bytes_ -= bytes;
  queued_posts_ -= posts;
  if (written) bytes_out_.add(bytes);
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
