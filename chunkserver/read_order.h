// ReadOrder lets the large reads of one request reach a drive one after the other. The shards of a download often lie side by
// side, but threads that read them at once reorder and interleave them, and a hard disk seeks for each. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "common/async.h"
#include "common/bytes.h"
#include "common/result.h"

namespace gabion::chunkserver {

class ReadOrder {
 public:
  // Runs `read` when the earlier reads of the request have ended.
  task<Result<Bytes>> run(std::uint64_t request, task<Result<Bytes>> read) {
    const auto done = std::make_shared<Event>();
    const std::shared_ptr<Event> previous = enter(request, done);
    if (previous) co_await previous->wait();
    auto bytes = co_await std::move(read);
    leave(request, done);
    done->set();
    co_return bytes;
  }

 private:
  std::shared_ptr<Event> enter(std::uint64_t request, const std::shared_ptr<Event>& done) {
    const std::lock_guard lock(mutex_);
    return std::exchange(last_[request], done);
  }
  void leave(std::uint64_t request, const std::shared_ptr<Event>& done) {
    const std::lock_guard lock(mutex_);
    if (last_[request] == done) last_.erase(request);
  }

  std::mutex mutex_;
  std::map<std::uint64_t, std::shared_ptr<Event>> last_;  // by request
};

}  // namespace gabion::chunkserver
