// The file of GABION_MASTER_KEY_FILE. Operators and other clusters can reach it too, so a node checks that it still has the key,
// and replaces it only if no other key would be lost. Blocks.
#pragma once

#include <atomic>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "server/keys/master_key.h"

namespace gabion::serve {

class MasterKeyFile {
 public:
  explicit MasterKeyFile(std::string path);

  // Also leaves a copy of each key beside the file: a start script may put the old key back, and an unseen cluster may need it.
  // denied: the file is read-only or has lost this cluster's key, and is left as it is.
  Result<void> keep(const std::vector<SecretKey>& keys);
  Result<void> erase_copies_except(const SecretKey& key) const;
  // Checks for the key, and marks the file as in use by this cluster. One thread at a time.
  void watch(const ClusterId& cluster, const SecretKey& key);
  // These do not block.
  bool is_read_only() const { return is_read_only_; }  // such as a container's secret
  bool lacks_key() const { return lacks_key_; }
  bool was_denied() const { return was_denied_; }

 private:
  using OpenFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

  OpenFile open() const { return {std::fopen(path_.c_str(), "re"), std::fclose}; }
  Result<void> replace(const std::vector<SecretKey>& keys) const;
  Result<void> check_unshared() const;
  bool is_locked_by_another_cluster() const;

  const std::string path_;
  const bool is_read_only_;
  // The cluster's ID gives a number for two marks: a read lock on that byte, which works on a read-only mount, and an empty
  // note beside the file, which remains while the cluster is stopped.
  OpenFile locked_{nullptr, std::fclose};
  std::atomic<std::int64_t> own_byte_ = 0;  // until the first watch()
  std::atomic<bool> lacks_key_ = false, was_denied_ = false;
};

}  // namespace gabion::serve
