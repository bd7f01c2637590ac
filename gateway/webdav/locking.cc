// LOCK and UNLOCK.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "gateway/files/files.h"
#include "gateway/webdav/bodies.h"
#include "gateway/webdav/conditions.h"
#include "gateway/webdav/set_aside.h"

namespace gabion::gateway::webdav {
namespace {

constexpr int kGrantAttempts = 8;  // while holders of shared locks replace what is at the path

// A UUID of version 4.
std::string new_lock_token(Rng& rng) {
  const std::uint64_t high = rng.next(), low = rng.next();
  return fmt::format("{}{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}", kLockTokenScheme, high >> 32, high >> 16 & 0xffff, high & 0xfff,
                     (low >> 48 & 0x3fff) | 0x8000, low & 0xffff'ffff'ffff);
}

WallMicros wanted_expiry(const Service& service, const Request& request) {
  return service.layer.clock().wall() + parse_timeout(request.head.get("timeout")) * 1'000'000;
}

task<Outcome<>> respond_with_lock(const Service& service, Request& request, int status, const Lock& lock) {
  const std::string active = active_lock(lock, request.location.disk_in_urls(), service.layer.clock().wall());
  return request.respond_xml(status,
                             fmt::format("<D:prop xmlns:D=\"DAV:\"><D:lockdiscovery>{}</D:lockdiscovery></D:prop>\n", active));
}

task<Outcome<>> refresh_lock(const Service& service, Request& request) {
  if (request.if_lists.empty()) co_return bad_request("LOCK needs a body, or an If header with the lock to refresh.");
  Lock lock;
  const Locks::Edit refresh = [&](LockTable& table) -> Outcome<> {
    const LockTable::Found found = table.covering(request.location.path);
    const auto held = std::ranges::find_if(found, [&](const Lock* each) { return holds(request, *each); });
    if (held == found.end()) return Failure(s3::kPreconditionFailed, "The If header names no lock that the caller has here.");
    lock = **held;
    lock.set_expires_us(wanted_expiry(service, request));
    table.add(lock);
    return {};
  };
  CO_CHECK(co_await service.locks.change(request, refresh));
  co_return co_await respond_with_lock(service, request, 200, lock);
}

task<Outcome<ByteView>> no_bytes() { co_return ByteView(); }

// Locking a free name creates an empty file. Returns false if another client has just created one.
task<Outcome<bool>> create_locked_file(const Service& service, const Request& request, const Resource& target, const Lock& lock,
                                       std::string parent) {
  files::NewFile file;
  file.path = lock.root();
  file.length = 0;
  file.options.conditions.emplace().set_if_none_match_any(true);
  file.options.conditions->set_if_parent(std::move(parent));
  file.options.encryption = inherited_key(service, target);
  co_await bring_back(service, target, *file.options.conditions);
  const auto stored = co_await files::store_file(service.layer, request, &no_bytes, std::move(file));
  if (stored || stored.error().code == &objects::kNameTaken) co_return stored.has_value();
  co_return stored.error();
}

Outcome<Lock> wanted_lock(const Service& service, const Request& request, const Resource& target, std::string_view body) {
  TRY(LockWish wish, parse_lockinfo(body));
  TRY(const Depth depth, parse_depth(request.head.get("depth")));
  if (depth == Depth::one) return bad_request("A lock has Depth: 0 or infinity.");
  Lock lock;
  lock.set_token(new_lock_token(service.layer.rng()));
  lock.set_root(target.at.path);
  lock.set_deep(depth == Depth::infinity);
  lock.set_shared(wish.shared);
  lock.set_creator(request.identity->id);
  lock.set_owner(std::move(wish.owner));
  lock.set_expires_us(wanted_expiry(service, request));
  lock.set_holder(request.identity->kind == iam::Identity::Kind::root ? "root" : request.identity->name);
  return lock;
}

// Replaces an earlier form of the same lock.
Outcome<> add_lock(LockTable& table, const Lock& lock, std::string_view disk) {
  table.remove(lock.token());
  if (const Lock* other = table.conflict_with(lock)) {
    return Failure(kLockConflict).with("href", href_of(disk, other->root(), other->is_folder()));
  }
  if (table.size() >= kLocksPerDiskMax) return Failure(kTooManyLocks);
  const auto is_beside = [&](const Lock* other) { return other->root() == lock.root(); };
  if (std::cmp_greater_equal(std::ranges::count_if(table.covering(lock.root()), is_beside), kLocksPerRootMax)) {
    return Failure(kTooManyLocks, fmt::format("The file or folder has {} locks already.", kLocksPerRootMax));
  }
  table.add(lock);
  return {};
}

task<Outcome<>> check_lockable(const Service& service, const Request& request, const Resource& target) {
  CO_CHECK(co_await authorize(service, request, "s3:PutObject", target.key()));
  co_return co_await check_conditions(service, request, target);
}

// Changes that have not seen the lock can commit until it is fenced. So the lock is granted on what is at the path after that.
struct LockGrant {
  const Service& service;
  const Request& request;
  Resource& target;
  Lock& lock;
  bool may_be_stored = false;

