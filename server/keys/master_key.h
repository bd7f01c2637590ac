// MasterKeyPlace is where a node finds its master key when it starts, and where it keeps the one that takes its place: the
// environment, a file, the node's drives, Vault, or the head of an operator. Blocks; one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/master_keys.h"
#include "common/crypto/node_key.h"
#include "common/disk/disk.h"
#include "common/ids.h"

namespace gabion::serve {

inline constexpr const char* kMasterKeyFile = "master.key";
inline constexpr const char* kWrappedKeyFile = "master.key.vault";
inline constexpr const char* kKeyNameFile = "master.key.name";  // by which a wrong one is known

// As people and files have them: 64 hexadecimal digits a key, the one that wraps first, between white space.
Result<std::vector<SecretKey>> parse_master_keys(std::string_view text);
std::string text_of(const std::vector<SecretKey>& keys);
std::string names_of(const std::vector<SecretKey>& keys);
// Why a node does not start.
Error missing_master_key();
Error wrong_master_key();

// Of the default tenant's root user, who operates the cluster.
struct RootCredentials {
  RootCredentials() = default;
  RootCredentials(std::string access, std::string secret) : access_key(std::move(access)), secret_key(std::move(secret)) {}
  std::string access_key;
  std::string secret_key;
};

// Where a node keeps a master key.
struct Custody {
  bool on_drives = false;    // as it is
  bool in_file = false;      // which the node writes anew with the next key
  bool by_hand = false;      // operators give it at each start; with in_file, the file is a temporary copy of theirs
  bool left_behind = false;  // where the node had it from, before Vault wrapped it or its file went missing
  std::string vault_key;     // that wraps it; empty: none
  std::uint32_t vault_version = 0;
};

class VaultTransit;

class MasterKeyPlace {
 public:
  explicit MasterKeyPlace(NodeKey node_key = {}) : node_key_(std::move(node_key)) {}
  virtual ~MasterKeyPlace() = default;
  // Encrypts what it keeps on the drives. The whole node shares this handle.
  const NodeKey& node_key() const { return node_key_; }
  // The one that wraps first. Empty: it was never given any. May wait until somebody gives them, who has to be `root`.
  // That is empty while the credentials are encrypted; then only the right key is accepted, from anybody.
  virtual Result<std::vector<SecretKey>> load(const std::vector<Disk*>& drives, const RootCredentials& root) = 0;
  // So that load() finds them, also on a drive that is new. denied: only an operator can see to that.
  virtual Result<void> keep(const std::vector<Disk*>& drives, const std::vector<SecretKey>& keys) = 0;
  // They have opened what the cluster has: drives that have others get these.
  virtual void proven(const std::vector<Disk*>& drives, const std::vector<SecretKey>& keys);
  virtual void watch(const ClusterId&, const SecretKey&) {}  // see MasterKeyFile::watch()
  virtual Result<void> erase_copies_except(const SecretKey&) { return {}; }  // those that keep() left beside a key file
  enum class Where { environment, drives, guarded };  // on the drives as it is, for whoever finds them
  virtual Where where() const { return Where::guarded; }
  // Of the key with this name. After load() any thread may ask, also for the next; they do not block.
  virtual Custody custody(const std::string& name) const = 0;
  virtual VaultTransit* vault() const { return nullptr; }
  virtual bool vault_failing() const { return false; }  // see VaultWatch::failing()
  virtual bool file_lacks_key() const { return false; }

 private:
  const NodeKey node_key_;
};

// GABION_MASTER_KEY, the file that GABION_MASTER_KEY_FILE names, or else the drives. Only custody() needs their paths.
std::shared_ptr<MasterKeyPlace> plain_place(const std::function<const char*(const char*)>& getenv,
                                            const std::vector<std::string>& drive_paths = {});

}  // namespace gabion::serve
