// The operations of Disks on the members and the retention of one disk.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/tenant_view.h"
#include "gateway/objects/disks/policy_changes.h"
#include "gateway/objects/disks/retention.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kEditAttempts = 32;  // while other callers change the same document
constexpr std::size_t kMembersMax = 1000;
constexpr std::uint32_t kHistoryDaysMax = 36'500;
constexpr std::uint32_t kAbandonedUploadDays = 30;
constexpr std::string_view kHistoryRule = "disk-history";

bool expires_all_history(const upkeep::Rule& rule) {
  const upkeep::Filter& filter = rule.filter();
  return rule.enabled() && rule.noncurrent_days() != 0 && filter.prefix().empty() && filter.tags().empty() &&
         !filter.has_larger_than() && !filter.has_smaller_than();
}

Retention retention_of(const upkeep::Rules& rules) {
  Retention out;
  for (const upkeep::Rule& rule : rules.rules()) {
    if (expires_all_history(rule)) out.history_days = std::min(out.history_days.value_or(UINT32_MAX), rule.noncurrent_days());
  }
  if (rules.has_min_history_days()) out.min_history_days = rules.min_history_days();
  return out;
}

// By the node, which is empty for the whole disk, and the member.
std::map<std::pair<std::string_view, std::string_view>, Role> all_roles(const Members& members) {
  std::map<std::pair<std::string_view, std::string_view>, Role> out;
  for (const Member& member : members.members()) out[{{}, member.id()}] = member.role();
  for (const Share& share : members.shares()) {
    for (const Member& member : share.members()) out[{share.node(), member.id()}] = member.role();
  }
  return out;
}

// What the highest role that was given or raised may do to files.
std::vector<std::string_view> granted_actions(const Members& before, const Members& after) {
  auto earlier = all_roles(before);
  Role raised = ROLE_NONE;
  for (const auto& [holder, role] : all_roles(after)) {
    if (role > earlier[holder]) raised = std::max(raised, role);
  }
  std::vector<std::string_view> actions = {"s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject",
                                           "s3:DeleteObjectVersion"};
  std::erase_if(actions, [raised](std::string_view action) { return !is_granted_by(raised, action); });
  return actions;
}

// Returns its revision; 0 if the disk has none.
template <class Content>
task<Outcome<std::uint64_t>> read_setting(const Backend& backend, const Call& call, metadata::DocumentKind kind, Content& out) {
  const auto found = co_await backend.metadata.document(call.context, call.bucket.record.id(), kind);
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  if (found && !out.ParseFromString(found->content()))
    co_return failure(call, Error(Errc::corrupt, "a disk's setting is damaged"));
  co_return found ? found->revision() : 0;
}

template <class Content>
task<Outcome<>> edit_setting(const Backend& backend, const Call& call, metadata::DocumentKind kind,
                             std::function<Outcome<>(Content&)> edit) {
  for (int attempt = 1;; ++attempt) {
    Content content;
    CO_TRY(const std::uint64_t revision, co_await read_setting(backend, call, kind, content));
    CO_CHECK(edit(content));
    metadata::Command command;
    metadata::SetDocument& document = *command.mutable_set_document();
    document.set_bucket(call.bucket.record.id());
    document.set_kind(kind);
    document.set_content(content.SerializeAsString());
    document.set_revision(revision);
    const auto written = co_await commit(backend, call, std::move(command));
    if (written) co_return Outcome<>();
    if (written.error().code != &kChangedMeanwhile || attempt == kEditAttempts) co_return written.error();
  }
}

}  // namespace

task<Outcome<>> record_policy_change(const Backend& backend, const Call& call, std::string replaced) {
  const auto current = co_await backend.credentials.catch_up(call.context);
  if (!current) co_return failure(call, current.error());
  const iam::TenantPtr tenant = backend.credentials.tenant(call.bucket.record.owner());
  const std::uint64_t departures = tenant ? tenant->data().tenant.departures() : 0;
  if (departures == 0) co_return Outcome<>();
  const auto parsed = policy::parse(replaced, policy::Kind::resource);
  const bool had_deny = parsed ? (*parsed)->has_deny() : !replaced.empty();
  const std::function<Outcome<>(Members&)> edit = [&](Members& members) {
    members.set_policy_changed(std::max(members.policy_changed(), departures));
    if (had_deny) members.set_deny_changed(members.policy_changed());
    return Outcome<>();
  };
  co_return co_await edit_setting(backend, call, metadata::DOCUMENT_MEMBERS, edit);
}

Outcome<> check_history_days(std::uint32_t days) {
  if (days >= 1 && days <= kHistoryDaysMax) return {};
  return Failure(s3::kInvalidArgument, fmt::format("History is kept for 1 to {} days.", kHistoryDaysMax));
}