  task<Outcome<>> store_and_fence() {
    lock.set_is_folder(target.is_folder());
    lock.clear_content();
    if (!target.is_folder()) lock.set_content(target.entry ? target.entry->state().content() : 0);
    const Locks::Edit add = [this](LockTable& table) {
      Outcome<> added = add_lock(table, lock, target.at.disk_in_urls());
      if (added) may_be_stored = true;
      return added;
    };
    CO_TRY(const std::uint64_t generation, co_await service.locks.change(request, add));
    co_return co_await service.layer.trees.fence_lock(request, lock.root(), generation);
  }

  // Returns whether it has created the file.
  task<Outcome<bool>> run() {
    for (int attempt = 0; attempt < kGrantAttempts; ++attempt) {
      CO_TRY(std::string parent, co_await find_parent(service, target));
      if (!target.entry) CO_CHECK(check_locks(request, target, Effect::create));
      CO_CHECK(co_await store_and_fence());
      if (!target.entry) {
        CO_TRY(const bool created, co_await create_locked_file(service, request, target, lock, std::move(parent)));
        if (created) co_return true;
      }
      CO_TRY(target.entry, co_await find_entry(service, request, target.at.path));
      CO_CHECK(co_await check_lockable(service, request, target));
      if (!target.entry || target.is_folder() != lock.is_folder()) continue;
      // After the first fence, only the holder of another shared lock can have written.
      if (attempt > 0 || !lock.has_content() || lock.content() == target.entry->state().content()) co_return false;
    }
    co_return Failure(objects::kChangedMeanwhile);
  }
};

}  // namespace

task<Outcome<>> lock_resource(const Service& service, Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  CO_TRY(Resource target, co_await look_up(service, request, request.location));
  CO_CHECK(co_await check_lockable(service, request, target));
  if (is_blank(body)) co_return co_await refresh_lock(service, request);
  CO_TRY(Lock lock, wanted_lock(service, request, target, body));
  request.lock_tokens.push_back(lock.token());
  LockGrant grant{service, request, target, lock};
  const Outcome<bool> created = co_await grant.run();
  if (!created && grant.may_be_stored) co_await service.locks.release(request, lock.token());
  if (!created) co_return created.error();
  request.exchange.set_header("Lock-Token", fmt::format("<{}>", lock.token()));
  co_return co_await respond_with_lock(service, request, *created ? 201 : 200, lock);
}

task<Outcome<>> unlock_resource(const Service& service, Request& request) {
  const std::string_view token = parse_lock_token(request.head.get("lock-token"));
  if (token.empty()) co_return bad_request("UNLOCK needs a Lock-Token header.");
  // The file may have been deleted through another protocol; the lookup only keeps out callers that may not see it.
  CO_CHECK(co_await find_entry(service, request, request.location.path));
  const Locks::Edit release = [&](LockTable& table) -> Outcome<> {
    const Lock* lock = table.find(request.location.path, token);
    if (lock == nullptr) return Failure(kNoSuchLock);
    if (lock->creator() != request.identity->id && service.layer.disks.role(request) != objects::ROLE_MANAGER) {
      return Failure(s3::kAccessDenied, "Only the creator of a lock and the managers of the disk can remove it.");
    }
    table.remove(token);
    return {};
  };
  CO_CHECK(co_await service.locks.change(request, release));
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::webdav
