#include "maintenance/backup/restore/capture.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "common/log.h"
#include "gateway/data/keys/known_keys.h"
#include "gateway/favorites/store.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/iam/record_names.h"
#include "gateway/iam/secret_box.h"
#include "gateway/links/store.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/container_secrets.h"
#include "gateway/upkeep/claims.h"
#include "gateway/usage/books.h"
#include "maintenance/backup/restore/jobs.h"
#include "maintenance/backup/restore/omissions.h"
#include "maintenance/backup/restore/snapshot.h"
#include "maintenance/remotes/alarm_record.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::backup::restore {
namespace {

// As `restore enable-rules` would, so that a restore from this snapshot holds them in its turn.
void add_held_rules(const std::map<metadata::BucketId, metadata::Bucket>& held, Snapshot& out) {
  for (metadata::Bucket& bucket : *out.mutable_buckets()) {
    const auto rules = held.find(bucket.id());
    if (rules == held.end()) continue;
    for (const metadata::Document& document : rules->second.documents()) {
      if (find_document(bucket, document.kind()) == nullptr) *bucket.add_documents() = document;
    }
  }
}

void add_if_unfinished(Job job, Snapshot& out) {
  UnfinishedRestore restore;
  restore.set_job(job.id());
  restore.set_is_running(job.state() == STATE_RUNNING && !job.has_ended_as());
  if (job.state() == STATE_RUNNING) job.set_state(restore.is_running() ? STATE_INCOMPLETE : job.ended_as());
  if (!leaves_data_missing(job)) return;
  for (const metadata::Bucket& bucket : out.buckets()) {
    const bool is_its =
        job.bucket().empty() ? job.tenant().empty() || job.tenant() == bucket.owner() : job.bucket() == bucket.name();
    if (is_its && bucket.created_us() <= job.started_us()) restore.add_buckets(bucket.id());
  }
  if (!restore.buckets().empty()) *out.add_unfinished() = std::move(restore);
}

}  // namespace

class Capture::Reader {
 public:
  Reader(Needs needs, std::string tenant, std::string bucket)
      : needs_(std::move(needs)),
        tenant_(std::move(tenant)),
        bucket_(std::move(bucket)),
        box_(needs_.master),
        records_(needs_.metadata, needs_.clock, "") {}

  task<Result<std::string>> snapshot(Context ctx);
  task<Result<std::string>> destructions(Context ctx);

 private:
  using Pages = google::protobuf::RepeatedPtrField<std::string>;

  struct Cached {
    std::uint64_t revision = 0;
    std::string content;
  };

  bool is_cluster() const { return tenant_.empty() && bucket_.empty(); }
  bool covers(const std::string& tenant) const { return is_cluster() || owners_.contains(tenant); }
  bool covers(const metadata::Bucket& bucket) const;

  task<Result<void>> add_buckets(Context ctx, Snapshot& out);
  std::vector<Job> restores() const;
  task<Result<std::map<metadata::BucketId, metadata::Bucket>>> read_held_rules(Context ctx);
  task<Result<std::vector<std::string>>> read_pages(Context ctx, std::string name, std::string prefix);
  // The pages of a hidden bucket that belong to the disks in the scope. Each is a Record.
  template <class Record>
  task<Result<void>> add_pages(Context ctx, std::string name, std::string prefix, Pages& out);
  task<Result<void>> add_remotes(Context ctx, Snapshot& out);
  Result<void> add_accounts(Snapshot& out);
  Result<void> add_keys(Snapshot& out) const;
  void add_alarms(Snapshot& out) const;
  void open_documents(Snapshot& out) const;

  const Needs needs_;
  const std::string tenant_, bucket_;
  const gateway::iam::SecretBox box_;
  gateway::upkeep::Claims records_;
  std::map<std::string, Cached> cache_, previous_;  // documents and pages, of this snapshot and of the one before
  std::set<std::string> owners_;                    // the tenants in a scope that is not the cluster
  std::set<metadata::BucketId> buckets_;
  std::map<std::string, std::string> document_keys_;  // by tenant
};

bool Capture::Reader::covers(const metadata::Bucket& bucket) const {
  if (bucket.name().starts_with('$')) return false;
  return (bucket_.empty() || bucket.name() == bucket_) && (tenant_.empty() || bucket.owner() == tenant_);
}

