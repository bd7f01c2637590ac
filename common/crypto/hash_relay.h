// MD5 takes most of the time of an upload and cannot be split. While a node has few large uploads, each hands its hashing to a
// thread of HashThreads, and its own thread only receives, encrypts and codes. With more of them, all cores are busy anyway, and
// the lanes of md5_lanes.h cost less.
#pragma once

#include <atomic>
#include <memory>

#include "common/bytes.h"
#include "common/crypto/streams.h"
#include "common/task.h"

namespace gabion::gateway::s3 {

// One for a process. Thread-safe. It outlives the relays.
class HashThreads {
 public:
  // `executor` has `count` threads.
  HashThreads(Executor executor, std::size_t count) : executor_(std::move(executor)), count_(count) {}

 private:
  friend class HashRelay;
  const Executor executor_;
  const std::size_t count_;
  std::atomic<std::size_t> relays_{0};
};

// The hashing of one large body. Belongs to one task, and may be destroyed at any time between calls.
class HashRelay {
 public:
  // The bytes that wait to be hashed: enough to keep the thread busy while a block is coded. At most one relay for each thread
  // holds this memory.
  static constexpr std::size_t kRingBytes = 4 * MiB;

  // The streams outlive it. `sha256` may be nullptr.
  HashRelay(HashThreads& threads, Md5Stream& md5, Sha256Stream* sha256);
  ~HashRelay();
  HashRelay(const HashRelay&) = delete;
  HashRelay& operator=(const HashRelay&) = delete;

  // Whether every large body can have a thread now.
  bool has_thread() const { return threads_.relays_.load() <= threads_.count_; }
  // Copies the bytes, to be hashed later. The streams must not be used until settle() has returned.
  task<void> add(ByteView bytes);
  // Returns when the streams have everything that was added.
  task<void> settle();

 private:
  struct Ring;
  void start_hashing();

  HashThreads& threads_;
  Md5Stream& md5_;
  Sha256Stream* const sha256_;
  std::shared_ptr<Ring> ring_;  // from add() until settle(); shared with the thread
};

}  // namespace gabion::gateway::s3
