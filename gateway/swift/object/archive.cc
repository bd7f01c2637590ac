#include "gateway/swift/object/archive.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/objects/inner_call.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/object_headers.h"

namespace gabion::gateway::swift {
namespace {

constexpr int kArchiveAttempts = 4;        // while other clients replace the object
constexpr std::size_t kArchivePage = 100;  // enough to get past expired versions that are not swept yet

using OwnerWork = std::function<task<Outcome<>>(const objects::Call& step)>;

task<Outcome<>> as_owner(const Service& service, const objects::Call& call, objects::Step step, std::string_view action,
                         const OwnerWork& work) {
  const objects::BucketRef bucket(call.bucket.record.owner(), step.bucket);
  const std::string key = step.key;
  objects::InnerCall inner(service.layer, call, std::move(step));
  inner.identity = iam::root_of(bucket.tenant);
  inner.limited_by.clear();
  inner.scope.reset();
  const objects::Intent intent(action, key);
  Outcome<> result = co_await service.layer.buckets.open(inner, bucket, intent);
  if (result) result = co_await work(inner);
  co_return co_await inner.finish(std::move(result));
}

std::string archive_prefix(std::string_view key) { return fmt::format("{:03x}{}/", key.size(), key); }

ObjectPath own_path(const objects::Call& call, const std::string& key) {
  return {std::string(objects::name_in_tenant(call.bucket.record.name())), key};
}

ObjectPath archived_path(const objects::Call& call, std::string name) {
  return {call.bucket.container->archive(), std::move(name)};
}

Outcome<> explain_archive_failure(Outcome<> result) {
  if (result || result.error().code != &s3::kNoSuchBucket) return result;
  return Failure(kUnmet, "The container that X-Versions-Location or X-History-Location names does not exist");
}

// With `sequence`, kChangedMeanwhile if the source is another version by now.
task<Outcome<>> copy_as_owner(const Service& service, const objects::Call& call, ObjectPath from, ObjectPath to,
                              std::optional<std::uint64_t> sequence) {
  const objects::Source source = stored_source({call.bucket.record.owner(), from.container}, objects::ObjectRef(from.object));
  objects::CopyOptions options;
  options.write.keeps_writer = true;
  options.describe = [sequence](const objects::OpenObject& object) -> Outcome<metadata::Version> {
    if (sequence && object.version().sequence() != *sequence) return Failure(objects::kChangedMeanwhile);
    return object.version();
  };
  const OwnerWork copy = [&](const objects::Call& step) -> task<Outcome<>> {
    CO_CHECK(co_await service.layer.objects.copy(step, source, to.object, options));
    co_return Outcome<>();
  };
  co_return co_await as_owner(service, call, objects::Step("CopyObject", "COPY", to.container, to.object), "s3:PutObject", copy);
}

task<Outcome<>> remove_archived(const Service& service, const objects::Call& call, const std::string& name) {
  objects::Removal removal;
  removal.object.key = name;
  const objects::RemoveOptions options;
  const OwnerWork remove = [&](const objects::Call& step) -> task<Outcome<>> {
    CO_CHECK(co_await service.layer.objects.remove(step, removal, options));
    co_return Outcome<>();
  };
  objects::Step step("DeleteObject", "DELETE", call.bucket.container->archive(), name);
  co_return co_await as_owner(service, call, std::move(step), "s3:DeleteObject", remove);
}

// Absent if the container does not exist.
task<Outcome<std::optional<objects::KnownBucket>>> peek_archive(const Service& service, const objects::Call& call) {
  const objects::BucketRef archive(call.bucket.record.owner(), call.bucket.container->archive());
  co_return co_await service.layer.buckets.peek(call, archive);
}

// The caller must not get an object that it may not read into a place where it may.
task<Outcome<>> check_archiving(const Service& service, const objects::Call& call, const std::string& key,
                                const metadata::Version& current, const std::string& name) {
  const objects::Objects& objects = service.layer.objects;
  if (objects.allows_in(call, call.bucket, "s3:GetObject", key, current.tags())) co_return Outcome<>();
  CO_TRY(const auto archive, co_await peek_archive(service, call));
  if (!archive || !objects.allows_in(call, *archive, "s3:GetObject", name, current.tags())) co_return Outcome<>();
  co_return Failure(s3::kAccessDenied, "The caller may not read this object, but could read its copy in the archive container");
}

// A deletion that moves the archived object `name` back to `key` needs no Allow for that, but a Deny holds.
task<Outcome<>> check_unarchiving(const Service& service, const objects::Call& call, const std::string& key,
                                  const std::string& name) {
  const objects::Objects& objects = service.layer.objects;
  CO_TRY(const auto archive, co_await peek_archive(service, call));
  const auto is_denied = [&](std::string_view action) { return archive && objects.denies_in(call, *archive, action, name); };
  if (is_denied("s3:GetObject") || is_denied("s3:DeleteObject") || objects.denies_in(call, call.bucket, "s3:PutObject", key)) {
    co_return Failure(s3::kAccessDenied, "The deletion would move an archived object back, which a policy denies to the caller");
  }
  co_return Outcome<>();
}

// Returns the timestamp in the archived name, or 0 if there was no object.
task<Outcome<WallMicros>> archive_current(const Service& service, const objects::Call& call, std::string_view action,
                                          const std::string& key, Conditions& conditions) {
  if (!conditions) conditions.emplace();
  const bool is_pinned = conditions->has_if_sequence();
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const auto current, co_await service.layer.objects.find_changeable(call, action, key));
    if (!is_pinned) conditions->set_if_sequence(current ? current->sequence() : 0);
    if (!current) co_return WallMicros{0};
    const WallMicros modified = object_modified(*current);
    const ObjectPath to = archived_path(call, archive_prefix(key) + timestamp_text(modified));
    CO_CHECK(co_await check_archiving(service, call, key, *current, to.object));
    const auto copied =
        explain_archive_failure(co_await copy_as_owner(service, call, own_path(call, key), to, current->sequence()));
    if (copied) co_return modified;
    const bool has_changed = copied.error().code == &objects::kChangedMeanwhile || copied.error().code == &s3::kNoSuchKey;
    if (!has_changed || attempt == kArchiveAttempts) co_return copied.error();
  }
}