// Buckets are read before the accounts, so that the owner and the keys of every bucket are in the snapshot.
task<Result<std::string>> Capture::Reader::snapshot(Context ctx) {
  Snapshot out;
  out.set_format(kSnapshotFormat);
  previous_ = std::exchange(cache_, {});
  // First, because a rule is set in its bucket before its hold is erased.
  CO_TRY(const auto held, co_await read_held_rules(ctx));
  CO_CHECK(co_await add_buckets(ctx, out));
  add_held_rules(held, out);
  CO_CHECK(co_await add_pages<gateway::links::Record>(ctx, std::string(gateway::links::kLinksBucket),
                                                      std::string(gateway::links::kLinkPages), *out.mutable_links()));
  CO_CHECK(co_await add_pages<gateway::favorites::Record>(ctx, std::string(gateway::favorites::kFavoritesBucket), std::string(),
                                                          *out.mutable_favorites()));
  previous_.clear();
  CO_CHECK(co_await add_remotes(ctx, out));
  CO_TRY(const auto cluster, co_await needs_.metadata.cluster_state(ctx));
  out.set_cluster(cluster.state.cluster_id());
  *out.mutable_classes() = cluster.state.classes();
  *out.mutable_tiers() = cluster.state.tiers();
  CO_CHECK(co_await records_.catch_up(ctx));
  for (const Job& job : restores()) add_if_unfinished(job, out);
  CO_CHECK(add_accounts(out));
  CO_CHECK(add_keys(out));
  if (is_cluster()) {
    for (const auto& [key, stored] : records_.all()) note_service(key, stored.value, out);
    add_alarms(out);
  }
  open_documents(out);
  co_return out.SerializeAsString();
}

task<Result<std::string>> Capture::Reader::destructions(Context ctx) {
  Snapshot out;
  out.set_format(kSnapshotFormat);
  CO_CHECK(co_await records_.catch_up(ctx));
  CO_CHECK(add_keys(out));
  co_return out.SerializeAsString();
}

task<Result<void>> Capture::Reader::add_buckets(Context ctx, Snapshot& out) {
  CO_TRY(std::vector<metadata::Bucket> all, co_await needs_.metadata.buckets(ctx));
  buckets_.clear();
  if (!tenant_.empty()) owners_.insert(tenant_);
  for (metadata::Bucket& bucket : all) {
    if (!covers(bucket)) continue;
    google::protobuf::RepeatedPtrField<metadata::Document> listed;
    listed.Swap(bucket.mutable_documents());
    for (const metadata::Document& document : listed) {
      const std::string name = fmt::format("document/{}/{}", bucket.id(), static_cast<int>(document.kind()));
      Cached cached = std::move(previous_[name]);
      if (cached.revision != document.revision()) {
        auto read = co_await needs_.metadata.document(ctx, bucket.id(), document.kind());
        if (!read && read.error().code == Errc::not_found) continue;  // removed since the listing
        if (!read) co_return read.error();
        cached.revision = read->revision();
        cached.content = std::move(*read->mutable_content());
      }
      metadata::Document& saved = *bucket.add_documents();
      saved.set_kind(document.kind());
      saved.set_content(cached.content);
      cache_[name] = std::move(cached);
    }
    bucket.clear_generation();
    owners_.insert(bucket.owner());
    buckets_.insert(bucket.id());
    *out.add_buckets() = std::move(bucket);
  }
  // The destruction of a deleted bucket's tenant or keys must still reach its backup.
  if (!bucket_.empty() && owners_.empty()) {
    owners_.emplace(gateway::objects::parse_bucket_name(bucket_, gateway::iam::kDefaultTenant).tenant);
  }
  co_return Result<void>();
}

std::vector<Job> Capture::Reader::restores() const {
  std::vector<Job> jobs;
  for (const auto& [key, stored] : records_.all()) {
    if (key.starts_with(kJobRecords) && !jobs.emplace_back().ParseFromString(stored.value)) jobs.pop_back();
  }
  return jobs;
}

task<Result<std::map<metadata::BucketId, metadata::Bucket>>> Capture::Reader::read_held_rules(Context ctx) {
  std::map<metadata::BucketId, metadata::Bucket> held;
  CO_CHECK(co_await records_.catch_up(ctx));
  for (const Job& job : restores()) {
    if (!leaves_rules_off(job)) continue;
    CO_TRY(const auto pages, co_await read_pages(ctx, std::string(kRestoresBucket), held_pages(job.id())));
    for (const std::string& page : pages) {
      metadata::Bucket rules;
      if (!rules.ParseFromString(page)) co_return Error(Errc::corrupt, "cannot decode the held rules of " + job_name(job.id()));
      held[rules.id()] = rules;
    }
  }
  co_return held;
}

