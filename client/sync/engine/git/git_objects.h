// GitObjects reads the objects of a git repository, loose or packed. What is missing, malformed or too large is absent. It keeps
// the packs open and limits its total work, so it should not live long. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "client/sync/files.h"

namespace gabion::sync {

inline constexpr std::size_t kGitObjectBytesMax = 16 * MiB;

struct GitFile {
  // Shorter at the end of the file, and empty after an error.
  std::string read(std::uint64_t offset, std::uint64_t length) const;

  std::unique_ptr<FileReader> reader = nullptr;
  std::uint64_t size = 0;  // 0 if it cannot be opened
};

// Ids are raw SHA-1 or SHA-256 digests.
class GitObjects {
 public:
  // Takes a path below the folder "objects".
  using Opener = std::function<GitFile(const std::string& path)>;

  // `packs` has their paths without an extension.
  GitObjects(Opener open, const std::vector<std::string>& packs);

  bool is_packed(const std::string& id) const { return locate(id).pack != nullptr; }
  std::optional<std::string> read(const std::string& id) { return read_object(id, 0); }
  // The id of the file or folder at this path of a commit; empty if there is none.
  std::string find(const std::string& commit, std::string_view path, Kind kind);

 private:
  struct Pack {
    GitFile index, data;
  };
  struct Position {
    const Pack* pack = nullptr;
    std::uint64_t offset = 0;
  };
  using Listing = std::map<std::pair<std::string, Kind>, std::string>;

  Position locate(const std::string& id) const;
  std::optional<std::string> read_object(const std::string& id, int depth);
  std::optional<std::string> read_packed(Position position, std::size_t id_bytes, int depth);
  std::optional<std::string> inflate(const GitFile& file, std::uint64_t offset);
  const Listing& listing_of(const std::string& tree);
  bool spend(std::uint64_t bytes);

  Opener open_;
  std::vector<Pack> packs_;
  std::map<std::string, std::string> roots_;  // by commit
  std::map<std::string, Listing> listings_;
  std::size_t listed_bytes_ = 0;
  std::uint64_t spent_bytes_ = 0;
};

}  // namespace gabion::sync
