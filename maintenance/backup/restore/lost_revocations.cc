#include "maintenance/backup/restore/lost_revocations.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "common/log.h"
#include "gateway/data/keys/key_records.pb.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/record_names.h"
#include "gateway/links/store.h"
#include "gateway/objects/container.pb.h"
#include "gateway/usage/books.h"
#include "maintenance/backup/restore/accounts.h"
#include "maintenance/backup/restore/capture.h"
#include "maintenance/backup/restore/rights.h"
#include "maintenance/backup/restore/snapshot.h"
#include "metadata/record_follower.h"

namespace gabion::backup::restore {
namespace {

using ValuesByName = std::map<std::string, std::string>;

ValuesByName accounts_by_key(const Snapshot& snapshot) {
  ValuesByName values;
  for (const metadata::Record& record : snapshot.accounts()) values[record.key()] = record.value();
  return values;
}

ValuesByName links_by_id(const Snapshot& snapshot) {
  ValuesByName values;
  gateway::links::Record link;
  for (const std::string& saved : snapshot.links()) {
    if (link.ParseFromString(saved)) values[link.id()] = saved;
  }
  return values;
}

// Those of `from` that `to` lacks or has otherwise.
std::set<std::string> changed_names(const ValuesByName& from, const ValuesByName& to) {
  std::set<std::string> names;
  for (const auto& [name, value] : from) {
    if (const auto found = to.find(name); found == to.end() || found->second != value) names.insert(name);
  }
  return names;
}

// Switches off those working keys and users of an account's record for which `ends` is true. Returns whether there was one.
bool end_credentials(metadata::Record& record, const std::function<bool(const std::string& id, WallMicros created)>& ends) {
  namespace iam = gateway::iam;
  bool has_ended = false;
  const auto is_ended = [&](const auto& credential) {
    return ends(credential.id(), credential.created_us()) && (has_ended = true);
  };
  const auto end_keys_and_store = [&](auto& holder) {
    for (iam::AccessKey& key : *holder.mutable_keys()) {
      if (!key.inactive() && is_ended(key)) key.set_inactive(true);
    }
    if (has_ended) record.set_value(holder.SerializeAsString());
  };
  const iam::RecordName name = iam::parse_record_name(record.key());
  if (iam::User user; name.kind == "user" && user.ParseFromString(record.value())) {
    if ((!user.disabled() || user.disabled_by_directory()) && is_ended(user)) {
      user.set_disabled(true);
      user.clear_disabled_by_directory();
    }
    end_keys_and_store(user);
  } else if (iam::Tenant tenant; name.kind == "tenant" && tenant.ParseFromString(record.value())) {
    for (iam::AdminKey& admin : std::exchange(*tenant.mutable_admin_keys(), {})) {
      if (!is_ended(admin.key())) *tenant.add_admin_keys() = std::move(admin);
    }
    end_keys_and_store(tenant);
  }
  return has_ended;
}

void log_revoked(const std::string& what) { LOG(warn, "backup", "revoked again after a rollback", field("what", what)); }

class LostRevocations {
 public:
  LostRevocations(const Services& services, Snapshot first, Snapshot last, WallMicros created_after, WallMicros created_before)
      : services_(services),
        first_(std::move(first)),
        last_(std::move(last)),
        created_after_(created_after),
        created_before_(created_before) {}

  task<Result<void>> repeat(const Definition& definition) {
    // Before the snapshot, so that a change in between fails the check of a document's revision.
    CO_TRY(const auto listed, co_await services_.metadata.buckets(services_.soon()));
    Capture capture({services_.metadata, services_.data, services_.remotes, services_.master, services_.clock},
                    definition.tenant(), definition.bucket());
    CO_TRY(const std::string captured, co_await capture.snapshot(services_.soon()));
    CO_TRY(Snapshot live, parse_snapshot(captured));
    // The backup of a bucket has no credentials.
    if (definition.bucket().empty()) {
      CO_CHECK(co_await revoke_unsaved_credentials(live));
      CO_CHECK(co_await revoke_accounts(live));
    }
    const auto now = by_id(live.buckets()), later = by_id(last_.buckets()), stored = by_id(listed);
    for (const metadata::Bucket& first : first_.buckets()) {
      const BucketKey id(first.id(), first.created_us());
      if (!now.contains(id) || !stored.contains(id)) continue;
      const metadata::Bucket& last = later.contains(id) ? *later.at(id) : metadata::Bucket::default_instance();
      CO_CHECK(co_await revoke_rights(*now.at(id), *stored.at(id), first, last));
    }
    CO_CHECK(co_await revoke_links(std::move(live)));
    co_return co_await disable_keys();
  }

 private:
  using BucketKey = std::pair<metadata::BucketId, WallMicros>;  // the lost history may have given an id to another bucket