template <class Record>
task<Result<void>> Capture::Reader::add_pages(Context ctx, std::string name, std::string prefix, Pages& out) {
  CO_TRY(auto pages, co_await read_pages(ctx, name, std::move(prefix)));
  for (std::string& page : pages) {
    Record record;
    if (!record.ParseFromString(page)) co_return Error(Errc::corrupt, "cannot decode a page of " + name);
    if (buckets_.contains(record.bucket())) *out.Add() = std::move(page);
  }
  co_return Result<void>();
}

task<Result<std::vector<std::string>>> Capture::Reader::read_pages(Context ctx, std::string name, std::string prefix) {
  std::vector<std::string> out;
  const auto bucket = co_await needs_.metadata.bucket(ctx, name);
  if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
  if (!bucket) co_return out;
  gateway::usage::Books books(needs_.metadata, needs_.data, name);
  metadata::ListRequest request;
  request.bucket = bucket->id();
  request.prefix = prefix;
  for (bool more = true; more;) {
    CO_TRY(const metadata::ObjectPage page, co_await needs_.metadata.list_objects(ctx, request));
    for (const metadata::ListedObject& object : page.objects) {
      const std::string path = fmt::format("{}/{}", name, object.key);
      Cached cached = std::move(previous_[path]);
      if (cached.revision != object.modified) {
        auto read = co_await books.read(ctx, object.key);
        if (!read && read.error().code == Errc::not_found) continue;  // removed since the listing
        if (!read) co_return read.error();
        cached.revision = object.modified;
        cached.content = *std::move(read);
      }
      out.push_back(cached.content);
      cache_[path] = std::move(cached);
    }
    request.after = page.last;
    request.broken_off = page.broken_off;
    more = page.truncated;
  }
  co_return out;
}

task<Result<void>> Capture::Reader::add_remotes(Context ctx, Snapshot& out) {
  if (!bucket_.empty()) co_return Result<void>();
  CO_TRY(const std::vector<remotes::Remote> all, co_await needs_.remotes.list(ctx));
  for (const remotes::Remote& remote : all) {
    if (!covers(remote.tenant)) continue;
    SavedRemote& saved = *out.add_remotes();
    saved.set_name(remote.name);
    saved.set_tenant(remote.tenant);
    saved.set_url(remote.settings.url);
    saved.set_region(remote.settings.region);
    saved.set_access_key(remote.settings.access_key);
    saved.set_secret_key(remote.settings.secret_key);
    saved.set_session_token(remote.settings.session_token);
    saved.set_ca_text(remote.settings.ca_text);
    CO_TRY(*saved.mutable_lineage(), co_await needs_.remotes.places().ownership().holds().lineage(ctx, remote.name));
  }
  co_return Result<void>();
}

// A bucket's backup has no credentials: only its tenant's record without access keys, and the bucket's limits.
Result<void> Capture::Reader::add_accounts(Snapshot& out) {
  namespace iam = gateway::iam;
  // A secret that no master key opens is of no use in this cluster either, and must not stop the backup.
  const Convert open = [this](std::string& secret, const std::string& owner) {
    auto opened = box_.open(secret, owner);
    if (!opened) LOG(warn, "backup", "a secret cannot be decrypted with any master key", field("owner", owner));
    secret = opened ? *std::move(opened) : std::string();
  };
  std::set<std::string, std::less<>> ids;
  if (covers(std::string(iam::kDefaultTenant))) ids.emplace(iam::kDefaultTenant);
  for (const auto& [key, stored] : records_.all()) {
    iam::Tenant tenant;
    if (iam::parse_record_name(key).kind != "tenant" || !tenant.ParseFromString(stored.value)) continue;
    if (covers(tenant.name())) ids.insert(tenant.id());
  }
  document_keys_.clear();
  for (const auto& [key, stored] : records_.all()) {
    const iam::RecordName name = iam::parse_record_name(key);
    if (name.kind.empty() || name.kind == "used" || !(is_cluster() || (name.kind != "gone" && ids.contains(name.tenant))))
      continue;
    const bool is_limits = name.kind == "bucket" && name.name == gateway::objects::name_in_tenant(bucket_);
    if (!bucket_.empty() && name.kind != "tenant" && !is_limits) continue;
    metadata::Record& record = *out.add_accounts();
    record.set_key(key);
    record.set_value(stored.value);
    note_one_time_secrets(record, out);
    TRY_OK(convert_account_secrets(record, open));
    iam::Tenant tenant;
    if (name.kind != "tenant" || !tenant.ParseFromString(record.value())) continue;
    document_keys_[tenant.name()] = tenant.document_key();
    tenant.clear_document_key();
    if (!bucket_.empty()) {
      tenant.clear_keys();
      tenant.clear_admin_keys();
      tenant.clear_swift();
    }
    record.set_value(tenant.SerializeAsString());
  }
  return {};
}

