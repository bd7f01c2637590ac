// Where the bytes of a file that is fetched on demand are on the server, and the interface that fetches them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::sync {

// Where the server has no digest, a text with this prefix stands in for it until the bytes are hashed.
inline constexpr std::string_view kStandInPrefix = "content:";
inline bool is_stand_in(std::string_view digest) { return digest.starts_with(kStandInPrefix); }
// The prefix is followed by the content id, the size and the time, with spaces between them.
inline bool is_stand_in_of_size(std::string_view digest, std::uint64_t size) {
  return digest.find(" " + std::to_string(size) + " ") != std::string_view::npos;
}

// Files up to this size are downloaded in batches.
inline constexpr std::uint64_t kBatchDownloadBytesMax = 16 * KiB;

struct Source {
  std::string node;
  std::string content;
  std::string locator;  // see RemoteNode
  std::string name;     // that the file had with this locator
  std::string digest;
  bool operator==(const Source&) const = default;
};

class Fetcher {
 public:
  struct Range {
    std::uint64_t offset = 0;
    std::uint64_t length = 0;
    std::uint64_t file_size = 0;
  };
  // Gets the bytes in order, with the server's ETag of the whole content unless it has checked the digest. An error ends the
  // fetch.
  using Receiver = std::function<Result<>(std::string_view etag, ByteView bytes)>;

  virtual ~Fetcher() = default;
  // Blocks; thread-safe. Errc::not_found only if the server says that it does not have the content.
  virtual Result<> fetch(const Source& source, Range range, const Receiver& receive) = 0;

  struct SmallFile {
    std::string path;  // in the synced folder
    std::string digest;
  };
  // A shortcut for up to 200 files. The content of each is absent unless the server has it at that path.
  virtual std::vector<std::optional<std::string>> fetch_together(const std::vector<SmallFile>& files) {
    return std::vector<std::optional<std::string>>(files.size());
  }
};

}  // namespace gabion::sync
