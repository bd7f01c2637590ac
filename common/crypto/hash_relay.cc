#include "common/crypto/hash_relay.h"

#include <algorithm>
#include <cstring>
#include <mutex>

#include "common/async.h"
#include "common/crypto/md5_lanes.h"

namespace gabion::gateway::s3 {

struct HashRelay::Ring {
  static constexpr std::size_t kStepBytes = 256 * KiB;  // hashed at a time; less is not worth waking a thread

  // On a thread of HashThreads.
  void hash_all() {
    std::unique_lock lock(mutex);
    while (hashed != added) {
      const std::size_t at = hashed % kRingBytes;
      const std::size_t bytes = std::min({added - hashed, kRingBytes - at, kStepBytes});
      lock.unlock();
      Md5Lanes::update_alone(md5, with_sha256 ? &sha256 : nullptr, memory.span().subspan(at, bytes));
      lock.lock();
      hashed += bytes;
      if (added - hashed <= wake_at) progress.set();
    }
    hashing = false;
  }

  std::size_t waiting() {
    const std::lock_guard lock(mutex);
    return added - hashed;
  }

  // The thread must be hashing.
  task<void> wait_until_at_most(std::size_t bytes) {
    {
      const std::lock_guard lock(mutex);
      wake_at = bytes;
    }
    while (waiting() > bytes) co_await progress.wait();
  }

  const Buffer memory{kRingBytes};
  // Copies, as the body may be abandoned while the thread works.
  Md5Stream md5;
  Sha256Stream sha256;
  bool with_sha256 = false;
  Event progress;
  std::mutex mutex;  // guards the rest; only the body's task changes `added`
  std::size_t added = 0;
  std::size_t hashed = 0;
  std::size_t wake_at = 0;
  bool hashing = false;
};

HashRelay::HashRelay(HashThreads& threads, Md5Stream& md5, Sha256Stream* sha256) : threads_(threads), md5_(md5), sha256_(sha256) {
  ++threads_.relays_;
}

HashRelay::~HashRelay() { --threads_.relays_; }

void HashRelay::start_hashing() {
  {
    const std::lock_guard lock(ring_->mutex);
    if (ring_->hashed == ring_->added || std::exchange(ring_->hashing, true)) return;
  }
  asio::post(threads_.executor_, [ring = ring_] { ring->hash_all(); });
}

task<void> HashRelay::add(ByteView bytes) {
  if (!ring_) {
    ring_ = std::make_shared<Ring>();
    ring_->md5 = md5_;
    ring_->with_sha256 = sha256_ != nullptr;
    if (sha256_ != nullptr) ring_->sha256 = *sha256_;
  }
  while (!bytes.empty()) {
    const std::size_t at = ring_->added % kRingBytes;
    const std::size_t n = std::min({bytes.size(), kRingBytes - at, Ring::kStepBytes});
    // Waiting for several steps saves wake-ups.
    if (ring_->waiting() + n > kRingBytes) co_await ring_->wait_until_at_most(kRingBytes - 4 * Ring::kStepBytes);
    std::memcpy(ring_->memory.data() + at, bytes.data(), n);
    bytes = bytes.subspan(n);
    {
      const std::lock_guard lock(ring_->mutex);
      ring_->added += n;
    }
    if (ring_->waiting() >= Ring::kStepBytes) start_hashing();
  }
}

task<void> HashRelay::settle() {
  if (!ring_) co_return;
  start_hashing();
  co_await ring_->wait_until_at_most(0);
  md5_ = ring_->md5;
  if (sha256_ != nullptr) *sha256_ = ring_->sha256;
  ring_.reset();
}

}  // namespace gabion::gateway::s3
