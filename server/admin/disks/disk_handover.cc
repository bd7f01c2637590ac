#include "server/admin/disks/disk_handover.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "gateway/disk/sharing.h"
#include "gateway/links/store.h"
#include "gateway/links/tenure.h"
#include "gateway/objects/inner_call.h"
#include "server/admin/disks/disk_call.h"

namespace gabion::serve {
namespace {

namespace objects = gateway::objects;
using Judgement = gateway::links::Succession::Judgement;

// The role that a disk or share gives to the user by name, not through a group.
template <class Shared>
objects::Role direct_role(const Shared& shared, const std::string& id) {
  const auto member = std::ranges::find(shared.members(), id, &objects::Member::id);
  return member == shared.members().end() ? objects::ROLE_NONE : member->role();
}

// Where the leaver stands among the former creators of a link. Absent if a correction has taken the link from the leaver, or if
// the leaver has passed it to this successor before.
std::optional<int> place_to_correct(const gateway::links::Record& link, const HandoverParties& parties) {
  std::string_view next = link.creator().id();
  for (int place = link.former_creators_size() - 1; place >= 0; --place) {
    const std::string& id = link.former_creators(place).creator().id();
    if (id == parties.leaver.id()) return next == parties.successor.id() ? std::nullopt : std::optional(place);
    next = id;
  }
  return std::nullopt;
}

class DiskHandover {
 public:
  DiskHandover(const HandoverParties& parties, const metadata::Bucket& record, bool applies, HandoverItems& items)
      : parties_(parties),
        layer_(parties.links.layer),
        record_(record),
        name_(objects::name_in_tenant(record.name())),
        applies_(applies),
        items_(items),
        call_(layer_, parties.call, objects::Step("HandOver", "POST", name_)) {}

  task<void> run();

 private:
  using Kind = doc::HandoverKind;
  using State = doc::HandoverState;
  using Obstacle = doc::HandoverObstacle;

  bool is_home() const { return record_.home_of() == parties_.leaver.id(); }
  Kind kind() const { return is_home() ? Kind::home : Kind::disk; }
  State progress() const { return applies_ ? State::done : State::planned; }
  doc::HandoverItem& add(Kind type, State state, std::string detail) {
    return items_.emplace_back(handover_item(type, state, name_, std::move(detail)));
  }
  std::vector<std::string> other_managers() const;
  bool was_manager() const;
  bool is_left_unmanaged() const;
  void make_manager(objects::Members& members) const;
  task<Result<std::optional<std::string>>> path_of(std::string node);
  task<Result<void>> pass_all();
  task<Result<void>> pass_disk();
  task<Result<void>> list_access();
  task<Result<Judgement>> judge_correction(gateway::links::Record link, const gateway::iam::User& holder, int place);
  task<Result<void>> pass_link(gateway::links::IndexEntry entry);
  doc::HandoverItem& add_link(const Judgement& judged);

