// The file `node.key` holds the ways to the node key: a share of it, the key wrapped by the host key and by the master key, or
// the key itself. See docs/design/encryption.md. Functions block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/crypto/aead.h"
#include "common/disk/disk.h"
#include "common/ids.h"
#include "server/keys/key_slots.pb.h"

namespace gabion::serve {

inline constexpr const char* kNodeKeyFile = "node.key";
inline constexpr const char* kCodeSavedFile = "node.key.saved";  // from `gabion recovery-code --confirm` to the running node

// What a node's drives say about its key.
class FoundSlots {
 public:
  static FoundSlots on(const std::vector<Disk*>& drives);

  // Something may be encrypted with the key.
  bool is_in_use() const;
  // invalid: the drives have the keys of two nodes.
  Result<void> check_one_node() const;
  KeyNotes notes() const;
  std::string host_key_file() const;
  bool has_plaintext() const;
  bool is_from_before_key() const;  // some drive was converted
  bool needs_master_key() const;    // there is no other way
  bool was_guarded() const;         // that is so on some drive; others may have been away since

  // With what the drives and the host have. The host key is where the drives say, or in `host_folder`.
  std::optional<SecretKey> open(const std::string& host_folder) const;
  // With master keys or the node key itself. A recovery code is one of the two.
  std::optional<SecretKey> open_with(const std::vector<SecretKey>& keys) const;
  // Why open() fails.
  std::string shortfall() const;

 private:
  std::optional<SecretKey> if_named(const Result<SecretKey>& key) const;
  std::vector<KeySlots> slots_;  // those in use first
};

// The slots that each drive is to have.
struct SlotPlan {
  std::vector<DriveId> holders;  // of shares, ascending; some may be absent
  unsigned threshold = 0;        // 0: there are no shares
  bool has_plaintext = false;
  std::vector<DriveId> staying;  // other drives that have slots get no plaintext, and keep their ways. Empty: all stay
  std::string host_key_file;     // empty: there is none
  std::vector<SecretKey> master_keys;
  KeyNotes notes;
};

struct SlotDrive {
  DriveId id;
  Disk* disk = nullptr;
  bool is_converted = false;  // keep_slots() also sets it from the drive
};

std::string host_key_file_in(const std::string& folder, const std::string& key_name);
// Creates the file with the key's host key, and its folder, unless it is there.
Result<void> keep_host_key(const SecretKey& key, const std::string& file);

// For a drive that the node has given up: only the master key, the host key and the recovery code open it afterwards.
Result<void> erase_own_slots(Disk& drive);

// Gives the drives their slots. Earlier shares and plaintext stay until every holder has its new share, so a power cut takes no
// way to the key away. Unless `is_in_use`, it needs all holders, and the key may be used once it has succeeded.
// True: every holder has its share.
Result<bool> keep_slots(const SecretKey& key, bool is_in_use, const SlotPlan& plan, std::vector<SlotDrive>& drives, Rng& rng);

}  // namespace gabion::serve
