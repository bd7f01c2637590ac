#include "gateway/favorites/own_favorites.h"

#include <algorithm>
#include <set>
#include <utility>

#include "gateway/objects/page_memory.h"

namespace gabion::gateway::favorites {
namespace {

using objects::Failure;
using objects::Outcome;

constexpr int kFavoritesMax = 500;
constexpr s3::ErrorCode kTooManyFavorites{"TooManyFavorites", 409,
                                          "A user can have at most 500 favorites on a disk. Remove some."};

void drop_favorites(Record& record, const std::set<std::string>& dropped) {
  auto& nodes = *record.mutable_nodes();
  nodes.erase(std::remove_if(nodes.begin(), nodes.end(), [&](const std::string& node) { return dropped.contains(node); }),
              nodes.end());
}

}  // namespace

Outcome<Record> OwnFavorites::empty_record() const {
  const iam::Identity& who = *call_.identity;
  if (layer_.disks.role(call_) == objects::ROLE_NONE) return Failure(s3::kAccessDenied);
  if (who.kind == iam::Identity::Kind::role || who.kind == iam::Identity::Kind::federated) {
    return Failure(s3::kAccessDenied, "Favorites belong to a user. Roles and federated users have none.");
  }
  Record out;
  out.set_bucket(call_.bucket.record.id());
  out.set_disk(call_.bucket.record.name());
  out.set_opened_as(std::string(call_.bucket.name()));
  out.set_tenant(who.tenant);
  out.set_user(who.id);
  return out;
}

task<Outcome<std::vector<objects::Entry>>> OwnFavorites::find_all(const Record& record) const {
  std::vector<objects::Entry> out;
  for (const std::string& node : record.nodes()) {
    const auto ref = objects::NodeRef::by_id(node);
    auto found = co_await layer_.trees.find(call_, ref);
    if (!found && found.error().code->status >= 500) co_return found.error();
    if (found) out.push_back(*std::move(found));
  }
  co_return out;
}

task<Outcome<Record>> OwnFavorites::read() const {
  CO_TRY(Record empty, empty_record());
  auto stored = co_await store_.read(call_.context, page_of(empty));
  if (stored) co_return *std::move(stored);
  if (stored.error().code != Errc::not_found) co_return objects::failure(call_, stored.error());
  co_return empty;
}

task<Outcome<std::vector<objects::Entry>>> OwnFavorites::list() const {
  CO_TRY(const Record record, co_await read());
  CO_CHECK(co_await objects::reserve_entries(call_, static_cast<std::size_t>(record.nodes_size())));
  co_return co_await find_all(record);
}

task<Outcome<>> OwnFavorites::update(Store::Edit edit) const {
  CO_TRY(Record empty, empty_record());
  const auto updated = co_await store_.update(call_.context, std::move(empty), std::move(edit));
  if (!updated) co_return objects::failure(call_, updated.error());
  co_return Outcome<>();
}

task<Outcome<>> OwnFavorites::add(std::string node) const {
  CO_TRY(const Record before, co_await read());
  // A favorite in the trash is kept for its restore, until its place is needed.
  std::set<std::string> missing;
  if (before.nodes_size() >= kFavoritesMax) {
    missing.insert(before.nodes().begin(), before.nodes().end());
    CO_TRY(const auto found, co_await find_all(before));
    for (const objects::Entry& live : found) missing.erase(live.state().node());
  }
  bool is_stored = false;
  const Store::Edit append = [&](Record& record) {
    is_stored = std::find(record.nodes().begin(), record.nodes().end(), node) != record.nodes().end();
    if (is_stored) return;
    drop_favorites(record, missing);
    is_stored = record.nodes_size() < kFavoritesMax;
    if (is_stored) record.add_nodes(node);
  };
  CO_CHECK(co_await update(append));
  co_return is_stored ? Outcome<>() : Outcome<>(Failure(kTooManyFavorites));
}

task<Outcome<>> OwnFavorites::remove(std::string node) const {
  return update([dropped = std::move(node)](Record& record) { drop_favorites(record, {dropped}); });
}

}  // namespace gabion::gateway::favorites
