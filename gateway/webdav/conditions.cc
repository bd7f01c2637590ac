#include "gateway/webdav/conditions.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "common/text.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/properties.h"

namespace gabion::gateway::webdav {
namespace {

constexpr WallMicros kSecondUs = 1'000'000;

Failure unmet(std::string_view header) { return {s3::kPreconditionFailed, fmt::format("The {} header does not hold.", header)}; }

// Empty for a folder, and if there is nothing.
std::string etag_of(const std::optional<objects::Entry>& entry) {
  return entry && !entry->version().etag().empty() && !entry->state().is_folder() ? objects::etag_text(entry->version()) : "";
}

WallMicros last_modified(const metadata::Version& version) { return modification_time(version) / kSecondUs * kSecondUs; }

// Clients set modification times, also into the past, so the time of the write counts unless the date is the one that GET shows.
bool changed_since(const metadata::Version& version, WallMicros date) {
  const WallMicros shown = last_modified(version);
  return date != shown && date < std::max(shown, version.modified_us() / kSecondUs * kSecondUs);
}

bool has_listed_etag(const Resource& resource, std::string_view list, bool accepts_weak) {
  return resource.entry && lists_etag(list, etag_of(resource.entry), accepts_weak);
}

Outcome<> check_http_conditions(const http::RequestHead& head, const Resource& resource) {
  if (const std::string* tags = head.find("if-match")) {
    if (!has_listed_etag(resource, *tags, false)) return unmet("If-Match");
  } else if (const auto date = parse_http_date(head.get("if-unmodified-since"))) {
    if (resource.entry && changed_since(resource.entry->version(), *date)) return unmet("If-Unmodified-Since");
  }
  const bool reads = head.method == "GET" || head.method == "HEAD";
  if (!reads && has_listed_etag(resource, head.get("if-none-match"), true)) return unmet("If-None-Match");
  return {};
}

// Clients of RFC 2518 send the token of any lock that a request touches without naming its URL.
bool is_near(const Resource& resource, std::string_view token) {
  const std::string& path = resource.at.path;
  return resource.locks.find(path, token) != nullptr || resource.locks.find(parent_of(path), token) != nullptr ||
         std::ranges::any_of(resource.locks.below(path), [&](const Lock* lock) { return lock->token() == token; });
}

// A URL outside the disks of the request has no state, and neither has one that the caller may not see.
task<Outcome<bool>> matches(const Service& service, const Resource& resource, const Resource* destination, const IfList& list,
                            const IfCondition& condition) {
  if (list.url.empty()) {
    if (condition.is_etag) co_return has_listed_etag(resource, condition.value, true);
    co_return is_near(resource, condition.value) || (destination != nullptr && is_near(*destination, condition.value));
  }
  auto at = parse_location(list.url);
  for (const Resource* known : {&resource, destination}) {
    if (at && known != nullptr && equals_ignoring_case(at->disk, known->at.disk_in_urls())) at->disk = known->at.disk;
  }
  const Resource* side = at && at->disk == resource.at.disk ? &resource : destination;
  if (!at || side == nullptr || at->disk != side->at.disk) co_return false;
  if (!condition.is_etag) co_return side->locks.find(at->path, condition.value) != nullptr;
  for (const Resource* known : {&resource, destination}) {
    if (known != nullptr && known->at == *at) co_return has_listed_etag(*known, condition.value, true);
  }
  const auto entry = co_await find_entry(service, side->call, at->path);
  if (!entry && entry.error().code != &s3::kAccessDenied) co_return entry.error();
  co_return entry && entry->has_value() && lists_etag(condition.value, etag_of(*entry), true);
}

// Of several shared locks, one is enough.
Outcome<> check_path_locks(const Request& request, const Resource& resource, std::string_view path) {
  const LockTable::Found locks = resource.locks.covering(path);
  if (locks.empty() || std::ranges::any_of(locks, [&](const Lock* lock) { return holds(request, *lock); })) return {};
  return Failure(kLocked).with("href", href_of(resource.at.disk_in_urls(), locks.front()->root(), locks.front()->is_folder()));
}

}  // namespace

bool holds(const Request& request, const Lock& lock) {
  return lock.creator() == request.identity->id && std::ranges::any_of(request.if_lists, [&](const IfList& list) {
           return std::ranges::count(list.conditions, lock.token(), &IfCondition::value) != 0;
         });
}

Outcome<> check_locks(const Request& request, const Resource& resource, Effect effect) {
  const std::string& path = resource.at.path;
  TRY_OK(check_path_locks(request, resource, path));
  if (effect == Effect::create || effect == Effect::remove) TRY_OK(check_path_locks(request, resource, parent_of(path)));
  if (effect != Effect::replace && effect != Effect::remove) return {};
  const std::string* checked = nullptr;
  for (const Lock* lock : resource.locks.below(path)) {
    if (checked == nullptr || *checked != lock->root()) TRY_OK(check_path_locks(request, resource, lock->root()));
    checked = &lock->root();
  }
  return {};
}

task<Outcome<>> check_conditions(const Service& service, const Request& request, const Resource& resource,
                                 const Resource* destination) {
  CO_CHECK(check_http_conditions(request.head, resource));
  for (const IfList& list : request.if_lists) {
    bool all_hold = true;
    for (const IfCondition& condition : list.conditions) {
      CO_TRY(const bool matched, co_await matches(service, resource, destination, list, condition));
      all_hold = all_hold && matched != condition.negated;
    }
    if (all_hold) co_return Outcome<>();
  }
  co_return request.if_lists.empty() ? Outcome<>() : Outcome<>(unmet("If"));
}

bool is_unmodified(const Request& request, const Resource& resource) {
  if (const std::string* tags = request.head.find("if-none-match")) return has_listed_etag(resource, *tags, true);
  const auto date = parse_http_date(request.head.get("if-modified-since"));
  return date && resource.entry && !changed_since(resource.entry->version(), *date);
}

bool range_applies(const Request& request, const Resource& file) {
  const std::string* validator = request.head.find("if-range");
  if (validator == nullptr) return true;
  const auto date = parse_http_date(*validator);
  return date ? file.entry && *date == last_modified(file.entry->version()) : has_listed_etag(file, *validator, false);
}

std::optional<std::uint64_t> checked_revision(const Request& request, const Resource& resource) {
  const http::RequestHead& head = request.head;
  const bool has_etag = std::ranges::any_of(
      request.if_lists, [](const IfList& list) { return std::ranges::any_of(list.conditions, &IfCondition::is_etag); });
  const bool is_conditional = has_etag || head.find("if-match") || head.find("if-none-match") || head.find("if-unmodified-since");
  const bool is_locked = !resource.locks.covering(resource.at.path).empty() ||
                         !resource.locks.held_by(request.identity->id, resource.at.path).empty();
  if (!(is_conditional || is_locked) || !resource.entry || resource.is_folder()) return std::nullopt;
  return resource.entry->state().revision();
}

}  // namespace gabion::gateway::webdav
