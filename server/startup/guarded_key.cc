#include "server/startup/guarded_key.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>

#include "common/async.h"
#include "common/log.h"
#include "common/text.h"
#include "server/config/threads.h"
#include "server/keys/kept_text.h"
#include "server/keys/key_slots.h"
#include "server/startup/vault_watch.h"

namespace gabion::serve {
namespace {

using Keys = std::vector<SecretKey>;

Error not_the_master_key() { return {Errc::denied, "this is not the master key of this cluster"}; }

Result<void> check_opens(const FoundSlots& slots, const Keys& keys) {
  return !slots.needs_master_key() || slots.open_with(keys) ? Result<void>() : not_the_master_key();
}

// Nothing of the key is kept but its name, by which a wrong one is known.
class OperatorsPlace final : public MasterKeyPlace {
 public:
  OperatorsPlace(NodeKey node_key, Seal& seal) : MasterKeyPlace(std::move(node_key)), seal_(seal) {}

  Result<Keys> load(const std::vector<Disk*>& drives, const RootCredentials& root) override {
    if (!known_.empty()) return known_;
    const auto names = read_kept(drives, kKeyNameFile, node_key());
    const auto accept = [&names, slots = FoundSlots::on(drives)](const Keys& keys) -> Result<void> {
      TRY_OK(check_opens(slots, keys));
      const auto is_named = [&](const SecretKey& key) { return names->find(fingerprint(key)) != std::string::npos; };
      if (!names || std::any_of(keys.begin(), keys.end(), is_named)) return {};
      return not_the_master_key();
    };
    TRY(known_, seal_.wait(root, "its master key must be supplied manually: gabion admin unseal", accept));
    return known_;
  }

  // A joining node has it from the others until it starts again.
  Result<void> keep(const std::vector<Disk*>& drives, const Keys& keys) override {
    const bool is_new = !known_.empty() && text_of(known_) != text_of(keys);
    known_ = keys;
    if (!is_new) return {};
    TRY_OK(keep_text(drives, kKeyNameFile, node_key(), names_of(keys)));
    return Error(Errc::denied, "this node's master key is supplied manually by an operator");
  }

  void proven(const std::vector<Disk*>& drives, const Keys& keys) override {
    auto kept = keep_text(drives, kKeyNameFile, node_key(), names_of(keys));
    if (kept) kept = forget_text(drives, kMasterKeyFile);  // whoever has given it has it
    if (!kept) LOG(warn, "serve", "the drives do not record the master key source", field("error", kept.error().message));
  }

  Custody custody(const std::string&) const override {
    Custody out;
    out.by_hand = true;
    return out;
  }

 private:
  Seal& seal_;
  Keys known_;
};

// Wrapped by Vault on the drives.
class VaultPlace final : public MasterKeyPlace {
 public:
  VaultPlace(std::unique_ptr<VaultTransit> vault, std::shared_ptr<MasterKeyPlace> plain, Seal& seal, Executor executor,
             Clock& clock, MetricsRegistry& registry)
      : MasterKeyPlace(plain->node_key()),
        vault_(std::move(vault)),
        plain_(std::move(plain)),
        seal_(seal),
        executor_(std::move(executor)),
        watch_(*vault_, clock) {
    watch_.add_to(registry);
  }

  Result<Keys> load(const std::vector<Disk*>& drives, const RootCredentials& root) override {
    if (!known_.empty()) return known_;
    auto wrapped = read_kept(drives, kWrappedKeyFile, node_key());
    if (!wrapped) {
      TRY(Keys plain, plain_->load(drives, root));
      taken_over_ = names_of(plain);
      return plain;
    }
    auto keys = block_on(executor_, unwrap(*wrapped));
    if (!keys && keys.error().code != Errc::unavailable) return keys.error();
    if (keys) {
      wrapped = by_newest_version(*std::move(wrapped), *keys);
    } else {
      keys = seal_.wait(root, keys.error().message, std::bind_front(check_opens, FoundSlots::on(drives)),
                        [this, &wrapped] { return unwrap(*wrapped); });
    }
    if (!keys) return keys.error();
    known_ = *std::move(keys);
    wrapped_ = *std::move(wrapped);
    return known_;
  }

