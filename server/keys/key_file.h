// The file of GABION_MASTER_KEY_FILE. Operators and other clusters can reach it too, so a node checks that it still has the key,
// and replaces it only if no other key would be lost. Blocks.
#pragma once

#include <atomic>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "server/keys/master_key.h"

namespace gabion::serve {

class MasterKeyFile {
 public:
  explicit MasterKeyFile(std::string path) : path_(std::move(path)) {}

  // denied: the file is gone, or has only other keys.
  Result<void> keep(const std::vector<SecretKey>& keys) const;
  // Checks for the key, and marks the file as in use by this cluster. One thread at a time.
  void watch(const ClusterId& cluster, const SecretKey& key);
  bool lacks_key() const { return lacks_key_; }  // does not block

 private:
  using OpenFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

  OpenFile open() const { return {std::fopen(path_.c_str(), "re"), std::fclose}; }
  Result<void> update_note(const std::vector<SecretKey>& keys) const;
  bool is_locked_by_another_cluster() const;
  std::filesystem::path note_of_another_cluster(const std::filesystem::path& file) const;  // or empty

  const std::string path_;
  // The cluster's ID gives a number for two marks: a read lock on that byte, which works on a read-only mount, and a note
  // beside the file, which remains while the cluster is stopped. From the first rotation on, the note has a copy of the keys,
  // because a start script may overwrite the file with the old one.
  OpenFile locked_{nullptr, std::fclose};
  std::atomic<std::int64_t> own_byte_ = 0;  // until the first watch()
  std::atomic<bool> lacks_key_ = false;
};

}  // namespace gabion::serve
