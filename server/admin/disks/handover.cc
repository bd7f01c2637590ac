#include "server/admin/disks/handover.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/names.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/iam_api/facts.h"
#include "server/admin/disks/disk_handover.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;

Result<const iam::User*> find_successor(const iam::TenantView& tenant, std::string_view name) {
  if (name.empty()) return Error(Errc::invalid, R"("to" is missing)");
  TRY(const iam::User* const user, iam::find_user(tenant, name, iam::Among::enabled));
  if (!tenant.identity(user->id())) return Error(Errc::conflict, fmt::format("the successor '{}' is disabled", user->name()));
  return user;
}

Result<void> check_may_disable(const HandoverParties& parties) {
  const iam::Identity& caller = *parties.call.identity;
  if (caller.id == parties.leaver.id()) return Error(Errc::denied, "you cannot hand over your own account");
  gateway::http::RequestHead head;
  head.peer = parties.call.transport().peer;
  head.encrypted = parties.call.transport().encrypted;
  const iam::api::RequestFacts facts(head, &caller, parties.call.access_key, parties.links.layer.clock().wall());
  const std::string arn = iam::make_arn(caller.tenant, "user", parties.leaver.path(), parties.leaver.name());
  if (iam::api::decide_in_tenant(parties.tenant, caller, facts, "iam:UpdateUser", arn) == gateway::policy::Decision::allowed)
    return {};
  return Error(Errc::denied, "to disable the leaver, you need iam:UpdateUser on " + arn);
}

Result<void> check_successor_stays(const iam::TenantData& data, const HandoverParties& parties) {
  for (const auto& [name, user] : data.users.all()) {
    if (user->id() == parties.successor.id() && !user->disabled()) return {};
  }
  return Error(Errc::conflict, "the successor was disabled or deleted meanwhile; repeat the handover with another one");
}

// By id: the name may have passed to another user since the plan.
task<Result<void>> disable_leaver(iam::Accounts& accounts, const HandoverParties& parties) {
  const iam::Accounts::Edit edit = [&parties](iam::TenantData& data) -> Result<void> {
    TRY_OK(check_successor_stays(data, parties));
    const iam::User& leaver = parties.leaver;
    iam::User* const user = data.users.edit(leaver.name());
    if (user == nullptr || user->id() != leaver.id()) return Error(Errc::conflict, "the leaver was renamed or deleted meanwhile");
    user->set_disabled(true);
    user->clear_disabled_by_directory();
    user->clear_password_link();
    return {};
  };
  const iam::Actor actor(parties.call.identity);
  co_return co_await accounts.change(parties.call.context, actor, edit);
}

// Plans, or with `applies` acts.
task<Result<HandoverItems>> walk_handover(const DisksApi::Parts& parts, const HandoverParties& parties, bool applies) {
  HandoverItems items;
  // The directory may enable those whom it has disabled.
  const bool may_return = parties.tenant.user(parties.leaver.id()) != nullptr &&
                          (!parties.leaver.disabled() || parties.leaver.disabled_by_directory());
  if (may_return && !parties.is_return()) {
    CO_CHECK(check_may_disable(parties));
    if (applies) CO_CHECK(co_await disable_leaver(*parts.accounts, parties));
    items.push_back(handover_item(doc::HandoverKind::account, applies ? doc::HandoverState::done : doc::HandoverState::planned,
                                  parties.leaver.name(), "disable the user, with all sessions, devices and access keys"));
  }
  metadata::OwnedBucketsRequest request;
  request.owner = parties.tenant.name();
  for (bool more = true; more;) {
    CO_TRY(const auto page, co_await parts.metadata->owned_buckets(parties.call.context, request));
    more = page.size() == request.limit;
    if (more) request.after = page.back().name();
    for (const metadata::Bucket& record : page) {
      if (gateway::objects::is_disk(record)) co_await hand_over_disk(parties, record, applies, items);
    }
  }
  for (const std::string& group : parties.leaver.groups()) {
    if (std::ranges::count(parties.successor.groups(), group) != 0) continue;
    items.push_back(
        handover_item(doc::HandoverKind::group, doc::HandoverState::skipped, group, "the successor is not added to groups"));
  }
  std::ranges::stable_sort(items, {}, &doc::HandoverItem::type);
  co_return items;
}

std::string handover_plan_id(const HandoverParties& parties, const HandoverItems& items) {
  constexpr std::size_t kIdBytes = 8;
  std::string text = parties.leaver.id() + parties.successor.id();
  for (const doc::HandoverItem& item : items) {
    if (item.state == doc::HandoverState::planned) text += boost::json::serialize(doc::to_json(item));
  }
  return hex_encode(as_bytes(sha256(as_bytes(text)).substr(0, kIdBytes)));
}

}  // namespace

task<Result<void>> check_handover_names(const iam::api::Backend& people, iam::TenantPtr tenant, std::string leaver,
                                        std::string successor) {
  CO_TRY(const iam::User* const user, iam::find_user(*tenant, leaver, iam::Among::all_time));
  CO_CHECK(co_await iam::api::check_one_person(people, tenant, leaver, *user));
  successor = std::string(trim(successor));
  const iam::User* const named = tenant->data().users.find(successor);
  if (named != nullptr) CO_CHECK(co_await iam::api::check_one_person(people, tenant, successor, *named));
  co_return Result<void>();
}

task<Result<doc::Handover>> hand_over(const DisksApi::Parts& parts, const gateway::objects::Call& call,
                                      const iam::TenantView& tenant, std::string leaver_name, const doc::HandoverRequest& given) {
  CO_TRY(const iam::User* const leaver, iam::find_user(tenant, leaver_name, iam::Among::all_time));
  CO_TRY(const iam::User* const successor, find_successor(tenant, trim(given.to)));
  const gateway::links::Service& links = parts.links->service();
  const HandoverParties parties{links, call, tenant, *leaver, *successor, {links, tenant, *leaver, successor->id()}};
  doc::Handover out;
  out.leaver = leaver->name();
  out.leaver_id = leaver->id();
  out.leaver_display_name = doc::text_if_set(leaver->display_name());
  out.successor = successor->name();
  out.successor_display_name = doc::text_if_set(successor->display_name());
  CO_TRY(out.items, co_await walk_handover(parts, parties, false));
  if (parties.is_return() && std::ranges::count(out.items, doc::HandoverKind::link, &doc::HandoverItem::type) == 0)
    co_return Error(Errc::invalid, "the successor must be another user than the leaver, who has no link to take back");
  out.plan_id = handover_plan_id(parties, out.items);
  if (given.dry_run.value_or(false)) co_return out;
  const bool has_work = std::ranges::count(out.items, doc::HandoverState::planned, &doc::HandoverItem::state) != 0;
  const std::string seen_plan = given.plan_id.value_or("");
  if (has_work && !seen_plan.empty() && seen_plan != out.plan_id) {
    co_return Error(Errc::conflict, "the plan has changed, so nothing was done; review it again");
  }
  CO_TRY(out.items, co_await walk_handover(parts, parties, true));
  CO_TRY(const iam::TenantPtr latest, co_await parts.accounts->tenant(call.context, tenant.name()));
  CO_CHECK(check_successor_stays(latest->data(), parties));
  co_return out;
}

}  // namespace gabion::serve
