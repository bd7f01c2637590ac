// Directory knows all tenants with their users, keys and policies: it follows the records of group 0 into immutable views, from
// which requests are answered without locks. What is changed anywhere is known here within a second; who has changed something
// through this gateway calls catch_up() and sees it at once.
// Thread-safe, but for start() and stop(). Everything in the options outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <unordered_map>
#include <vector>

#include "common/async.h"
#include "common/clock.h"
#include "common/stop_flag.h"
#include "gateway/iam/credentials.h"
#include "gateway/iam/tenant_view.h"
#include "metadata/metadata.h"

namespace gabion::gateway::iam {

class Directory final : public CredentialSource {
 public:
  struct Options {
    Options() = default;
    metadata::Metadata* metadata = nullptr;
    MasterKeys master;
    std::string root_key, root_secret;  // of the default tenant's root: until set_root(). No account record can change it
    Clock* clock = nullptr;
    Executor executor;                  // one thread, or a strand: where the records are read
    std::function<void(const metadata::Record&)> others = nullptr;  // is told those that are not of accounts; nullptr: nobody
    Duration interval = std::chrono::milliseconds(250);
    Duration patience = std::chrono::seconds(5);  // without news, before current() is false
    // Is told all tenants whenever something changed, before catch_up() returns; on the executor, and once by the constructor.
    std::function<void(const std::vector<TenantPtr>&)> tell;
  };
  explicit Directory(Options options);

  void start();
  task<void> stop();

  std::optional<Credential> find(std::string_view access_key, std::string_view session_token) const override;
  std::optional<Credential> find_even_if_suspended(std::string_view access_key, std::string_view session_token) const override;
  bool has_tenant(std::string_view name) const override { return tenant(name) != nullptr; }
  std::string tenant_named(std::string_view account) const override;
  bool deduplicates(std::string_view tenant_name, std::string_view bucket) const override;
  bool compresses(std::string_view tenant_name, std::string_view bucket) const override;
  TenantTraits traits(std::string_view tenant_name) const override;
  std::string tenant_of_email(std::string_view email) const override;
  std::string default_class(std::string_view tenant_name) const override;
  Result<SwiftAccount> swift_account(std::string_view tenant_name) const override;
  Result<std::string> open_secret(std::string_view tenant_name, std::string_view sealed, std::string_view purpose) const override;
  bool current() const override;
  // Everything that was committed before the call is known after it.
  task<Result<void>> catch_up(Context ctx) override;

  TenantPtr tenant(std::string_view name) const override;
  std::vector<TenantPtr> tenants() const;         // by name
  bool was_deleted(std::string_view tenant_name) const;  // and is not there any more
  std::uint64_t tenants_revision() const;         // of the record that is written when one comes or goes
  // Of a key of any tenant. Of uses at other gateways a quarter of an hour may not be known yet.
  LastUse::When last_use(const std::string& access_key) const;
  Credential root() const { return *root_.load(); }
  std::string root_key() const { return root().access_key; }
  task<void> set_root(std::string access_key, std::string secret_key);
  const SecretBox& secrets() const { return box_; }

 private:
  struct Key {
    Key() = default;
    std::string secret;
    IdentityPtr identity;
    std::shared_ptr<LastUse> last_use;
  };
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  // What requests see.
  struct Snapshot {
    std::map<std::string, TenantPtr, std::less<>> tenants;  // by name
    std::unordered_map<std::string, Key, Hash, std::equal_to<>> keys;
    std::uint64_t tenants_revision = 0;
    std::set<std::string, std::less<>> gone;  // names of deleted tenants
    std::set<std::string, std::less<>> shared_names;                  // tenants whose names of buckets others have, too
    std::map<std::string, std::string, std::less<>> tenants_by_number;  // the deleted ones too
    std::map<std::string, std::string, std::less<>> tenants_by_email;  // in lower case
  };

  struct Use {
    std::shared_ptr<LastUse> use;
    WallMicros written_us = 0;  // what the records say
  };

  Context soon() const;
  task<void> follow();
  task<Result<void>> catch_up_here();
  task<Result<void>> read_alone(Context ctx);  // others wait meanwhile
  task<Result<void>> read_news(Context ctx);
  void take(const metadata::Record& record);
  template <class T>
  void take(Named<T>& entities, std::string_view name, const metadata::Record& record);
  void end_keys_of_other_roots(TenantData& data) const;
  task<void> set_root_here(std::string access_key, std::string secret_key);
  void publish();

  std::shared_ptr<LastUse> use_of(const std::string& access_key);
  void take_use(const std::string& access_key, const metadata::Record& record);
  void forget_uses();
  std::map<std::string, metadata::ChangeRecords> uses_to_write(WallMicros grain) const;
  task<void> write_uses(Context ctx, WallMicros grain);

  const Options options_;
  const SecretBox box_;
  std::atomic<std::shared_ptr<const Credential>> root_;
  std::atomic<std::shared_ptr<const Snapshot>> snapshot_;
  std::atomic<TimePoint::rep> heard_;  // everything before that time is in the snapshot

  // On the executor.
  metadata::RecordPosition position_;
  std::map<std::string, TenantData, std::less<>> data_;  // by id
  std::map<std::string, TenantPtr, std::less<>> views_;  // by id
  std::set<std::string, std::less<>> changed_;           // ids, since the last snapshot
  std::uint64_t tenants_revision_ = 0;
  std::set<std::string, std::less<>> gone_;
  bool reading_ = false;
  std::uint64_t begun_ = 0, ended_ = 0;  // readings
  Result<void> outcome_;                 // of the last one
  std::vector<std::shared_ptr<Event>> waiting_;

  mutable std::mutex uses_mutex_;
  std::map<std::string, Use> uses_;  // guarded by uses_mutex_, as the next
  std::size_t uses_checked_at_ = 1000;
  Gate gate_;
  StopFlag stopping_;
};

}  // namespace gabion::gateway::iam