  const HandoverParties& parties_;
  const objects::Layer& layer_;
  const metadata::Bucket& record_;
  const std::string name_;
  const bool applies_;
  HandoverItems& items_;
  objects::InnerCall call_;
  std::map<std::string, gateway::links::Succession> from_holders_;  // by the id of an earlier successor
  objects::Members members_;                                        // as they are after the handover
};

// The enabled users besides the leaver. The successor counts only in its own home, so that a repeat finds the same.
std::vector<std::string> DiskHandover::other_managers() const {
  const auto manages = [&](const std::string& id) { return direct_role(members_, id) == objects::ROLE_MANAGER; };
  std::vector<std::string> names;
  for (const auto& [key, user] : parties_.tenant.data().users.all()) {
    const gateway::iam::IdentityPtr who = parties_.tenant.identity(user->id());
    if (!who || who->id == parties_.leaver.id()) continue;
    const bool is_manager = manages(who->id) || std::ranges::any_of(who->groups, manages);
    if (who->id == record_.home_of() || (is_manager && who->id != parties_.successor.id())) names.push_back(user->name());
  }
  return names;
}

// The leaver, by name or through a group that it had when it left.
bool DiskHandover::was_manager() const {
  const gateway::iam::User& leaver = parties_.leaver;
  const auto manages = [&](const std::string& id) { return direct_role(members_, id) == objects::ROLE_MANAGER; };
  if (manages(leaver.id())) return true;
  if (leaver.has_at_departure()) return std::ranges::any_of(leaver.at_departure().groups(), manages);
  return std::ranges::any_of(leaver.groups(), [&](const std::string& name) {
    const gateway::iam::Group* const group = parties_.tenant.data().groups.find(name);
    return group != nullptr && manages(group->id());
  });
}

// The leaver had lost a managing group before it left, and nobody manages the disk.
bool DiskHandover::is_left_unmanaged() const {
  const gateway::iam::User& leaver = parties_.leaver;
  const auto manages = [&](const std::string& id) { return direct_role(members_, id) == objects::ROLE_MANAGER; };
  const gateway::iam::IdentityPtr successor = parties_.tenant.identity(parties_.successor.id());
  const auto& stays = leaver.has_at_departure() ? leaver.at_departure().stays() : leaver.stays();
  return std::ranges::any_of(stays, manages, &gateway::iam::GroupStay::group) && !manages(successor->id) &&
         std::ranges::none_of(successor->groups, manages) && other_managers().empty();
}

void DiskHandover::make_manager(objects::Members& members) const {
  const std::string& id = parties_.successor.id();
  if (direct_role(members, id) == objects::ROLE_NONE) {
    objects::Member& added = *members.add_members();
    added.set_id(id);
    added.set_joined(layer_.clock().wall());
    added.set_added_by(call_.identity->id);
  }
  gateway::links::record_role_change(members, id, objects::ROLE_MANAGER, parties_.tenant.data().tenant);
  std::ranges::find(*members.mutable_members(), id, &objects::Member::id)->set_role(objects::ROLE_MANAGER);
}

// Absent if the node is deleted or the caller may not see it.
task<Result<std::optional<std::string>>> DiskHandover::path_of(std::string node) {
  const objects::NodeRef ref = objects::NodeRef::by_id(std::move(node));
  const auto found = co_await layer_.trees.find(call_, ref);
  if (!found && found.error().code->status >= 500) co_return admin_error_of(found.error());
  co_return found ? std::optional(found->path()) : std::nullopt;
}

task<Result<void>> DiskHandover::pass_disk() {
  const std::string& successor = parties_.successor.name();
  const bool is_passed = direct_role(members_, parties_.successor.id()) == objects::ROLE_MANAGER;
  objects::Members changed = members_;
  make_manager(changed);
  CO_TRY(const bool is_admitted, for_admin(co_await parties_.succession.admits_successor(call_, changed)));
  if (!is_admitted) {
    add(kind(), State::blocked, fmt::format("a policy denies {} this disk", successor)).obstacle = Obstacle::successor_denied;
    co_return Result<void>();
  }
  const std::function<objects::Outcome<>(objects::Members&)> edit = [&](objects::Members& members) {
    make_manager(members);
    changed = members;
    return objects::Outcome<>();
  };
  if (applies_ && !is_passed) CO_CHECK(for_admin(co_await layer_.disks.change_members(call_, edit)));
  members_ = std::move(changed);
  const State state = is_passed ? State::done : progress();
  doc::HandoverItem& item = add(kind(), state, fmt::format("{} manages it", successor));
  if (auto others = other_managers(); !others.empty()) {
    item.detail += fmt::format(", together with {}", fmt::join(others, ", "));
    item.other_managers = std::move(others);
  }
  for (const objects::Share& share : members_.shares()) {
    CO_TRY(auto path, co_await path_of(share.node()));
    if (path) add(Kind::share, state, "its members keep their access").path = std::move(path);
  }
  co_return Result<void>();
}

// What others have shared with the leaver is theirs to share again.
task<Result<void>> DiskHandover::list_access() {
  const auto describe = [](objects::Role role) {
    return fmt::format("the leaver was {}; the disk's managers decide who else is", gateway::disk::role_name(role));
  };
  const std::string &leaver = parties_.leaver.id(), &successor = parties_.successor.id();
  const objects::Role held = record_.home_of() == successor ? objects::ROLE_MANAGER : direct_role(members_, successor);
  if (const objects::Role role = direct_role(members_, leaver); role > held) add(Kind::access, State::skipped, describe(role));
  for (const objects::Share& share : members_.shares()) {
    const objects::Role role = direct_role(share, leaver);
    if (role <= std::max(held, direct_role(share, successor))) continue;
    CO_TRY(auto path, co_await path_of(share.node()));
    if (path) add(Kind::access, State::skipped, describe(role)).path = std::move(path);
  }
  co_return Result<void>();
}

doc::HandoverItem& DiskHandover::add_link(const Judgement& judged) {
  using Found = gateway::links::Succession::Obstacle;
  const std::string& successor = parties_.successor.name();
  const auto leave = [this](Obstacle obstacle, std::string detail) -> doc::HandoverItem& {
    doc::HandoverItem& item = add(Kind::link, obstacle == Obstacle::ended ? State::skipped : State::blocked, std::move(detail));
    item.obstacle = obstacle;
    return item;
  };
  switch (judged.obstacle) {
    case Found::none: break;
    case Found::ended: return leave(Obstacle::ended, judged.reason);
    case Found::disk_rules: return leave(Obstacle::disk_rules, judged.reason);
    case Found::leaver_limited:
      return leave(Obstacle::leaver_limited,
                   "a policy limited the leaver here, so visitors could gain access; revoke the link and make a new one");
    case Found::policy_changed:
      return leave(Obstacle::policy_changed,
                   judged.reason + ", so visitors could gain access; revoke the link and make a new one");
    case Found::successor_denied:
      return leave(Obstacle::successor_denied,
                   fmt::format("{0} may not do what the link allows; give {0} access and repeat the handover", successor));
  }
  return add(Kind::link, progress(), fmt::format("keeps its address, with the rights of {}", successor));
}

// The link may pass as it works for its holder, or else as it worked for the leaver.
task<Result<Judgement>> DiskHandover::judge_correction(gateway::links::Record link, const gateway::iam::User& holder, int place) {
  const gateway::links::Succession& from_holder =
      from_holders_.try_emplace(holder.id(), parties_.links, parties_.tenant, holder, parties_.successor.id()).first->second;
  CO_TRY(Judgement judged, for_admin(co_await from_holder.judge(call_, members_, link)));
  if (judged.obstacle != gateway::links::Succession::Obstacle::none) {
    const gateway::links::FormerCreator& leaver = link.former_creators(place);
    *link.mutable_creator() = leaver.creator();
    link.clear_membership();
    if (leaver.has_membership()) *link.mutable_membership() = leaver.membership();
    CO_TRY(Judgement original, for_admin(co_await parties_.succession.judge(call_, members_, link)));
    if (original.obstacle != gateway::links::Succession::Obstacle::ended) judged = std::move(original);
  }
  auto& former = *judged.passed.mutable_former_creators();
  while (former.size() > place + (parties_.is_return() ? 0 : 1)) former.RemoveLast();
  co_return judged;
}

task<Result<void>> DiskHandover::pass_link(gateway::links::IndexEntry entry) {
  gateway::links::Store& store = parties_.links.store;
  CO_TRY(const auto link, co_await store.read(call_.context, entry.id));
  const gateway::iam::TenantView& tenant = parties_.tenant;
  const std::string& creator = link.creator().id();
  const gateway::iam::User* const holder = tenant.user(creator) ? tenant.user(creator) : tenant.data().former.find(creator);
  if (creator == parties_.successor.id() || holder == nullptr) co_return Result<void>();
  const bool is_leavers = entry.lists(link);
  Judgement judged;
  if (is_leavers) {
    CO_TRY(judged, for_admin(co_await parties_.succession.judge(call_, members_, link)));
  } else if (const auto place = place_to_correct(link, parties_)) {
    CO_TRY(judged, co_await judge_correction(link, *holder, *place));
  } else {
    co_return Result<void>();
  }
  CO_TRY(auto path, co_await path_of(link.node()));
  if (!path && !link.path().empty() && layer_.objects.allows(call_, "s3:GetObject", link.path())) path = link.path();
  Result<void> stored;
  if (applies_ && judged.obstacle == gateway::links::Succession::Obstacle::none) {
    const gateway::links::IndexEntry from(link);
    stored = co_await store.reassign(call_.context, from, judged.passed);
    if (!stored && stored.error().code != Errc::conflict) co_return stored;
  }
  doc::HandoverItem& item = stored ? add_link(judged) : add(Kind::link, State::blocked, stored.error().message);
  if (!stored) item.obstacle = Obstacle::failed;
  if (!is_leavers) {
    item.holder = holder->name();
    item.detail = fmt::format("an earlier handover gave it to {}; {}", holder->name(), item.detail);
  }
  item.path = std::move(path);
  item.link = link.id();
  co_return Result<void>();
}

task<Result<void>> DiskHandover::pass_all() {
  const objects::BucketRef ref(parties_.tenant.name(), name_);
  const auto opened = co_await layer_.disks.open(call_, ref);
  if (!opened && opened.error().code->status != 404) co_return admin_error_of(opened.error());
  if (!opened || call_.bucket.record.id() != record_.id()) co_return Result<void>();
  if (call_.bucket.members) members_ = *call_.bucket.members;
  const std::string& leaver = parties_.leaver.id();
  const std::string prefix = gateway::links::index_prefix(record_.id(), leaver);
  CO_TRY(const auto links, co_await parties_.links.store.list(call_.context, prefix, std::string(), SIZE_MAX));
  const bool passes = is_home() || (was_manager() && other_managers().empty());
  if (layer_.disks.role(call_) != objects::ROLE_MANAGER) {
    co_return passes || !links.empty() ? Error(Errc::denied, "you may not manage this disk") : Result<void>();
  }
  if (parties_.is_return()) {
    if (auto others = other_managers(); is_home() && !others.empty()) {
      doc::HandoverItem& item = add(Kind::home, State::skipped, fmt::format("it stays shared with {}", fmt::join(others, ", ")));
      item.other_managers = std::move(others);
    }
  } else if (passes) {
    CO_CHECK(co_await pass_disk());
  } else {
    CO_CHECK(co_await list_access());
    if (is_left_unmanaged()) {
      add(Kind::disk, State::skipped, "it has had no manager since the leaver left a group; add one").obstacle =
          Obstacle::no_manager;
    }
  }
  for (const gateway::links::IndexEntry& entry : links) {
    const auto passed = co_await pass_link(entry);
    if (!passed && passed.error().code != Errc::not_found) co_return passed;  // not_found: it was revoked
  }
  co_return Result<void>();
}

task<void> DiskHandover::run() {
  const auto passed = co_await pass_all();
  if (!passed) add(kind(), State::blocked, passed.error().message).obstacle = Obstacle::failed;
}

}  // namespace

doc::HandoverItem handover_item(doc::HandoverKind type, doc::HandoverState state, std::string name, std::string detail) {
  return {type, state, std::move(name), {}, {}, {}, {}, std::move(detail), {}};
}

task<void> hand_over_disk(const HandoverParties& parties, const metadata::Bucket& disk, bool applies, HandoverItems& items) {
  DiskHandover handover(parties, disk, applies, items);
  co_await handover.run();
}

}  // namespace gabion::serve
