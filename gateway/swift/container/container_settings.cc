#include "gateway/swift/container/container_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/storage_classes.h"
#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "gateway/objects/acl_users.h"
#include "gateway/objects/container_acl.h"
#include "gateway/objects/container_secrets.h"
#include "gateway/objects/versions.h"
#include "gateway/swift/account/account_settings.h"
#include "gateway/swift/auth/authenticator.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/limits.h"
#include "gateway/swift/ownership.h"

namespace gabion::gateway::swift {
namespace {

// X-Container-Sync-Key among the secrets. Clients expect it back, but nothing uses it.
constexpr std::string_view kSyncKey = "sync-key";

Outcome<std::optional<std::string>> take_container_quota(MetadataChanges& metadata, std::string_view kind) {
  auto item = metadata.extract(fmt::format("quota-{}", kind));
  if (!item) return std::optional<std::string>();
  if (item.mapped() && !parse_u64(*item.mapped())) return bad_request(fmt::format("Invalid {} quota.", kind));
  return std::optional(item.mapped().value_or(""));
}

Outcome<std::optional<std::string>> read_container_acl(const http::RequestHead& head, bool for_writing) {
  const auto text = changed_setting(head, for_writing ? "container-write" : "container-read");
  if (!text) return std::optional<std::string>();
  TRY(std::string acl, objects::clean_container_acl(*text, for_writing));
  return std::optional(std::move(acl));
}

Outcome<> read_archive(const http::RequestHead& head, ContainerChanges& changes) {
  const auto stack = changed_setting(head, "versions-location");
  const auto history = changed_setting(head, "history-location");
  if (!stack && !history) return {};
  changes.archive_history = history && !history->empty();
  if (changes.archive_history && stack && !stack->empty()) {
    return bad_request("Only one of X-Versions-Location or X-History-Location may be specified");
  }
  changes.archive = decode_leniently(changes.archive_history ? *history : stack.value_or(""));
  if (changes.archive->empty() || is_container_name(*changes.archive)) return {};
  return Failure(kUnmet, "The archive location must be a container name, without slashes");
}

Outcome<> apply_container_changes(const ContainerChanges& changes, objects::Container& container) {
  TRY_OK(merge_metadata(*container.mutable_metadata(), changes.metadata));
  TRY_OK(merge_metadata(*container.mutable_secrets(), changes.secrets));
  if (changes.read_acl) container.set_read_acl(*changes.read_acl);
  if (changes.write_acl) container.set_write_acl(*changes.write_acl);
  if (changes.quota_bytes) container.clear_quota_bytes();
  if (changes.quota_objects) container.clear_quota_objects();
  if (const auto bytes = parse_u64(changes.quota_bytes.value_or(""))) container.set_quota_bytes(*bytes);
  if (const auto count = parse_u64(changes.quota_objects.value_or(""))) container.set_quota_objects(*count);
  if (changes.archive) {
    container.set_archive(*changes.archive);
    container.set_archive_history(changes.archive_history);
  }
  return {};
}

// Objects are archived with the root user's rights, so only a caller with all of them may choose where.
task<Outcome<>> check_versioning_choice(const Service& service, const Request& request, const ContainerChanges& changes) {
  const std::string_view stored = request.bucket.container ? request.bucket.container->archive() : std::string_view();
  const std::string_view archive = changes.archive ? *changes.archive : stored;
  if (archive.empty()) co_return Outcome<>();
  if (archive != stored) CO_CHECK(co_await require_account_control(service, request));
  if (archive == request.target.container) co_return bad_request("A container cannot be its own archive location");
  const bool was_enabled = request.bucket.record.versioning() == metadata::VERSIONING_ENABLED;
  if ((changes.archive || changes.versions_enabled) && changes.versions_enabled.value_or(was_enabled)) {
    co_return bad_request("X-Versions-Enabled cannot be combined with X-Versions-Location or X-History-Location");
  }
  co_return Outcome<>();
}

task<Outcome<>> change_versioning(const Service& service, const Request& request, bool enabled) {
  if (enabled == (request.bucket.record.versioning() == metadata::VERSIONING_ENABLED)) co_return Outcome<>();
  objects::VersioningChange change;
  change.versioning = enabled ? metadata::VERSIONING_ENABLED : metadata::VERSIONING_SUSPENDED;
  co_return co_await service.layer.buckets.set_versioning(request, change);
}

void note_container_acl_users(const Service& service, const Request& request, const ContainerChanges& changes,
                              const objects::Container& before, objects::Container& container) {
  if (!changes.read_acl && !changes.write_acl) return;
  const std::string all = container.read_acl() + "," + container.write_acl();
  // A caller that may only remove entries grants nothing by keeping the others.
  const bool grants_again = before.read_acl() == container.read_acl() && before.write_acl() == container.write_acl() &&
                            require_container_control(service, request).has_value();
  std::vector<std::string_view> granted;
  const auto add_granted = [&](std::string_view old_acl, std::string_view acl) {
    const auto earlier = split(old_acl, ',');
    for (const std::string_view entry : split(acl, ',')) {
      if (grants_again || std::ranges::count(earlier, entry) == 0) granted.push_back(entry);
    }
  };
  if (changes.read_acl) add_granted(before.read_acl(), container.read_acl());
  if (changes.write_acl) add_granted(before.write_acl(), container.write_acl());
  objects::note_acl_users(service.authenticator.directory(), request.tenant, split(all, ','), granted,
                          *container.mutable_creators());
}

}  // namespace

bool ContainerChanges::changes_document() const {
  return !metadata.empty() || !secrets.empty() || read_acl || write_acl || quota_bytes || quota_objects || archive;
}

Outcome<ContainerChanges> read_container_changes(const http::RequestHead& head) {
  if (!head.get("x-container-sync-to").empty()) return bad_request("Container sync (X-Container-Sync-To) is not supported");
  ContainerChanges changes;
  TRY(changes.metadata, read_metadata(head, MetadataOf::container));
  for (auto item = changes.metadata.begin(); item != changes.metadata.end();) {
    const auto current = item++;
    if (is_temp_url_key(current->first)) changes.secrets.insert(changes.metadata.extract(current));
  }
  if (const auto key = changed_setting(head, "container-sync-key")) {
    if (key->size() > kMetaValueBytesMax)
      return bad_request(fmt::format("The sync key is longer than {} bytes", kMetaValueBytesMax));
    changes.secrets[std::string(kSyncKey)] = key->empty() ? std::nullopt : std::optional(std::string(*key));
  }
  TRY(changes.quota_bytes, take_container_quota(changes.metadata, "bytes"));
  TRY(changes.quota_objects, take_container_quota(changes.metadata, "count"));
  TRY(changes.read_acl, read_container_acl(head, false));
  TRY(changes.write_acl, read_container_acl(head, true));
  TRY_OK(read_archive(head, changes));
  if (const std::string* enabled = head.find("x-versions-enabled")) changes.versions_enabled = is_true(*enabled);
  return changes;
}

task<Outcome<>> change_container(const Service& service, Request& request, ContainerChanges changes) {
  const objects::Layer& layer = service.layer;
  if (!layer.objects.allows(request, "s3:PutBucketAcl", {})) {
    changes.secrets.clear();
    changes.read_acl = changes.write_acl = std::nullopt;
  }
  if (!changes.secrets.empty()) CO_CHECK(require_container_control(service, request));
  CO_CHECK(co_await check_versioning_choice(service, request, changes));
  for (auto& [name, value] : changes.secrets) {
    if (!value) continue;
    const std::string purpose = objects::container_secret_purpose(request.bucket.record.name(), name);
    auto sealed = co_await service.accounts.seal_secret(request.context, request.tenant, *value, purpose);
    if (!sealed) co_return account_failure(request, sealed.error());
    value = *std::move(sealed);
  }
  const objects::Buckets::ContainerEdit edit = [&](objects::Container& container) -> Outcome<> {
    container.set_changed_us(layer.clock().wall());
    note_key_creators(request, changes.secrets, *container.mutable_creators());
    const objects::Container before = container;
    TRY_OK(apply_container_changes(changes, container));
    note_container_acl_users(service, request, changes, before, container);
    return {};
  };
  CO_CHECK(co_await layer.buckets.change_container(request, edit));
  if (changes.versions_enabled) co_return co_await change_versioning(service, request, *changes.versions_enabled);
  co_return Outcome<>();
}

task<Outcome<>> set_container_headers(const Service& service, Request& request) {
  const metadata::Bucket& bucket = request.bucket.record;
  const objects::Container* const settings = request.bucket.container.get();
  if (settings && !settings->secrets().empty() && require_container_control(service, request)) {
    CO_TRY(Pairs secrets, co_await open_container_secrets(service, request, request.bucket));
    if (const auto key = std::ranges::find(secrets, kSyncKey, &metadata::Pair::name); key != secrets.end()) {
      if (owns_account(service, request)) request.set_header("X-Container-Sync-Key", key->value());
      secrets.erase(key);
    }
    hide_foreign_keys(service, request, true, settings->creators(), secrets);
    set_metadata_headers(request, MetadataOf::container, secrets);
  }
  request.set_header("X-Timestamp", timestamp_text(bucket.created_us()));
  request.set_header("Last-Modified", http_date(whole_second(container_modified(bucket, settings))));
  request.set_header("X-Storage-Policy", storage_policy_of(service, bucket, settings));
  if (objects::keeps_versions(bucket)) {
    request.set_header("X-Versions-Enabled", bucket.versioning() == metadata::VERSIONING_ENABLED ? "True" : "False");
  }
  if (!settings) co_return Outcome<>();
  set_metadata_headers(request, MetadataOf::container, settings->metadata());
  if (settings->has_quota_bytes()) request.set_header("X-Container-Meta-Quota-Bytes", std::to_string(settings->quota_bytes()));
  if (settings->has_quota_objects())
    request.set_header("X-Container-Meta-Quota-Count", std::to_string(settings->quota_objects()));
  if (!settings->archive().empty()) {
    request.set_header(settings->archive_history() ? "X-History-Location" : "X-Versions-Location", quote(settings->archive()));
  }
  if (request.has_token && service.layer.objects.allows(request, "s3:PutBucketAcl", {})) {
    if (!settings->read_acl().empty()) request.set_header("X-Container-Read", settings->read_acl());
    if (!settings->write_acl().empty()) request.set_header("X-Container-Write", settings->write_acl());
  }
  co_return Outcome<>();
}

task<Outcome<Pairs>> open_container_secrets(const Service& service, const objects::Call& call,
                                            const objects::KnownBucket& bucket) {
  iam::CredentialSource& credentials = service.layer.credentials();
  Pairs secrets = bucket.container->secrets();
  for (metadata::Pair& secret : secrets) {
    const std::string purpose = objects::container_secret_purpose(bucket.record.name(), secret.name());
    auto opened = credentials.open_secret(bucket.record.owner(), secret.value(), purpose);
    if (!opened && opened.error().code == Errc::not_found && co_await credentials.catch_up(call.context)) {
      opened = credentials.open_secret(bucket.record.owner(), secret.value(), purpose);
    }
    if (!opened) co_return objects::failure(call, opened.error().within("cannot open a TempURL key").as(Errc::unavailable));
    secret.set_value(*std::move(opened));
  }
  co_return secrets;
}

WallMicros container_modified(const metadata::Bucket& bucket, const objects::Container* settings) {
  return std::max(bucket.created_us(), settings ? settings->changed_us() : 0);
}

std::string storage_policy_of(const Service& service, const metadata::Bucket& bucket, const objects::Container* settings) {
  const bool has_own = settings && settings->has_storage_class();
  return std::string(class_text(has_own ? settings->storage_class() : service.layer.credentials().default_class(bucket.owner())));
}

std::vector<std::string_view> storage_policies(const Service& service) {
  std::vector<std::string_view> names;
  for (const std::string_view name : kStorageClasses) {
    if (service.layer.buckets.has_storage_class(name)) names.push_back(name);
  }
  return names;
}

}  // namespace gabion::gateway::swift