Result<void> Capture::Reader::add_keys(Snapshot& out) const {
  namespace data = gateway::data;
  data::KnownKeys known;
  for (const auto& [key, stored] : records_.all()) {
    metadata::Record record;
    record.set_key(key);
    record.set_revision(stored.revision);
    if (key.starts_with("kms/")) record.set_value(stored.value);
    known.take(record, needs_.master);
  }
  TRY(const SecretKey ids, unwrap_key(needs_.master, known.ids.value(), data::kIdsPurpose));
  out.set_ids_secret(std::string(as_text(ids.view())));
  for (const auto& [id, key] : known.keys) {
    const data::KeyRecord& record = key->record;
    // The keys of buckets and of the cluster's own books are made again at their first use.
    if (record.bucket() != 0 || record.tenant().starts_with('$') || !covers(record.tenant())) continue;
    SavedKey& saved = *out.add_keys();
    saved.set_tenant(record.tenant());
    saved.set_name(record.name());
    saved.set_state(record.state());
    saved.set_created_us(record.created_us());
    saved.set_delete_at_us(record.delete_at_us());
    if (record.state() == data::KEY_DESTROYED) saved.set_destroyed_us(record.versions().rbegin()->destroyed_us());
  }
  for (const auto& [id, order] : known.destructions) {
    const bool applies = bucket_.empty() || order->bucket().empty() ? covers(order->tenant()) : order->bucket() == bucket_;
    if (order->tenant().empty() || !applies) continue;
    SavedOrder& saved = *out.add_orders();
    saved.set_tenant(order->tenant());
    saved.set_bucket(order->bucket());
    saved.set_bucket_id(order->bucket_number());
    saved.set_object(order->object());
    saved.set_removed_us(order->removed_us());
    saved.set_ordered_us(order->ordered_us());
    saved.set_id(order->id());
    *saved.mutable_nodes() = order->nodes();
  }
  return {};
}

// Settings that cannot be opened must not stop the backup. A restore names them as omitted.
void Capture::Reader::add_alarms(Snapshot& out) const {
  const auto stored = records_.all().find(remotes::kAlarmSettingsRecord);
  SealedAlarms record;
  if (stored == records_.all().end() || !record.ParseFromString(stored->second.value)) return;
  if (auto opened = unwrap(needs_.master, record.sealed(), remotes::kAlarmSettingsPurpose)) out.set_alarms(*std::move(opened));
}

void Capture::Reader::open_documents(Snapshot& out) const {
  for (metadata::Bucket& bucket : *out.mutable_buckets()) {
    for (metadata::Document& document : *bucket.mutable_documents()) {
      gateway::objects::Container container;
      if (document.kind() != metadata::DOCUMENT_SWIFT || !container.ParseFromString(document.content())) continue;
      const auto raw = document_keys_.find(bucket.owner());
      const auto key = SecretKey::from_raw(raw == document_keys_.end() ? std::string() : raw->second);
      google::protobuf::RepeatedPtrField<metadata::Pair> sealed;
      sealed.Swap(container.mutable_secrets());
      for (metadata::Pair& secret : sealed) {
        const std::string purpose = gateway::objects::container_secret_purpose(bucket.name(), secret.name());
        auto opened = key ? unwrap(*key, secret.value(), purpose) : key.error();
        if (!opened) {
          LOG(warn, "backup", "a secret of a Swift container cannot be decrypted", field("bucket", bucket.name()));
          continue;
        }
        secret.set_value(*std::move(opened));
        *container.add_secrets() = std::move(secret);
      }
      document.set_content(container.SerializeAsString());
    }
  }
}

Capture::Capture(Needs needs, std::string tenant, std::string bucket)
    : reader_(std::make_unique<Reader>(std::move(needs), std::move(tenant), std::move(bucket))) {}

Capture::~Capture() = default;

task<Result<std::string>> Capture::snapshot(Context ctx) { return reader_->snapshot(ctx); }

task<Result<std::string>> Capture::destructions(Context ctx) { return reader_->destructions(ctx); }

}  // namespace gabion::backup::restore