task<Outcome<>> archive_history(const Service& service, const objects::Call& call, const std::string& key,
                                Conditions& conditions) {
  CO_TRY(const WallMicros archived, co_await archive_current(service, call, "s3:DeleteObject", key, conditions));
  // The marker must sort last, also if this node's clock is behind.
  const std::string name =
      archive_prefix(key) + timestamp_text(std::max(service.layer.clock().wall(), archived + kTimestampStep));
  objects::WriteOptions options;
  options.attributes.set_content_type(std::string(kDeleteMarkerType));
  const auto body = objects::text_body({});
  const OwnerWork put = [&](const objects::Call& step) -> task<Outcome<>> {
    CO_CHECK(co_await service.layer.objects.put(step, name, *body, options));
    co_return Outcome<>();
  };
  objects::Step step("PutObject", "PUT", call.bucket.container->archive(), name);
  co_return explain_archive_failure(co_await as_owner(service, call, std::move(step), "s3:PutObject", put));
}

// The newest first.
task<Outcome<std::vector<metadata::ListedObject>>> list_archived(const Service& service, const objects::Call& call,
                                                                 const std::string& key) {
  metadata::ListRequest list;
  list.prefix = archive_prefix(key);
  list.limit = kArchivePage;
  list.reverse = list.attributes = true;
  metadata::ObjectPage page;
  const OwnerWork read = [&](const objects::Call& step) -> task<Outcome<>> {
    CO_TRY(page, co_await service.layer.objects.list(step, list, false));
    co_return Outcome<>();
  };
  objects::Step step("ListObjects", "GET", call.bucket.container->archive());
  const auto listed = co_await as_owner(service, call, std::move(step), "s3:ListBucket", read);
  if (!listed && !is_missing(listed.error())) co_return listed.error();
  const WallMicros now = service.layer.clock().wall();
  std::erase_if(page.objects,
                [&](const metadata::ListedObject& object) { return object.delete_at != 0 && object.delete_at <= now; });
  co_return std::move(page.objects);
}

task<Outcome<bool>> pop_archive(const Service& service, const objects::Call& call, const std::string& key) {
  CO_TRY(const auto archived, co_await list_archived(service, call, key));
  if (archived.empty()) co_return false;
  // A marker is left from history mode. It stands for the object's absence, so deleting that absence restores what came before.
  const bool is_marker = archived.front().content_type == kDeleteMarkerType;
  if (is_marker) {
    CO_TRY(const auto current, co_await service.layer.objects.find_changeable(call, "s3:DeleteObject", key));
    if (current) co_return false;
  }
  const std::size_t previous = is_marker ? 1 : 0;
  for (std::size_t i = 0; i <= previous && i < archived.size(); ++i) {
    CO_CHECK(co_await check_unarchiving(service, call, key, archived[i].key));
  }
  if (previous < archived.size() && archived[previous].content_type != kDeleteMarkerType) {
    const std::string& name = archived[previous].key;
    CO_CHECK(co_await copy_as_owner(service, call, archived_path(call, name), own_path(call, key), std::nullopt));
    CO_CHECK(co_await remove_archived(service, call, name));
  }
  if (is_marker) CO_CHECK(co_await remove_archived(service, call, archived.front().key));
  co_return true;
}

}  // namespace

bool has_archive(const objects::Call& call) { return call.bucket.container && !call.bucket.container->archive().empty(); }

task<Outcome<>> archive_replaced(const Service& service, const objects::Call& call, const std::string& key,
                                 Conditions& conditions) {
  CO_CHECK(co_await archive_current(service, call, "s3:PutObject", key, conditions));
  co_return Outcome<>();
}

task<Outcome<bool>> archive_deletion(const Service& service, const objects::Call& call, const std::string& key,
                                     Conditions& conditions) {
  if (!call.bucket.container->archive_history()) co_return co_await pop_archive(service, call, key);
  CO_CHECK(co_await archive_history(service, call, key, conditions));
  co_return false;
}

objects::Source stored_source(objects::BucketRef bucket, objects::ObjectRef object) {
  objects::Source source;
  source.bucket = std::move(bucket);
  source.object = std::move(object);
  source.options.follow_symlinks = source.options.join_segments = false;
  return source;
}

}  // namespace gabion::gateway::swift
