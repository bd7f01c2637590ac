// TarReader parses a tar archive (v7, ustar, GNU or pax) as it arrives, in bounded memory. It reports regular files and skips
// directories, links and devices. No I/O; belongs to one task.
// Source: https://pubs.opengroup.org/onlinepubs/9699919799/utilities/pax.html
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::gateway::swift::front {

struct TarFile {
  std::string name;
  std::uint64_t size = 0;
  std::map<std::string, std::string> attributes;  // extended attributes: "user.mime_type"
};

class TarReader {
 public:
  static constexpr std::size_t kExtensionMax = 64 * KiB;  // of a long name or the pax records of one entry
  static constexpr std::uint64_t kEntriesMax = 1'000'000;
  static constexpr std::uint64_t kBytesMax = TiB;  // of the content of all entries

  // Consumes from `input` up to the content of the next file, and returns true. False if it needs more input. Unread content is
  // skipped, as is everything after the end marker. invalid or too_large: the archive cannot be read any further.
  Result<bool> next_file(ByteView& input);
  const TarFile& file() const { return file_; }
  // Consumes content of the file, and returns it as a view of `input`.
  ByteView read_content(ByteView& input);
  std::uint64_t content_left() const { return content_left_; }
  // Whether the archive's end marker was read. Without it, entries may be missing.
  bool complete() const { return ended_; }

 private:
  Result<bool> read_header();
  Result<void> read_extension();
  Result<void> read_pax_record(std::string_view key, std::string_view value);

  std::string buffer_;  // a header or an extension
  char extension_ = 0;  // the type of the extension that is being read; 0: a header is
  std::size_t wanted_ = 512;
  std::uint64_t content_left_ = 0, padding_left_ = 0;
  std::uint64_t entries_ = 0, bytes_ = 0;
  TarFile file_, next_;  // next_: what extensions have said about the next entry
  bool has_next_size_ = false;
  std::size_t extension_bytes_ = 0;  // for the next entry
  bool ended_ = false;
};

}  // namespace gabion::gateway::swift::front
