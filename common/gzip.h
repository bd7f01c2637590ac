// Gzip compresses what is appended to it, as gzip does (RFC 1952), into one string: for files of a known bound. One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace gabion {

class Gzip {
 public:
  Gzip();
  ~Gzip();
  Gzip(Gzip&&) noexcept;
  Gzip& operator=(Gzip&&) noexcept;

  void append(std::string_view text);
  // Compressed so far; some of what was appended may still be on its way there.
  std::size_t size() const;
  // The whole file. The object is used up.
  std::string finish() &&;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace gabion
