// CrashBuffer keeps a copy of a queue in POSIX shared memory, which outlives the process but not the machine or its container.
// The next run writes what a killed one had queued. Entries are appended, sealed as a batch, and released once that batch is
// durable. The process may end at any point. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion {

// Opens or creates the shared memory `name`, and returns its locked descriptor. conflict: another process or user has it.
Result<int> open_shared_memory(const std::string& name);

class CrashBuffer {
 public:
  // `name` is unique on this machine, and changes with the format of the entries.
  static Result<std::unique_ptr<CrashBuffer>> open(std::string_view name);
  // Removes the shared memory if everything was released.
  ~CrashBuffer();

  // Empties the buffer and passes what the last run left to `requeue`, which appends it again. The number is 0 if the entry was
  // not sealed. False: entries may be missing, as after a restart of the machine.
  bool recover(const std::function<void(std::uint64_t number, std::string_view entry)>& requeue);

  // One entry. If it does not fit, the batch is incomplete.
  void append(std::initializer_list<std::string_view> pieces);
  void mark_incomplete();
  // Ends the batch, and numbers its entries consecutively. The previous batch must have been released.
  void seal(std::uint64_t first_number);
  void release();

 private:
  struct Batch;
  CrashBuffer(std::string name, int descriptor) : name_(std::move(name)), descriptor_(descriptor) {}
  bool reserve(std::size_t index, std::size_t bytes);

  const std::string name_;
  const int descriptor_;
  std::array<Batch*, 2> batches_{};
  std::array<std::size_t, 2> reserved_{};
  std::size_t open_ = 0;  // the batch that is appended to
};

}  // namespace gabion
