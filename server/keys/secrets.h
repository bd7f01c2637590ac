// The root credentials and the master key of a node: given by the environment, or generated once and kept with mode 0600
// on every metadata drive, so that losing drives does not lose them. The master key may also be elsewhere (master_key.h). Never
// logged.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/crypto/master_keys.h"
#include "common/disk/disk.h"
#include "common/result.h"
#include "common/rng.h"
#include "server/keys/master_key.h"

namespace gabion::serve {

struct Secrets {
  std::string access_key;
  std::string secret_key;
  MasterKeys master_key;
  bool credentials_on_drives = false;       // in kCredentialsFile
  std::shared_ptr<MasterKeyPlace> place;    // of the master key
};

inline constexpr const char* kCredentialsFile = "credentials";

Result<void> check_root_credentials(std::string_view access, std::string_view secret);
// Empty if the variables are not set.
Result<RootCredentials> root_from_environment(const std::function<const char*(const char*)>& getenv);

// Reads GABION_ROOT_ACCESS_KEY, GABION_ROOT_SECRET_KEY and GABION_MASTER_KEY (64 hex digits) or the files that their
// _FILE forms name; what is not given comes from the drives. Only when `create` is set is something new made: a cluster
// that exists and whose key is nowhere to be found is an error, never given a new key. `place`: where the master key is; nullptr:
// in the environment or on the drives.
Result<Secrets> load_secrets(const std::vector<Disk*>& drives, bool create, Rng& rng,
                             const std::function<const char*(const char*)>& getenv,
                             std::shared_ptr<MasterKeyPlace> place = nullptr);

// Gives a new drive its copy of what is kept on the `others`, which are only read.
Result<void> copy_secrets(Disk& drive, const Secrets& secrets, const std::vector<Disk*>& others);

// The drives without a sound copy of the master key, if the node keeps it on them.
std::vector<Disk*> lacking_master_key(std::vector<Disk*> drives, const Secrets& secrets);
// Writes it again to those, which are among `drives`.
Result<void> restore_master_key(const std::vector<Disk*>& lacking, const std::vector<Disk*>& drives, const Secrets& secrets);

// Keeps what another node of the cluster gave and the environment does not, where load_secrets() will find it.
Result<void> store_secrets(const std::vector<Disk*>& drives, const RootCredentials& root, const SecretKey& master_key,
                           const std::function<const char*(const char*)>& getenv,
                           std::shared_ptr<MasterKeyPlace> place = nullptr);

}  // namespace gabion::serve
