#include "maintenance/backup/restore/buckets.h"

#include <fmt/format.h>

#include <utility>

#include "gateway/favorites/store.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/record_names.h"
#include "gateway/links/store.h"
#include "gateway/objects/container.pb.h"
#include "gateway/objects/container_secrets.h"
#include "gateway/upkeep/notifications.pb.h"
#include "gateway/usage/books.h"

namespace gabion::backup::restore {
namespace {

bool is_rule(metadata::DocumentKind kind) {
  return kind == metadata::DOCUMENT_LIFECYCLE || kind == metadata::DOCUMENT_NOTIFICATION ||
         kind == metadata::DOCUMENT_REPLICATION || kind == metadata::DOCUMENT_INVENTORY;
}

// A bucket is created with at most eight documents. These control no access, so they can follow.
bool follows_creation(metadata::DocumentKind kind) {
  return kind == metadata::DOCUMENT_CORS || kind == metadata::DOCUMENT_TAGGING || kind == metadata::DOCUMENT_WEBSITE ||
         kind == metadata::DOCUMENT_LOGGING || kind == metadata::DOCUMENT_REQUEST_PAYMENT ||
         kind == metadata::DOCUMENT_ENCRYPTION;
}

// The journals of a restored bucket have other sequences.
std::string without_journal_heads(const metadata::Document& document) {
  gateway::upkeep::Notifications all;
  if (document.kind() != metadata::DOCUMENT_NOTIFICATION || !all.ParseFromString(document.content())) return document.content();
  for (gateway::upkeep::Notification& notification : *all.mutable_notifications()) notification.clear_start();
  return all.SerializeAsString();
}

task<Result<std::string>> seal_container(const Services& services, std::string content, std::string tenant, std::string name) {
  gateway::objects::Container container;
  if (!container.ParseFromString(content)) co_return content;
  for (metadata::Pair& secret : *container.mutable_secrets()) {
    std::string purpose = gateway::objects::container_secret_purpose(name, secret.name());
    CO_TRY(std::string sealed,
           co_await services.accounts.seal_secret(services.soon(), tenant, secret.value(), std::move(purpose)));
    secret.set_value(std::move(sealed));
  }
  co_return container.SerializeAsString();
}

task<Result<metadata::Command>> creation(const Services& services, const metadata::Bucket& saved, std::string name) {
  CO_TRY(const gateway::iam::TenantPtr tenant, co_await services.accounts.tenant(services.soon(), saved.owner()));
  metadata::Command command;
  metadata::CreateBucket& create = *command.mutable_create_bucket();
  create.set_name(name);
  create.set_owner(saved.owner());
  create.set_account(gateway::iam::owner_record(tenant->data().tenant.id()));
  create.set_maker(saved.maker());
  create.set_versioning(saved.versioning());
  create.set_object_lock(saved.object_lock());
  create.set_disk(metadata::is_disk(saved.id()));
  if (name == saved.name()) create.set_home_of(saved.home_of());
  for (const metadata::Document& document : saved.documents()) {
    if (is_rule(document.kind()) || follows_creation(document.kind())) continue;
    std::string content = document.content();
    if (document.kind() == metadata::DOCUMENT_SWIFT) {
      CO_TRY(content, co_await seal_container(services, std::move(content), saved.owner(), name));
    }
    metadata::Document& added = *create.add_documents();
    added.set_kind(document.kind());
    added.set_content(std::move(content));
  }
  co_return command;
}

}  // namespace

std::string rename_in_policy(std::string policy, std::string_view from, std::string_view to) {
  // An ARN has the bucket after a colon and before the key or its end. JSON may escape the slash.
  for (std::size_t at = 0; (at = policy.find("arn:aws:s3:", at)) != std::string::npos;) {
    const std::size_t end = policy.find_first_of("\"/\\", at);
    if (end == std::string::npos) break;
    const std::size_t begin = policy.rfind(':', end) + 1;
    if (std::string_view(policy).substr(begin, end - begin) == from) policy.replace(begin, end - begin, to);
    at = begin;
  }
  return policy;
}

task<Result<metadata::Bucket>> create_bucket(const Services& services, const metadata::Bucket& saved, std::string name,
                                             WallMicros created, bool may_be_in_use) {
  CO_TRY(metadata::Command command, co_await creation(services, saved, name));
  command.set_time_us(created);
  CO_TRY(const auto result, co_await services.metadata.commit(services.soon(), std::move(command)));
  const metadata::Bucket& bucket = result.bucket();
  if (result.outcome() != metadata::APPLIED && result.outcome() != metadata::BUCKET_EXISTS) {
    co_return Error(Errc::not_found, fmt::format("there is no tenant '{}'", saved.owner()));
  }
  if (bucket.created_us() != created || bucket.owner() != saved.owner()) {
    co_return Error(Errc::already_exists, fmt::format("another bucket has the name '{}'", name));
  }
  metadata::Bucket rest;
  rest.set_id(bucket.id());
  for (const metadata::Document& document : saved.documents()) {
    if (follows_creation(document.kind())) *rest.add_documents() = document;
  }
  if (result.outcome() == metadata::APPLIED || !may_be_in_use) CO_CHECK(co_await apply_rules(services, rest));
  if (saved.mfa_delete() && !bucket.mfa_delete()) {
    metadata::Command guard;
    metadata::SetVersioning& set = *guard.mutable_set_versioning();
    set.set_bucket(bucket.id());
    set.set_versioning(bucket.versioning());
    set.set_object_lock(bucket.object_lock());
    set.set_mfa_delete(true);
    CO_CHECK(co_await services.metadata.commit(services.soon(), std::move(guard)));
  }
  co_return bucket;
}

metadata::Bucket held_rules(const metadata::Bucket& saved, const metadata::Bucket& made) {
  metadata::Bucket rules;
  rules.set_id(made.id());
  rules.set_name(made.name());
  for (const metadata::Document& document : saved.documents()) {
    // A copy that replicated to the destination of the original would overwrite its replicas.
    const bool would_clash = document.kind() == metadata::DOCUMENT_REPLICATION && made.name() != saved.name();
    if (is_rule(document.kind()) && !would_clash) *rules.add_documents() = document;
  }
  return rules;
}

task<Result<void>> apply_rules(const Services& services, const metadata::Bucket& rules) {
  for (const metadata::Document& document : rules.documents()) {
    metadata::Command command;
    metadata::SetDocument& set = *command.mutable_set_document();
    set.set_bucket(rules.id());
    set.set_kind(document.kind());
    set.set_content(without_journal_heads(document));
    set.set_revision(0);
    CO_CHECK(co_await services.metadata.commit(services.soon(), std::move(command)));
  }
  co_return Result<void>();
}

task<Result<void>> restore_links(const Services& services, const Snapshot& snapshot,
                                 const std::map<metadata::BucketId, metadata::Bucket>& disks) {
  namespace links = gateway::links;
  gateway::usage::Books books(services.metadata, services.data, std::string(links::kLinksBucket));
  links::Store store(books, services.clock, services.rng);
  for (const std::string& saved : snapshot.links()) {
    links::Record link;
    if (!link.ParseFromString(saved)) co_return Error(Errc::corrupt, "cannot decode a share link of the snapshot");
    const auto disk = disks.find(link.bucket());
    if (disk == disks.end()) continue;
    link.set_bucket(disk->second.id());
    const auto there = co_await store.read(services.soon(), link.id());
    if (!there && there.error().code != Errc::not_found) co_return there.error();
    if (there && there->bucket() == link.bucket()) continue;
    // The link of the deleted disk may not be swept yet.
    if (there) CO_CHECK(co_await store.erase(services.soon(), links::IndexEntry(*there)));
    auto inserted = co_await store.insert(services.soon(), link);
    if (!inserted && inserted.error().code == Errc::conflict) {  // an interrupted attempt has left the index page
      CO_CHECK(co_await store.erase(services.soon(), links::IndexEntry(link)));
      inserted = co_await store.insert(services.soon(), link);
    }
    CO_CHECK(inserted);
  }
  co_return Result<void>();
}

task<Result<void>> restore_favorites(const Services& services, const Snapshot& snapshot,
                                     const std::map<metadata::BucketId, metadata::Bucket>& disks) {
  namespace favorites = gateway::favorites;
  favorites::Store store(services.metadata, services.data, services.clock, services.rng);
  for (const std::string& page : snapshot.favorites()) {
    favorites::Record saved;
    if (!saved.ParseFromString(page)) co_return Error(Errc::corrupt, "cannot decode the favorites of the snapshot");
    const auto disk = disks.find(saved.bucket());
    if (disk == disks.end()) continue;
    saved.set_bucket(disk->second.id());
    favorites::Record empty = saved;
    empty.clear_nodes();
    const favorites::Store::Edit fill = [&saved](favorites::Record& record) {
      if (record.nodes().empty()) record = saved;
    };
    CO_CHECK(co_await store.update(services.soon(), std::move(empty), fill));
  }
  co_return Result<void>();
}

task<Result<void>> remove_bucket(const Services& services, const metadata::Bucket& bucket) {
  metadata::ListRequest request;
  request.bucket = bucket.id();
  for (bool more = true; more;) {
    CO_TRY(const metadata::ObjectPage page, co_await services.metadata.list_objects(services.soon(), request));
    for (const metadata::ListedObject& object : page.objects) {
      metadata::Command command;
      command.mutable_delete_object()->set_bucket(bucket.id());
      command.mutable_delete_object()->set_key(object.key);
      CO_CHECK(co_await services.metadata.commit(services.soon(), std::move(command)));
    }
    request.after = page.last;
    request.broken_off = page.broken_off;
    more = page.truncated;
  }
  metadata::Command command;
  command.mutable_delete_bucket()->set_name(bucket.name());
  CO_TRY(const auto result, co_await services.metadata.commit(services.soon(), std::move(command)));
  if (result.outcome() == metadata::BUCKET_NOT_EMPTY) co_return Error(Errc::unavailable, bucket.name() + " is still written to");
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