Outcome<std::string> checked_title(std::string_view title) {
  title = trim(title);
  const auto is_control = [](unsigned char c) { return c < 0x20 || c == 0x7f; };
  if (title.size() > kNameBytesMax || !is_valid_utf8(title) || std::ranges::any_of(title, is_control)) {
    return Failure(s3::kInvalidArgument, "A display name is one line of at most 255 bytes of UTF-8.");
  }
  return std::string(title);
}

upkeep::Rules with_history_days(upkeep::Rules rules, std::uint32_t days) {
  auto& all = *rules.mutable_rules();
  if (std::ranges::none_of(all, expires_all_history)) {
    const auto named = std::ranges::find(all, kHistoryRule, &upkeep::Rule::id);
    upkeep::Rule& rule = named != all.end() ? *named : *all.Add();
    rule.Clear();
    rule.set_id(std::string(kHistoryRule));
    rule.set_enabled(true);
    rule.set_noncurrent_days(days);
    rule.set_expire_lone_marker(true);
    rule.set_abort_days(kAbandonedUploadDays);
  }
  for (upkeep::Rule& rule : all) {
    if (expires_all_history(rule)) rule.set_noncurrent_days(days);
  }
  return rules;
}

task<Outcome<Members>> Disks::members(const Call& call) const {
  CO_CHECK(require_of_bucket(backend_, call, "s3:GetBucketAcl"));
  Members out;
  CO_CHECK(co_await read_setting(backend_, call, metadata::DOCUMENT_MEMBERS, out));
  co_return out;
}

task<Outcome<>> Disks::change_members(const Call& call, const std::function<Outcome<>(Members&)>& edit) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutBucketAcl"));
  const auto bounded = [&](Members& members) -> Outcome<> {
    const Members before = members;
    TRY_OK(edit(members));
    TRY_OK(authorize_granting(backend_, call, granted_actions(before, members)));
    if (all_roles(members).size() <= kMembersMax) return {};
    return Failure(s3::kInvalidRequest,
                   fmt::format("A disk has at most {} members, with those of its folders. Share with groups.", kMembersMax));
  };
  co_return co_await edit_setting<Members>(backend_, call, metadata::DOCUMENT_MEMBERS, bounded);
}

task<Outcome<>> Disks::leave(const Call& call, const std::function<Outcome<>(Members&)>& edit) const {
  if (!is_own(call, call.bucket.record) || !call.identity->session.empty()) {
    co_return Failure(s3::kAccessDenied, "A device, or another key with a policy, cannot end its user's membership.");
  }
  // The members belong to the whole disk, which no command of a share may change.
  auto share = std::exchange(call.bucket.share, nullptr);
  Outcome<> left = co_await edit_setting<Members>(backend_, call, metadata::DOCUMENT_MEMBERS, edit);
  call.bucket.share = std::move(share);
  co_return left;
}

task<Outcome<>> Disks::set_title(const Call& call, std::string title) const {
  const std::function<Outcome<>(Members&)> edit = [&](Members& members) -> Outcome<> {
    TRY(*members.mutable_title(), checked_title(title));
    return {};
  };
  co_return co_await change_members(call, edit);
}

task<Outcome<Retention>> Disks::retention(const Call& call) const {
  CO_CHECK(require_of_bucket(backend_, call, "s3:ListBucket"));
  upkeep::Rules rules;
  CO_CHECK(co_await read_setting(backend_, call, metadata::DOCUMENT_LIFECYCLE, rules));
  co_return retention_of(rules);
}

task<Outcome<Retention>> Disks::change_retention(const Call& call, RetentionChange change) const {
  CO_CHECK(co_await require_of_bucket_now(backend_, call, "s3:PutLifecycleConfiguration"));
  if (change.history_days) CO_CHECK(check_history_days(*change.history_days));
  const std::optional<std::uint32_t> least = change.min_history_days.value_or(std::nullopt);
  if (call.bucket.record.mfa_delete()) co_return Failure(s3::kInvalidRequest, "With MFA delete, history does not expire.");
  Retention changed;
  const auto edit = [&](upkeep::Rules& rules) -> Outcome<> {
    if (change.history_days) rules = with_history_days(std::move(rules), *change.history_days);
    if (change.min_history_days) rules.clear_min_history_days();
    if (least) rules.set_min_history_days(*least);
    changed = retention_of(rules);
    return {};
  };
  CO_CHECK(co_await edit_setting<upkeep::Rules>(backend_, call, metadata::DOCUMENT_LIFECYCLE, edit));
  co_return changed;
}

}  // namespace gabion::gateway::objects