  Result<void> keep(const std::vector<Disk*>& drives, const Keys& keys) override {
    if (wrapped_.empty() || text_of(known_) != text_of(keys)) {
      TRY(wrapped_, block_on(executor_, wrap(text_of(keys))));
      known_ = keys;
    }
    TRY_OK(keep_text(drives, kWrappedKeyFile, node_key(), wrapped_));
    version_ = VaultTransit::version_of(wrapped_);  // only now: Vault may be told to destroy all before it
    watch_.watch(wrapped_);
    return forget_text(drives, kMasterKeyFile);
  }

  Custody custody(const std::string& name) const override {
    const Custody before = taken_over_.find(name) == std::string::npos ? Custody() : plain_->custody(name);
    Custody out;
    out.on_drives = before.on_drives;
    out.left_behind = before.in_file || before.by_hand;
    out.vault_key = vault_->key_url();
    out.vault_version = version_;
    return out;
  }

  VaultTransit* vault() const override { return vault_.get(); }
  bool vault_failing() const override { return watch_.failing(); }

 private:
  // What Vault would not give back must never take the place of another copy.
  task<Result<std::string>> wrap(std::string text) {
    CO_TRY(std::string wrapped, co_await vault_->wrap(text));
    const auto back = co_await vault_->unwrap(wrapped);
    if (back && *back == text) co_return wrapped;
    const std::string cause = back ? "it returned something else" : back.error().message;
    co_return Error(Errc::unavailable, "Vault encrypts the master key but does not decrypt it: " + cause);
  }

  // So that older versions of Vault's key can be barred once all nodes have started.
  std::string by_newest_version(std::string wrapped, const Keys& keys) {
    auto newer = block_on(executor_, wrap(text_of(keys)));
    if (!newer) LOG(warn, "serve", "the master key stays wrapped as it was", field("error", newer.error().message));
    return newer && VaultTransit::version_of(*newer) > VaultTransit::version_of(wrapped) ? *std::move(newer) : std::move(wrapped);
  }

  task<Result<Keys>> unwrap(std::string wrapped) {
    CO_TRY(const std::string text, co_await vault_->unwrap(std::move(wrapped)));
    co_return parse_master_keys(text);
  }

  const std::unique_ptr<VaultTransit> vault_;
  const std::shared_ptr<MasterKeyPlace> plain_;
  Seal& seal_;
  const Executor executor_;
  Keys known_;
  std::string wrapped_;  // of `known_`
  std::atomic<std::uint32_t> version_{0};  // of Vault's key, in `wrapped_`
  std::string taken_over_;                 // names of the keys that `plain_` had
  VaultWatch watch_;
};

VaultOptions vault_options(const Config& config) {
  VaultOptions options;
  options.address = config.vault_address;
  options.key = config.vault_key;
  options.mount = config.vault_mount;
  options.vault_namespace = config.vault_namespace;
  options.token_file = config.vault_token_file;
  options.role_id_file = config.vault_role_id_file;
  options.secret_id_file = config.vault_secret_id_file;
  options.approle_mount = config.vault_approle_mount;
  options.drives = config.drives;
  options.tls.ca_file = config.vault_ca_file;
  options.tls.certificate_file = config.vault_client_certificate;
  options.tls.key_file = config.vault_client_key;
  return options;
}

}  // namespace

Result<std::shared_ptr<MasterKeyPlace>> guarded_place(const Config& config, std::shared_ptr<MasterKeyPlace> plain, Seal& seal,
                                                      Executor executor, Clock& clock, MetricsRegistry& registry) {
  if (config.master_key == "sealed")
    return std::shared_ptr<MasterKeyPlace>(std::make_shared<OperatorsPlace>(plain->node_key(), seal));
  if (config.master_key != "vault") return plain;
  TRY(auto vault, VaultTransit::make(vault_options(config), clock));
  return std::shared_ptr<MasterKeyPlace>(
      std::make_shared<VaultPlace>(std::move(vault), std::move(plain), seal, std::move(executor), clock, registry));
}

Result<std::vector<SecretKey>> master_keys_for_command(const Config& config, const std::vector<Disk*>& drives) {
  TRY(Keys given, plain_place([](const char* name) { return std::getenv(name); })->load(drives, {}));
  const auto wrapped = read_kept(drives, kWrappedKeyFile, NodeKey());
  if (!given.empty() || config.master_key != "vault" || !wrapped) return given;
  RealClock clock;
  TRY(const auto vault, VaultTransit::make(vault_options(config), clock));
  TRY(const std::string text, block_on(IoThread("vault").executor(), vault->unwrap(*wrapped)));
  return parse_master_keys(text);
}

}  // namespace gabion::serve
