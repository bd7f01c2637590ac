// Descriptor owns an open file. Its calls block, and it is not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "common/result.h"

namespace gabion::gateway::previews {

class Descriptor {
 public:
  // Takes the result of a system call, which `call` names in the error.
  static Result<Descriptor> adopt(long number, std::string_view call);
  // An empty file that has no name and is on no drive.
  static Result<Descriptor> in_memory();

  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  ~Descriptor();

  int number() const { return number_; }
  Result<void> write_at(std::uint64_t offset, std::string_view bytes) const;
  // The first `limit` bytes, or all of a shorter file.
  Result<std::string> read_start(std::size_t limit) const;

 private:
  explicit Descriptor(int number) : number_(number) {}

  int number_;
};

}  // namespace gabion::gateway::previews
