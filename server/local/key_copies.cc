#include "server/local/key_copies.h"

#include "common/log.h"
#include "server/keys/audit_key.h"
#include "server/keys/kept_text.h"

namespace gabion::serve {

task<void> KeyCopies::keep_root(std::string access_key, std::string secret_key) {
  if (!node_.secrets.credentials_on_drives) co_return;
  auto keep = [disks = node_.drives.metadata_disks(), key = node_.key, text = access_key + ":" + secret_key] {
    return keep_text(disks, kCredentialsFile, key, text);
  };
  const Result<void> kept = co_await offload(node_.key_writes, std::move(keep));
  if (!kept) LOG(warn, "serve", "cannot store the new root credentials on the drives", field("error", kept.error().message));
}

task<Result<void>> KeyCopies::keep_master_keys(std::vector<SecretKey> keys, bool erases) {
  auto keep = [this, erases, disks = node_.drives.metadata_disks(), keys = std::move(keys)]() -> Result<void> {
    TRY_OK(wrap_audit_key_anew(disks, node_.key, MasterKeys(keys), node_.rng));
    if (erases) TRY_OK(node_.secrets.place->erase_copies_except(keys.front()));
    return node_.secrets.place->keep(disks, keys);
  };
  co_return co_await offload(node_.key_writes, std::move(keep));
}

// A copy is restored at the second look, as a drive that is being wiped is given up by then.
task<Result<void>> KeyCopies::step(Context) {
  std::vector<Disk*> disks = node_.drives.metadata_disks();
  std::erase_if(disks, [up = node_.drives.disks_up()](Disk* disk) { return std::ranges::count(up, disk) == 0; });
  auto look = [this, disks]() -> Result<void> {
    node_.secrets.place->watch(node_.cluster, node_.secrets.master_key.current());
    const std::vector<Disk*> earlier = std::exchange(lacked_, lacking_master_key(disks, node_.secrets));
    if (lacked_.empty() || lacked_ != earlier) return {};
    TRY_OK(restore_master_key(lacked_, disks, node_.secrets));
    LOG(warn, "serve", "drives had lost the master key, and got it again");
    return {};
  };
  co_return co_await offload(node_.key_writes, std::move(look));
}

}  // namespace gabion::serve
