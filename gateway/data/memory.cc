#include "gateway/data/memory.h"

#include <fmt/format.h>
#include <sys/mman.h>

#include <deque>
#include <new>

#include "common/check.h"
#include "common/fair_line.h"
#include "common/text.h"
#include "gateway/data/layout.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kRoundedFrom = 64 * KiB;
// Block buffers are mapped: huge pages make direct I/O cheaper, and the allocator would keep freed ones for each of its arenas.
constexpr std::size_t kMappedFrom = kBlockBytes;
// The buffers that one upload to slow drives returns at once. Mapping them again would take a quarter of its processor time.
constexpr std::size_t kPooledForUpload = 80 * MiB;
// Buffers from this size on, such as those of downloads, displace pooled ones. Smaller ones are not worth the lock.
constexpr std::size_t kShrinksPoolFrom = 512 * KiB;

std::byte* allocate_aligned(std::size_t bytes) {
  if (bytes < kMappedFrom) return static_cast<std::byte*>(::operator new(bytes, std::align_val_t{64}));
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::bad_alloc();
  ::madvise(memory, bytes, MADV_HUGEPAGE);  // a kernel without them refuses the hint
  return static_cast<std::byte*>(memory);
}

void free_aligned(std::byte* memory, std::size_t bytes) {
  if (bytes < kMappedFrom) ::operator delete(memory, std::align_val_t{64});
  else ::munmap(memory, bytes);
}

void free_all(const std::vector<MutableBytes>& buffers) {
  for (const MutableBytes buffer : buffers) free_aligned(buffer.data(), buffer.size());
}

}  // namespace

struct MemoryBudget::Waiter {
  std::uint32_t tenant = 0;
  std::size_t bytes = 0;
  bool granted = false;
  Event event;
};

struct MemoryBudget::State {
  explicit State(std::size_t total) : capacity(total) {}
  ~State() {
    for (const MutableBytes buffer : pool) free_aligned(buffer.data(), buffer.size());
  }

  void release(std::uint32_t tenant, std::size_t bytes) {
    std::vector<std::shared_ptr<Waiter>> woken;
    {
      const std::lock_guard lock(mutex);
      used -= bytes;
      line.give_back(tenant, bytes);
      woken = grant();
    }
    for (const auto& waiter : woken) waiter->event.set();
  }
  // The lock is held in the following.
  bool may_take(std::uint32_t tenant, std::size_t bytes) const {
    if (used + bytes > capacity) return false;
    const std::size_t held = line.held(tenant);
    return tenant == 0 || held == 0 || held + bytes <= kTimesFree * (capacity - used - bytes);
  }
  // Serves the first of the line as far as the free bytes go: nobody overtakes, so nobody starves.
  std::vector<std::shared_ptr<Waiter>> grant() {
    std::vector<std::shared_ptr<Waiter>> woken;
    while (!line.empty() && may_take(line.first().tenant, line.first().bytes)) {
      woken.push_back(line.pop());
      woken.back()->granted = true;
      take(woken.back()->tenant, woken.back()->bytes);
    }
    return woken;
  }
  void take(std::uint32_t tenant, std::size_t bytes) {
    used += bytes;
    used_max = std::max(used_max, used);
    line.take(tenant, bytes);
  }
  // The pool may be as large as the mapped buffers in use, or as what other requests leave of one upload's, within the budget.
  // Returns what the caller must free.
  std::vector<MutableBytes> shrink_pool() {
    const std::size_t for_upload = std::min(kPooledForUpload, capacity / 3);
    const std::size_t useful = std::max(mapped, for_upload - std::min(for_upload, used - mapped));
    std::vector<MutableBytes> evicted;
    for (; pooled > std::max(kPooledMax, std::min(useful, capacity - std::min(used, capacity))); pool.pop_front()) {
      pooled -= evicted.emplace_back(pool.front()).size();
    }
    return evicted;
  }
  std::byte* take_pooled(std::size_t size) {
    const auto it = std::ranges::find_if(pool, [size](MutableBytes buffer) { return buffer.size() == size; });
    if (it == pool.end()) return nullptr;
    std::byte* memory = it->data();
    pool.erase(it);
    pooled -= size;
    return memory;
  }

  // These take the lock themselves.
  std::byte* take_memory(std::size_t size) {
    if (size < kShrinksPoolFrom) return allocate_aligned(size);
    std::unique_lock lock(mutex);
    if (size < kMappedFrom) {
      const auto evicted = shrink_pool();
      lock.unlock();
      free_all(evicted);
      return allocate_aligned(size);
    }
    std::byte* memory = take_pooled(size);
    if (memory == nullptr) {
      lock.unlock();
      memory = allocate_aligned(size);
      lock.lock();
    }
    mapped += size;
    return memory;
  }
  void return_memory(std::byte* memory, std::size_t size) {
    if (size < kMappedFrom) return free_aligned(memory, size);
    std::unique_lock lock(mutex);
    pool.emplace_back(memory, size);
    pooled += size;
    const auto evicted = shrink_pool();
    mapped -= size;  // only after that, as its lease still counts as used
    lock.unlock();
    free_all(evicted);
  }

  const std::size_t capacity;
  std::mutex mutex;
  std::size_t used = 0;
  std::size_t responses = 0;  // a part of `used`
  std::size_t used_max = 0;
  std::uint64_t refused = 0;
  FairLine<Waiter> line;
  std::deque<MutableBytes> pool;  // mapped buffers, in the order of their return
  std::size_t pooled = 0;
  std::size_t mapped = 0;  // in use, and so a part of `used`
};

