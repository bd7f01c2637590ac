#include "gateway/webdav/resource.h"

#include <utility>

#include "gateway/webdav/properties.h"

namespace gabion::gateway::webdav {

task<Outcome<>> open_disk(const Service& service, objects::Call& call, const std::string& disk) {
  if (!objects::is_addressable_bucket_name(disk) || disk.find(':') != std::string::npos) co_return Failure(objects::kNoSuchDisk);
  const objects::BucketRef ref("", disk);
  auto opened = co_await service.layer.disks.open(call, ref);
  if (opened || opened.error().code != &objects::kNoSuchDisk || !disk.starts_with("home-")) co_return opened;
  CO_CHECK(co_await service.layer.disks.sign_in(call));
  co_return co_await service.layer.disks.open(call, ref);
}

task<Outcome<std::optional<objects::Entry>>> find_entry(const Service& service, const objects::Call& call, std::string path) {
  const auto ref = objects::NodeRef::by_path(std::move(path));
  auto found = co_await service.layer.trees.find(call, ref);
  if (found) co_return std::optional(*std::move(found));
  if (found.error().code != &s3::kNoSuchKey) co_return found.error();
  co_return std::optional<objects::Entry>();
}

task<Outcome<Resource>> look_up(const Service& service, const objects::Call& call, Location at) {
  Resource resource(call, std::move(at));
  CO_TRY(resource.entry, co_await find_entry(service, call, resource.at.path));
  CO_TRY(resource.locks, co_await service.locks.read(call));
  co_return resource;
}

task<Outcome<std::string>> find_parent(const Service& service, const Resource& resource) {
  if (resource.entry) co_return resource.entry->state().parent();
  const std::string folder(objects::folder_of(resource.at.path));
  if (folder.empty()) co_return std::string();
  CO_TRY(const auto parent, co_await find_entry(service, resource.call, folder));
  if (!parent || !parent->state().is_folder()) co_return Failure(kNoParent);
  co_return parent->state().node();
}

task<Outcome<>> authorize(const Service& service, const objects::Call& call, std::string_view action, std::string key) {
  if (key.empty()) {
    co_return service.layer.disks.role(call) >= objects::ROLE_EDITOR ? Outcome<>() : Outcome<>(Failure(s3::kAccessDenied));
  }
  const objects::ObjectRef object(std::move(key));
  co_return co_await service.layer.objects.authorize(call, action, object);
}

task<Outcome<>> save_properties(const Service& service, const objects::Call& call, std::string key, metadata::Version version,
                                const StoredProperties& properties, std::optional<std::int64_t> mtime_ns) {
  set_stored_properties(version, properties);
  objects::Change change;
  change.seen = &version;
  metadata::ChangeVersion::Attributes& attributes = change.attributes.emplace();
  attributes.set_content_type(version.content_type());
  *attributes.mutable_headers() = version.headers();
  *attributes.mutable_user_metadata() = version.user_metadata();
  attributes.set_delete_at_us(version.delete_at_us());
  if (mtime_ns) attributes.set_mtime_ns(*mtime_ns);
  const objects::ObjectRef object(std::move(key));
  co_return co_await service.layer.objects.update(call, object, change);
}

task<void> drop_locks(const Service& service, const Resource& resource, bool itself, bool is_set_aside) {
  constexpr WallMicros kSaveMicros = 30'000'000;
  // Only those that the request has seen: a later lock may be of another file at the same path.
  LockTable::Found ending = resource.locks.below(resource.at.path);
  for (const Lock* lock : resource.locks.covering(resource.at.path)) {
    if (itself && lock->root() == resource.at.path) ending.push_back(lock);
  }
  if (ending.empty()) co_return;
  const Locks::Edit edit = [&](LockTable& table) {
    const WallMicros reserved_until = is_set_aside ? service.layer.clock().wall() + kSaveMicros : 0;
    for (const Lock* lock : ending) {
      // Another holder of a shared lock is not saving, and must not keep the name from the caller.
      const bool is_own = resource.call.identity && resource.call.identity->id == lock->creator();
      if (lock->root() == resource.at.path) table.retain(lock->token(), is_own ? reserved_until : 0);
      table.remove(lock->token());
    }
    return Outcome<>();
  };
  co_await service.locks.change(resource.call, edit);
}

}  // namespace gabion::gateway::webdav
