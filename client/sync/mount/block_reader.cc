#include "client/sync/mount/block_reader.h"

#include <algorithm>
#include <bit>
#include <chrono>

namespace gabion::sync::mount {
namespace {

// All in blocks.
constexpr std::uint64_t kRunMin = 1 * MiB / kBlockBytes;
constexpr std::uint64_t kAheadMax = 32 * MiB / kBlockBytes;
constexpr std::uint64_t kAheadInMemory = 4 * MiB / kBlockBytes;
constexpr std::uint64_t kPassingMax = 2 * kAheadInMemory;
constexpr std::uint64_t kDisorder = 4;  // of the kernel's requests in a sequential read

constexpr std::uint64_t kRunsAhead = 4;
constexpr std::chrono::milliseconds kCancelCheckInterval(100);

Error read_cancelled() { return {Errc::cancelled, "The read was interrupted."}; }

}  // namespace

Result<> BlockReader::read(std::uint64_t offset, MutableBytes out, const Waiter* waiter) {
  Lock lock(mutex_);
  std::vector<std::byte> whole;
  while (!out.empty()) {
    const std::uint64_t block = offset / kBlockBytes, skipped = offset % kBlockBytes;
    const std::size_t length = file_.length_of(block), wanted = std::min<std::size_t>(out.size(), length - skipped);
    if (wanted == length) {
      TRY_OK(obtain(lock, block, out.first(length), waiter, false));
    } else {
      whole.resize(length);
      TRY_OK(obtain(lock, block, whole, waiter, false));
      std::ranges::copy(std::span(whole).subspan(skipped, wanted), out.begin());
    }
    offset += wanted;
    out = out.subspan(wanted);
  }
  return {};
}

Result<> BlockReader::complete(const Waiter& waiter, BlockSums& sums) {
  std::vector<std::byte> buffer;
  for (std::uint64_t block = 0; block < file_.count(); ++block) {
    if (waiter.is_cancelled()) return read_cancelled();
    buffer.resize(file_.length_of(block));
    Lock lock(mutex_);
    TRY_OK(obtain(lock, block, buffer, &waiter, true));
    sums.add(block * kBlockBytes, buffer);
  }
  return {};
}

bool BlockReader::retire() {
  const Lock lock(mutex_);
  is_retired_ = true;
  arrival_.notify_all();
  return !has_other_etag_;
}

Result<> BlockReader::obtain(Lock& lock, std::uint64_t block, MutableBytes out, const Waiter* waiter, bool must_store) {
  for (std::shared_ptr<Run> run;;) {
    if (is_retired_) return read_cancelled();
    if (load(block, out, must_store)) break;
    if (waiter == nullptr) return Error(Errc::would_block, {});
    if (run && run->error && run->must_store <= must_store) return *run->error;
    run = run_with(block);
    // A file manager reads the first bytes of every file.
    if (!run) run = start_run(lock, block, block == 0 && !must_store ? 1 : kRunMin, must_store);
    const auto is_over = [&] { return is_retired_ || run->error || block < run->next; };
    while (!arrival_.wait_for(lock, kCancelCheckInterval, is_over)) {
      lock.unlock();
      if (waiter->is_cancelled()) return read_cancelled();
      lock.lock();
    }
  }
  read_ahead(lock, block, must_store);
  return {};
}

bool BlockReader::load(std::uint64_t block, MutableBytes out, bool must_store) {
  const auto passing = std::ranges::find(passing_, block, &decltype(passing_)::value_type::first);
  if (must_store || passing == passing_.end()) return file_.load(block, out);
  std::ranges::copy(passing->second, out.begin());
  return true;
}

bool BlockReader::is_missing(std::uint64_t block, bool must_store) const {
  if (block >= file_.count() || run_with(block) || file_.has(block)) return false;
  return must_store || std::ranges::count(passing_, block, &decltype(passing_)::value_type::first) == 0;
}

std::shared_ptr<BlockReader::Run> BlockReader::run_with(std::uint64_t block) const {
  const auto found = std::ranges::find_if(runs_, [&](const auto& run) { return run->next <= block && block < run->end; });
  return found == runs_.end() ? nullptr : *found;
}

std::shared_ptr<BlockReader::Run> BlockReader::start_run(Lock& lock, std::uint64_t first, std::uint64_t count, bool must_store) {
  auto run = std::make_shared<Run>(Run{first, first + 1, must_store});
  // A run ends at a block that is aligned to its length.
  while (run->end % std::bit_floor(count) != 0 && is_missing(run->end, must_store)) ++run->end;
  runs_.push_back(run);
  lock.unlock();
  supply_.spawn([self = shared_from_this(), run] {
    const Result<> fetched = self->fetch(*run);
    const Lock ending(self->mutex_);
    if (!fetched) run->error = fetched.error();
    std::erase(self->runs_, run);
    self->arrival_.notify_all();
  });
  lock.lock();
  return run;
}

void BlockReader::read_ahead(Lock& lock, std::uint64_t block, bool must_store) {
  if (block + kDisorder < position_ || block > position_ + kDisorder) {
    streak_ = ahead_ = 0;
    position_ = block;
  } else if (block > position_) {
    ++streak_;
    position_ = block;
  }
  const std::uint64_t window = std::min(kRunsAhead * streak_, lacks_room_ && !must_store ? kAheadInMemory : kAheadMax);
  const std::uint64_t count = std::max(window / kRunsAhead, kRunMin);
  ahead_ = std::max(ahead_, block + 1);
  while (ahead_ + count <= block + window && ahead_ < file_.count() && !is_retired_) {
    const std::uint64_t first = ahead_++;
    if (is_missing(first, must_store)) start_run(lock, first, count, must_store);
  }
}

Result<> BlockReader::fetch(Run& run) {
  TRY(const Source source, supply_.source());
  const std::uint64_t first = run.next;
  const auto bytes_left = [&] { return std::min(file_.size(), run.end * kBlockBytes) - run.next * kBlockBytes; };
  std::vector<std::byte> block;
  block.reserve(file_.length_of(first));
  const auto receive = [&](std::string_view etag, ByteView bytes) -> Result<> {
    while (!bytes.empty()) {
      const ByteView part = bytes.first(std::min(bytes.size(), file_.length_of(run.next) - block.size()));
      block.insert(block.end(), part.begin(), part.end());
      bytes = bytes.subspan(part.size());
      if (block.size() < file_.length_of(run.next)) break;
      if ((run.next - first) % kRunMin == 0) {
        TRY(run.has_room, supply_.admit(std::min(bytes_left(), kRunMin * kBlockBytes), run.must_store));
      }
      TRY_OK(deliver(run, etag, block));
      arrival_.notify_all();
      block.clear();
    }
    return {};
  };
  return supply_.fetcher.fetch(source, {first * kBlockBytes, bytes_left(), file_.size()}, receive);
}

Result<> BlockReader::deliver(Run& run, std::string_view etag, ByteView bytes) {
  const Lock lock(mutex_);
  if (is_retired_) return read_cancelled();
  // Without a digest, only the ETag shows that a restored server has given the content id to other bytes.
  if (!etag.empty() && !file_.accept_etag(etag)) {
    has_other_etag_ = true;
    return Error(Errc::not_found, "The server has other bytes than those that were read before.");
  }
  if (run.must_store) {
    TRY_OK(file_.store(run.next, bytes));
  } else if (!run.has_room || !file_.store(run.next, bytes)) {
    if (passing_.size() == kPassingMax) passing_.pop_front();
    passing_.emplace_back(run.next, std::vector(bytes.begin(), bytes.end()));
  }
  lacks_room_ = !run.has_room;
  ++run.next;
  return {};
}

}  // namespace gabion::sync::mount