// Takes a waiter out of the queue however its task ends.
struct MemoryBudget::WaitGuard {
  WaitGuard(std::shared_ptr<State> s, std::shared_ptr<Waiter> w) : state(std::move(s)), waiter(std::move(w)) {}
  WaitGuard(const WaitGuard&) = delete;
  WaitGuard& operator=(const WaitGuard&) = delete;
  ~WaitGuard() {
    if (!waiter) return;
    bool granted = false;
    {
      const std::lock_guard lock(state->mutex);
      granted = waiter->granted;
      if (!granted) state->line.leave(waiter->tenant, waiter);
    }
    state->release(waiter->tenant, granted ? waiter->bytes : 0);  // those behind it may fit now
  }
  // True when the bytes were granted: they are the caller's then.
  bool claim() {
    const std::lock_guard lock(state->mutex);
    if (!waiter->granted) return false;
    waiter.reset();
    return true;
  }
  std::shared_ptr<State> state;
  std::shared_ptr<Waiter> waiter;
};

MemoryBudget::Lease& MemoryBudget::Lease::operator=(Lease&& other) noexcept {
  if (this == &other) return *this;
  reset();
  state_ = std::move(other.state_);
  tenant_ = other.tenant_;
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

MemoryBudget::Lease MemoryBudget::Lease::split(std::size_t bytes) {
  GABION_CHECK(bytes <= bytes_, "a lease is split into parts that add up to it");
  bytes_ -= bytes;
  return {state_, tenant_, bytes};
}

void MemoryBudget::Lease::absorb(Lease other) {
  if (!state_) {
    state_ = other.state_;
    tenant_ = other.tenant_;
  }
  GABION_CHECK(tenant_ == other.tenant_ || other.bytes_ == 0, "leases of one tenant are joined");
  bytes_ += std::exchange(other.bytes_, 0);
}

void MemoryBudget::Lease::reset() {
  if (state_ && bytes_ != 0) state_->release(tenant_, bytes_);
  state_.reset();
  bytes_ = 0;
}

MemoryBudget::MemoryBudget(Clock& clock, std::size_t capacity, Duration patience)
    : clock_(clock), patience_(patience), alarms_(clock), state_(std::make_shared<State>(capacity)) {}

std::size_t MemoryBudget::footprint(std::size_t bytes) {
  if (bytes < kRoundedFrom) return bytes;
  // Sixteen sizes to each power of two: at most 1/16 is wasted.
  const std::size_t step = std::bit_floor(bytes) / 16;
  return (bytes + step - 1) / step * step;
}

task<Result<MemoryBudget::Lease>> MemoryBudget::acquire(Context ctx, std::size_t bytes) {
  auto state = state_;
  auto waiter = std::make_shared<Waiter>();
  waiter->tenant = ctx.tenant;
  waiter->bytes = bytes;
  {
    const std::lock_guard lock(state->mutex);
    if (bytes > state->capacity) {
      co_return Error(Errc::exhausted, fmt::format("one request needs {} of memory and the budget is {}",
                                                   format_size(bytes), format_size(state->capacity)));
    }
    if (!state->line.is_behind(ctx.tenant) && state->may_take(ctx.tenant, bytes)) {
      state->take(ctx.tenant, bytes);
      co_return Lease(state, ctx.tenant, bytes);
    }
    state->line.wait(ctx.tenant, waiter);
  }
  WaitGuard guard(state, waiter);
  const TimePoint limit = std::min(clock_.now() + patience_, ctx.deadline);
  alarms_.at(co_await asio::this_coro::executor, limit, std::shared_ptr<Event>(waiter, &waiter->event));
  for (;;) {
    co_await waiter->event.wait();
    if (guard.claim()) co_return Lease(state, ctx.tenant, bytes);
    if (clock_.now() < limit) continue;
    const std::lock_guard lock(state->mutex);
    ++state->refused;
    break;
  }
  co_return Error(Errc::exhausted, "the memory budget for request data is used up; try again later");
}

std::optional<MemoryBudget::Lease> MemoryBudget::try_acquire(Context ctx, std::size_t bytes) {
  const std::lock_guard lock(state_->mutex);
  if (!state_->line.empty() || !state_->may_take(ctx.tenant, bytes)) return std::nullopt;
  state_->take(ctx.tenant, bytes);
  return Lease(state_, ctx.tenant, bytes);
}

Buffer MemoryBudget::allocate(Lease lease, std::size_t size) {
  const std::size_t rounded = footprint(size);
  GABION_CHECK(lease.bytes() >= rounded, "memory is allocated only against a lease");
  std::byte* memory = state_->take_memory(rounded);
  auto held = std::make_shared<Lease>(std::move(lease));
  auto give_back = [state = state_, held, rounded](std::byte* p) {
    state->return_memory(p, rounded);
    held->reset();
  };
  return Buffer(std::shared_ptr<std::byte>(memory, std::move(give_back)), size);
}

void MemoryBudget::count_responses(std::size_t bytes) {
  std::vector<std::shared_ptr<Waiter>> woken;
  {
    const std::lock_guard lock(state_->mutex);
    state_->used = state_->used - std::exchange(state_->responses, bytes) + bytes;
    state_->used_max = std::max(state_->used_max, state_->used);
    woken = state_->grant();
  }
  for (const auto& waiter : woken) waiter->event.set();
}

std::size_t MemoryBudget::capacity() const { return state_->capacity; }
std::size_t MemoryBudget::used() const {
  const std::lock_guard lock(state_->mutex);
  return state_->used;
}
std::size_t MemoryBudget::used_max() const {
  const std::lock_guard lock(state_->mutex);
  return state_->used_max;
}
std::size_t MemoryBudget::waiting() const {
  const std::lock_guard lock(state_->mutex);
  return state_->line.waiting();
}
std::uint64_t MemoryBudget::refused() const {
  const std::lock_guard lock(state_->mutex);
  return state_->refused;
}

}  // namespace gabion::gateway::data
