// Reads a tar archive in pieces of `step` bytes, and returns its files and then its error as text.
#pragma once

#include <string>
#include <string_view>

#include "gateway/swift/bulk/tar_reader.h"

namespace gabion::test {

inline std::string describe_tar(std::string_view archive, std::size_t step) {
  gateway::swift::front::TarReader reader;
  std::string out;
  bool in_file = false;
  for (std::size_t at = 0; at < archive.size(); at += step) {
    for (ByteView input = as_bytes(archive.substr(at, step)); !input.empty();) {
      if (in_file && reader.content_left() != 0) {
        out += as_text(reader.read_content(input));
        continue;
      }
      const auto found = reader.next_file(input);
      if (!found) return out + found.error().message;
      in_file = *found;
      if (!in_file) continue;
      out += "[" + reader.file().name;
      for (const auto& [key, value] : reader.file().attributes) out.append(" ").append(key).append("=").append(value);
      out += "]";
    }
  }
  return out + (reader.complete() ? "" : " truncated");
}

}  // namespace gabion::test
