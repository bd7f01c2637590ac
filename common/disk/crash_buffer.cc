#include "common/disk/crash_buffer.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <system_error>
#include <vector>

#include "common/bytes.h"

namespace gabion {
namespace {

constexpr std::size_t kCrashBatchBytes = 8 * MiB;  // a container has 64 MiB of shared memory in all
constexpr std::size_t kCrashBatchStep = 64 * KiB;

}  // namespace

// All zero in new memory. Each entry is its size and its bytes, and counts once `used` covers it.
struct CrashBuffer::Batch {
  std::atomic<std::size_t> used;
  std::atomic<std::uint64_t> first_number;  // 0: not sealed
  std::atomic<bool> is_complete;
  std::array<char, kCrashBatchBytes - 64> entries;

  void clear() {
    used = 0;
    first_number = 0;
  }
};

Result<int> open_shared_memory(const std::string& name) {
  const int descriptor = ::shm_open(name.c_str(), O_RDWR | O_CREAT, 0600);
  if (descriptor < 0) return Error(Errc::unavailable, "no shared memory: " + std::generic_category().message(errno));
  struct stat found = {};
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0 || ::fstat(descriptor, &found) != 0 || found.st_uid != ::geteuid()) {
    ::close(descriptor);
    return Error(Errc::conflict, "another process or user holds the shared memory " + name);
  }
  return descriptor;
}

Result<std::unique_ptr<CrashBuffer>> CrashBuffer::open(std::string_view name) {
  std::string path = "/" + std::string(name);
  TRY(const int descriptor, open_shared_memory(path));
  std::unique_ptr<CrashBuffer> out(new CrashBuffer(std::move(path), descriptor));
  for (std::size_t i = 0; i < out->batches_.size(); ++i) {
    const auto offset = static_cast<off_t>(i * kCrashBatchBytes);
    void* const mapped =
        out->reserve(i, 0) ? ::mmap(nullptr, sizeof(Batch), PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, offset) : MAP_FAILED;
    if (mapped == MAP_FAILED) return Error(Errc::exhausted, "the shared memory is full");
    out->batches_[i] = static_cast<Batch*>(mapped);
  }
  return out;
}

CrashBuffer::~CrashBuffer() {
  const auto is_released = [](const Batch* batch) { return batch == nullptr || (batch->used == 0 && batch->first_number == 0); };
  if (std::ranges::all_of(batches_, is_released)) ::shm_unlink(name_.c_str());
  for (Batch* batch : batches_) {
    if (batch != nullptr) ::munmap(batch, sizeof(Batch));
  }
  ::close(descriptor_);
}

// Touching a page that is not reserved would be a SIGBUS once shared memory is full.
bool CrashBuffer::reserve(std::size_t index, std::size_t bytes) {
  const std::size_t needed = offsetof(Batch, entries) + bytes;
  if (needed <= reserved_[index]) return true;
  if (needed > sizeof(Batch)) return false;
  const std::size_t size = (needed / kCrashBatchStep + 1) * kCrashBatchStep;
  if (::posix_fallocate(descriptor_, static_cast<off_t>(index * kCrashBatchBytes), static_cast<off_t>(size)) != 0) return false;
  reserved_[index] = std::min(size, sizeof(Batch));
  return true;
}

bool CrashBuffer::recover(const std::function<void(std::uint64_t, std::string_view)>& requeue) {
  std::vector<std::pair<std::uint64_t, std::string>> left;
  bool was_complete = true;
  const std::size_t older = batches_[1]->first_number != 0 ? 1 : 0;
  for (Batch* batch : {batches_[older], batches_[1 - older]}) {
    was_complete &= batch->is_complete.exchange(false);
    std::uint64_t number = batch->first_number;
    std::uint32_t size = 0;
    std::string_view rest(batch->entries.data(), std::min(batch->used.load(), batch->entries.size()));
    for (; rest.size() >= sizeof size; rest.remove_prefix(left.back().second.size())) {
      std::memcpy(&size, rest.data(), sizeof size);
      rest.remove_prefix(sizeof size);
      left.emplace_back(number == 0 ? 0 : number++, rest.substr(0, size));
    }
    batch->clear();
  }
  batches_[open_]->is_complete = was_complete;
  for (const auto& [number, entry] : left) requeue(number, entry);
  batches_[1 - open_]->is_complete = true;
  return was_complete;
}

void CrashBuffer::append(std::initializer_list<std::string_view> pieces) {
  Batch& batch = *batches_[open_];
  std::uint32_t size = 0;
  for (const std::string_view piece : pieces) size += static_cast<std::uint32_t>(piece.size());
  const std::size_t used = batch.used.load(std::memory_order_relaxed), end = used + sizeof size + size;
  if (!reserve(open_, end)) return mark_incomplete();
  char* at = std::copy_n(reinterpret_cast<const char*>(&size), sizeof size, batch.entries.data() + used);
  for (const std::string_view piece : pieces) at = std::ranges::copy(piece, at).out;
  batch.used.store(end, std::memory_order_release);
}

void CrashBuffer::mark_incomplete() { batches_[open_]->is_complete = false; }

void CrashBuffer::seal(std::uint64_t first_number) {
  batches_[open_]->first_number = first_number;
  open_ = 1 - open_;
}

void CrashBuffer::release() {
  Batch& batch = *batches_[1 - open_];
  batch.clear();
  batch.is_complete = true;
}

}  // namespace gabion
