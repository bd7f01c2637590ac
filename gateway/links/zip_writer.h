// ZipWriter produces a zip archive that is streamed: each entry's CRC follows its content. Streaming readers such as Java's
// accept that only for deflated entries, so the content is in deflate blocks without compression (RFC 1951, section 3.2.4). Zip64
// fields appear where a size, offset or count needs them. It keeps the central directory in memory: at most 83 bytes and the name
// for each entry. No I/O; belongs to one task.
// Source: https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT
#pragma once

#include <cstdint>
#include <string>

#include "common/bytes.h"

namespace gabion::gateway::links {

struct ZipEntry {
  ZipEntry() = default;

  std::string name;  // UTF-8, at most 65,535 bytes; a folder's ends with a slash
  std::uint64_t size = 0;
  std::int64_t mtime_ns = 0;
  std::uint32_t mode = 0;  // permission bits; 0: the usual ones
};

class ZipWriter {
 public:
  // Returns what precedes the entry's content.
  std::string begin_entry(ZipEntry entry);
  // Appends the entry's next content to `out`, with its framing.
  void add(ByteView content, std::string& out);
  // Returns what follows the content, all of which must have been added.
  std::string end_entry();
  // Returns the rest of the archive.
  std::string finish();

 private:
  ZipEntry entry_;
  std::uint64_t entry_offset_ = 0, entry_bytes_ = 0;
  std::uint32_t crc_ = 0;
  std::uint64_t offset_ = 0, count_ = 0;
  std::string directory_;
};

}  // namespace gabion::gateway::links