  template <class Buckets>
  static std::map<BucketKey, const metadata::Bucket*> by_id(const Buckets& buckets) {
    std::map<BucketKey, const metadata::Bucket*> out;
    for (const metadata::Bucket& bucket : buckets) out[{bucket.id(), bucket.created_us()}] = &bucket;
    return out;
  }

  bool may_be_unsaved(WallMicros created) const { return created_after_ < created && created < created_before_; }

  task<Result<void>> revoke_unsaved_credentials(Snapshot live);
  task<Result<void>> revoke_accounts(Snapshot live);
  task<Result<void>> revoke_rights(const metadata::Bucket& live, const metadata::Bucket& stored, const metadata::Bucket& first,
                                   const metadata::Bucket& last);
  task<Result<std::string>> with_sealed_secrets(metadata::BucketId bucket, std::string kept);
  task<Result<void>> revoke_links(Snapshot live);
  task<Result<void>> disable_keys();

  const Services& services_;
  const Snapshot first_, last_;
  const WallMicros created_after_, created_before_;
};

task<Result<void>> LostRevocations::revoke_unsaved_credentials(Snapshot live) {
  std::set<std::string> working;
  for (metadata::Record record : last_.accounts()) {
    end_credentials(record, [&working](const std::string& id, WallMicros) {
      working.insert(id);
      return false;
    });
  }
  const auto ends = [&](const std::string& id, WallMicros created) { return may_be_unsaved(created) && !working.contains(id); };
  std::vector<metadata::Record> stored;
  const auto read_stored = [&](const metadata::RecordFollower::Records& records, metadata::RecordFollower::Version) {
    for (const metadata::Record& record : live.accounts()) {
      if (const auto found = records.find(record.key()); found != records.end()) stored.push_back(found->second);
    }
  };
  CO_CHECK(co_await services_.metadata.follower().look(services_.soon(), read_stored));
  for (metadata::Record& record : stored) {
    if (!end_credentials(record, ends)) continue;
    CO_CHECK(co_await services_.metadata.follower().replace(services_.soon(), record.key(), record.revision(), record.value()));
    log_revoked(record.key());
  }
  co_return Result<void>();
}

task<Result<void>> LostRevocations::revoke_accounts(Snapshot live) {
  const ValuesByName first = accounts_by_key(first_), last = accounts_by_key(last_);
  std::set<std::string> changed = changed_names(first, last);
  // A snapshot lacks a tenant's document key and the revisions, so those that may be written are read again.
  std::map<std::string, metadata::Record> stored;
  const auto read_stored = [&](const metadata::RecordFollower::Records& records, metadata::RecordFollower::Version) {
    for (const std::string& key : changed) {
      if (const auto found = records.find(key); found != records.end()) stored[key] = found->second;
    }
    // Such as an MFA device that was enabled in the lost period.
    for (const auto& [key, value] : last) {
      if (!first.contains(key) && !records.contains(key)) stored[key].set_key(key);
    }
  };
  CO_CHECK(co_await services_.metadata.follower().look(services_.soon(), read_stored));
  const gateway::iam::SecretBox& box = services_.directory.secrets();
  const Convert open = [&](std::string& secret, const std::string& owner) {
    const auto opened = box.open(secret, owner);
    secret = opened ? *opened : std::string();
  };
  const Convert seal = [&](std::string& secret, const std::string& owner) {
    if (!secret.empty()) secret = box.seal(secret, owner, services_.rng);
  };
  for (metadata::Record& record : *live.mutable_accounts()) {
    if (!stored.contains(record.key())) continue;
    record = stored.at(record.key());
    CO_CHECK(convert_account_secrets(record, open));
  }
  const ValuesByName before = accounts_by_key(live);
  keep_common_credentials(live, last_);
  for (const auto& [key, value] : accounts_by_key(live)) {
    if (!stored.contains(key) || (before.contains(key) && before.at(key) == value)) continue;
    metadata::Record& record = stored.at(key);
    record.set_value(value);
    CO_CHECK(convert_account_secrets(record, seal));
    CO_CHECK(co_await services_.metadata.follower().replace(services_.soon(), key, record.revision(), record.value()));
    log_revoked(key);
  }
  co_return co_await services_.directory.catch_up(services_.soon());
}

task<Result<void>> LostRevocations::revoke_rights(const metadata::Bucket& live, const metadata::Bucket& stored,
                                                  const metadata::Bucket& first, const metadata::Bucket& last) {
  metadata::Bucket kept = live;
  keep_common_rights(kept, last);
  for (int number = metadata::DocumentKind_MIN; number <= metadata::DocumentKind_MAX; ++number) {
    if (!metadata::DocumentKind_IsValid(number)) continue;
    const auto kind = static_cast<metadata::DocumentKind>(number);
    const auto content = [kind](const metadata::Bucket& bucket) {
      const std::string* const found = find_document(bucket, kind);
      return found == nullptr ? std::string() : *found;
    };
    if (content(first) == content(last) || content(kept) == content(live)) continue;
    metadata::Command command;
    metadata::SetDocument& set = *command.mutable_set_document();
    set.set_bucket(live.id());
    set.set_kind(kind);
    set.set_content(content(kept));
    if (kind == metadata::DOCUMENT_SWIFT) {
      CO_TRY(*set.mutable_content(), co_await with_sealed_secrets(live.id(), set.content()));
    }
    const auto listed = std::ranges::find(stored.documents(), kind, &metadata::Document::kind);
    set.set_revision(listed == stored.documents().end() ? 0 : listed->revision());
    CO_TRY(const auto result, co_await services_.metadata.commit(services_.soon(), std::move(command)));
    if (result.outcome() != metadata::APPLIED) co_return Error(Errc::conflict, live.name() + " was changed meanwhile");
    log_revoked(fmt::format("{} of {}", metadata::DocumentKind_Name(kind), live.name()));
  }
  co_return Result<void>();
}

task<Result<std::string>> LostRevocations::with_sealed_secrets(metadata::BucketId bucket, std::string kept) {
  CO_TRY(const auto document, co_await services_.metadata.document(services_.soon(), bucket, metadata::DOCUMENT_SWIFT));
  gateway::objects::Container container, sealed;
  if (!container.ParseFromString(kept) || !sealed.ParseFromString(document.content())) co_return std::string();
  for (const metadata::Pair& secret : std::exchange(*container.mutable_secrets(), {})) {
    const auto found = std::ranges::find(sealed.secrets(), secret.name(), &metadata::Pair::name);
    if (found != sealed.secrets().end()) *container.add_secrets() = *found;
  }
  co_return container.SerializeAsString();
}

task<Result<void>> LostRevocations::revoke_links(Snapshot live) {
  namespace links = gateway::links;
  gateway::usage::Books books(services_.metadata, services_.data, std::string(links::kLinksBucket));
  links::Store store(books, services_.clock, services_.rng);
  const ValuesByName before = links_by_id(live);
  std::set<std::uint64_t> disks;
  for (const metadata::Bucket& bucket : live.buckets()) disks.insert(bucket.id());
  keep_common_links(live, last_, disks);
  const ValuesByName after = links_by_id(live);
  const std::set<std::string> changed = changed_names(links_by_id(first_), links_by_id(last_));
  for (const auto& [id, saved] : before) {
    links::Record link, kept;
    if (!link.ParseFromString(saved)) continue;
    if (!changed.contains(id) && (after.contains(id) || !may_be_unsaved(link.created_us()))) continue;
    if (!after.contains(id) || !kept.ParseFromString(after.at(id))) {
      CO_CHECK(co_await store.erase(services_.soon(), links::IndexEntry(link)));
      log_revoked("the share link " + id);
      continue;
    }
    // The index lists a link under its creator, and the memberships of this history count.
    const links::Store::Edit limit = [&kept](links::Record& record) {
      links::Record own = std::exchange(record, kept);
      record.mutable_creator()->Swap(own.mutable_creator());
      record.mutable_former_creators()->Swap(own.mutable_former_creators());
      record.set_allocated_membership(own.release_membership());
      record.set_downloads(std::max(record.downloads(), own.downloads()));
    };
    CO_CHECK(co_await store.update(services_.soon(), id, limit));
  }
  co_return Result<void>();
}

// One that was destroyed is only disabled: nothing that cannot be undone is done without the operator.
task<Result<void>> LostRevocations::disable_keys() {
  Snapshot disabled;
  for (const SavedKey& key : first_.keys()) {
    const auto has_ended = [&key](const SavedKey& later) {
      return later.tenant() == key.tenant() && later.name() == key.name() && later.created_us() == key.created_us() &&
             later.state() != gateway::data::KEY_ENABLED;
    };
    if (key.state() != gateway::data::KEY_ENABLED || std::ranges::none_of(last_.keys(), has_ended)) continue;
    (*disabled.add_keys() = key).set_state(gateway::data::KEY_DISABLED);
    log_revoked(fmt::format("the encryption key {}/{}", key.tenant(), key.name()));
  }
  Notes none;
  co_return co_await restore_key_states(services_, disabled, disabled, none);
}

}  // namespace

task<Result<void>> repeat_revocations(const Services& services, Definition definition, std::string first, std::string last,
                                      WallMicros created_after, WallMicros created_before) {
  CO_TRY(Snapshot earlier, parse_snapshot(first));
  CO_TRY(Snapshot later, parse_snapshot(last));
  LostRevocations lost(services, std::move(earlier), std::move(later), created_after, created_before);
  co_return co_await lost.repeat(definition);
}

}  // namespace gabion::backup::restore
