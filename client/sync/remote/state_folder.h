// StateFolder keeps what saves bandwidth later: the outlines of large files, and the multipart uploads that are unfinished.
// Nothing in it is needed for correctness, so failures are ignored, nothing is synced and damaged files count as absent.
// Thread-safe.
#pragma once

#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/remote/outline.h"

namespace gabion::sync::remote {

struct PendingUpload {
  std::string node;
  std::string path;     // the upload's key, which stays when the file moves
  std::string id;       // the upload's
  std::string content;  // the file's digest and attributes, which the upload cannot change

  std::string encode() const;
  static std::optional<PendingUpload> decode(std::string_view text);
  bool operator==(const PendingUpload&) const = default;
};

class StateFolder {
 public:
  explicit StateFolder(const std::filesystem::path& path, std::uint64_t outline_bytes_max = 256 * MiB);

  std::optional<Outline> outline(std::string_view digest) const;
  // Does nothing for a small file.
  void keep(const Outline& outline);

  std::optional<PendingUpload> upload(std::string_view node) const;
  std::vector<PendingUpload> uploads() const;
  void keep(const PendingUpload& upload);
  void forget(const PendingUpload& upload);

 private:
  void trim_outlines();

  const std::filesystem::path outlines_;
  const std::filesystem::path uploads_;
  const std::uint64_t outline_bytes_max_;
  std::mutex mutex_;                            // for writing
  std::optional<std::uint64_t> outline_bytes_;  // an upper bound; absent until they are counted
};

}  // namespace gabion::sync::remote
