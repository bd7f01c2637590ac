#include "server/keys/secrets.h"

#include <fmt/format.h>

#include "server/keys/environment.h"
#include "server/keys/kept_text.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kSecretKeyMin = 8;

const char* key_file_of(const Secrets& secrets) {
  if (secrets.place->vault() != nullptr) return kWrappedKeyFile;
  return secrets.place->where() == MasterKeyPlace::Where::drives ? kMasterKeyFile : nullptr;
}

std::string random_text(Rng& rng, std::size_t length) {
  static constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";  // 32 characters: no bias
  std::string text;
  for (std::size_t i = 0; i < length; ++i) text.push_back(kAlphabet[rng.below(kAlphabet.size())]);
  return text;
}

Result<void> load_credentials(Secrets& secrets, const std::vector<Disk*>& drives, bool create, Rng& rng,
                              const std::function<const char*(const char*)>& getenv) {
  TRY(const RootCredentials given, root_from_environment(getenv));
  secrets.access_key = given.access_key;
  secrets.secret_key = given.secret_key;
  if (!given.access_key.empty()) return {};
  secrets.credentials_on_drives = true;
  auto stored = read_kept(drives, kCredentialsFile, secrets.place->node_key());
  if (!stored && !create) {
    TRY_OK(check_readable(drives, kCredentialsFile));
    return Error(Errc::invalid, "no root credentials: set GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY");
  }
  if (!stored) stored = random_text(rng, 20) + ":" + random_text(rng, 40);
  const auto colon = stored->find(':');
  if (colon == std::string::npos)
    return Error(Errc::corrupt, fmt::format("the file '{}' on the drives is damaged", kCredentialsFile));
  secrets.access_key = stored->substr(0, colon);
  secrets.secret_key = stored->substr(colon + 1);
  return keep_text(drives, kCredentialsFile, secrets.place->node_key(), *stored);
}

Result<void> load_master_key(Secrets& secrets, const std::vector<Disk*>& drives, bool create, Rng& rng) {
  TRY(auto keys, secrets.place->load(drives, {secrets.access_key, secrets.secret_key}));
  if (keys.empty() && !create) {
    TRY_OK(check_readable(drives, kMasterKeyFile));
    return missing_master_key();
  }
  if (keys.empty()) keys.push_back(SecretKey::random(rng));
  secrets.master_key = MasterKeys(keys);
  // Another key on a drive may be the only right one. It stays until this one is proven.
  const NodeKey& key = secrets.place->node_key();
  return secrets.place->keep(agreeing(agreeing(drives, kMasterKeyFile, key), kWrappedKeyFile, key), keys);
}

}  // namespace

Result<void> check_root_credentials(std::string_view access, std::string_view secret) {
  if (access.size() >= 3 && secret.size() >= kSecretKeyMin && access.find_first_of("/= ") == std::string::npos) return {};
  return Error(Errc::invalid, fmt::format("the root access key needs at least 3 characters (none of '/', '=', space), "
                                          "the secret key at least {}", kSecretKeyMin));
}

Result<RootCredentials> root_from_environment(const std::function<const char*(const char*)>& getenv) {
  TRY(const auto access, secret_from_environment("GABION_ROOT_ACCESS_KEY", getenv));
  TRY(const auto secret, secret_from_environment("GABION_ROOT_SECRET_KEY", getenv));
  if (!access && !secret) return RootCredentials();
  if (!access || !secret) return Error(Errc::invalid, "GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY must be set together");
  TRY_OK(check_root_credentials(*access, *secret));
  return RootCredentials(*access, *secret);
}

Result<Secrets> load_secrets(const std::vector<Disk*>& drives, bool create, Rng& rng,
                             const std::function<const char*(const char*)>& getenv, std::shared_ptr<MasterKeyPlace> place) {
  Secrets secrets;
  secrets.place = place ? std::move(place) : plain_place(getenv);
  TRY_OK(load_credentials(secrets, drives, create, rng, getenv));
  TRY_OK(load_master_key(secrets, drives, create, rng));
  return secrets;
}

Result<void> copy_secrets(Disk& drive, const Secrets& secrets, const std::vector<Disk*>& others) {
  // So that its key counts as newer than that of a drive which was away.
  if (secrets.place->where() == MasterKeyPlace::Where::drives)
    TRY_OK(copy_kept(others, kMasterKeyFile, secrets.place->node_key(), drive));
  if (secrets.place->vault() != nullptr) TRY_OK(copy_kept(others, kWrappedKeyFile, secrets.place->node_key(), drive));
  // The cluster may have changed the credentials since the start.
  if (secrets.credentials_on_drives) {
    TRY_OK(read_kept(others, kCredentialsFile, secrets.place->node_key())
               ? copy_kept(others, kCredentialsFile, secrets.place->node_key(), drive)
               : keep_text({&drive}, kCredentialsFile, secrets.place->node_key(), secrets.access_key + ":" + secrets.secret_key));
  }
  return secrets.place->keep({&drive}, secrets.master_key.all());
}

std::vector<Disk*> lacking_master_key(std::vector<Disk*> drives, const Secrets& secrets) {
  const char* const file = key_file_of(secrets);
  std::erase_if(drives, [&](Disk* drive) { return file == nullptr || read_kept({drive}, file, secrets.place->node_key()); });
  return drives;
}

Result<void> restore_master_key(const std::vector<Disk*>& lacking, const std::vector<Disk*>& drives, const Secrets& secrets) {
  if (!read_kept(drives, key_file_of(secrets), secrets.place->node_key()))
    return secrets.place->keep(drives, secrets.master_key.all());
  for (Disk* const drive : lacking) TRY_OK(copy_kept(drives, key_file_of(secrets), secrets.place->node_key(), *drive));
  return {};
}

Result<void> store_secrets(const std::vector<Disk*>& drives, const RootCredentials& root, const SecretKey& master_key,
                           const std::function<const char*(const char*)>& getenv, std::shared_ptr<MasterKeyPlace> place) {
  TRY(const auto access, from_environment("GABION_ROOT_ACCESS_KEY", getenv));
  if (!place) place = plain_place(getenv);
  if (!access) TRY_OK(keep_text(drives, kCredentialsFile, place->node_key(), root.access_key + ":" + root.secret_key));
  return place->where() == MasterKeyPlace::Where::environment ? Result<void>() : place->keep(drives, {master_key});
}

}  // namespace gabion::serve
