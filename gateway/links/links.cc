#include "gateway/links/links.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "common/text.h"
#include "gateway/files/files.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/people.h"
#include "gateway/links/allowance.h"
#include "gateway/links/change_record.h"
#include "gateway/links/codes.h"
#include "gateway/links/creator.h"
#include "gateway/links/service.h"
#include "gateway/links/store.h"
#include "gateway/links/subtree.h"
#include "gateway/links/tokens.h"
#include "gateway/objects/page_memory.h"
#include "metadata/record_follower.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kLinksPerPageMax = 1000, kSessionKeyBytes = 32;

// The change has happened in any case. If this fails, backups find it at their next interval.
task<void> notify_backups(const Service& service, Context ctx) {
  std::ignore = co_await service.records.write(ctx, kLinksChangedRecord, std::string());
}
// A client that asks for the longest lifetime computes the expiry by its own clock, which may be this far ahead.
constexpr WallMicros kClientClockSlack = 15 * 60'000'000ULL;

struct CauseText {
  std::string_view name, reason;
};

// In the order of Cause.
constexpr CauseText kCauseTexts[] = {
    {"expired", "The link has expired."},
    {"used_up", "The link has reached its limit of downloads or uploads."},
    {"target_deleted", "The file or folder is deleted."},
    {"creator_deleted", "The creator is deleted."},
    {"creator_disabled", "The creator is disabled."},
    {"creator_removed",
     "The creator lost the role that the link needs. Only a return to a group of the LDAP directory brings the link back. Revoke "
     "it to prevent that."},
    {"key_revoked", "The device or key that made the link is revoked or inactive."},
    {"denied", "A policy denies the creator what the link allows."},
    {"disk_rules", "The link rules of the disk do not allow the link."},
    {"public_access_block", "The public access block of the disk or its tenant stops share links."},
    {"links_off", "Share links are turned off on this server (disk.links)."},
};
static_assert(std::size(kCauseTexts) == static_cast<std::size_t>(Cause::links_off) + 1);

struct AccessName {
  Access access;
  Record::Right right;
  std::string_view name;
};

constexpr AccessName kAccessNames[] = {{Access::view, Record::VIEW, "view"},
                                       {Access::download, Record::DOWNLOAD, "download"},
                                       {Access::upload, Record::UPLOAD, "upload"}};

const AccessName& describe_access(Access access) { return kAccessNames[static_cast<std::size_t>(access)]; }

Failure bad_link(std::string message) { return {s3::kInvalidArgument, std::move(message)}; }

Outcome<> check_options(const NewLink& wanted, WallMicros now) {
  if (wanted.expires && wanted.never_expires) return bad_link("A link cannot both have an expiry and never expire.");
  if (wanted.expires && *wanted.expires <= now) return bad_link("The expiry of the link is in the past.");
  if (wanted.max_downloads && wanted.access != Access::download) return bad_link("Only a download link can have max_downloads.");
  if ((wanted.max_files || wanted.max_bytes) && wanted.access != Access::upload) {
    return bad_link("Only an upload link can have max_files and max_bytes.");
  }
  if (wanted.asks_name && wanted.access != Access::upload) return bad_link("Only an upload link can have ask_name.");
  if (wanted.max_downloads == 0U || wanted.max_files == 0U || wanted.max_bytes == 0U) {
    return bad_link("max_downloads, max_files and max_bytes must be at least 1.");
  }
  return {};
}

Outcome<> check_sharing(const Service& service, const objects::Call& call) {
  if (!service.settings.enabled) return Failure(kLinksDisabled);
  const objects::PublicAccessBlock& block = call.bucket.block;
  if (block.block_public_acls || block.block_public_policy || block.ignore_public_acls || block.restrict_public_buckets) {
    return Failure(s3::kAccessDenied, "The public access block of the disk or its tenant forbids share links.");
  }
  return {};
}

WallMicros expiry_of(const NewLink& wanted, const objects::LinkRules& rules, WallMicros now) {
  const WallMicros asked = wanted.expires.value_or(now + kDefaultLifetime), latest = now + rules.max_days() * kLinkDayMicros;
  const bool is_shortened = rules.max_days() != 0 && (!wanted.expires || asked <= latest + kClientClockSlack);
  return is_shortened ? std::min(asked, latest) : asked;
}

Record new_record(const objects::Call& call, const NewLink& wanted, const objects::Entry& node, WallMicros now) {
  Record out;
  out.set_bucket(call.bucket.record.id());
  out.set_disk(call.bucket.record.name());
  out.set_node(node.state().node());
  out.set_is_folder(is_folder(node));
  out.set_right(describe_access(wanted.access).right);
  out.set_created_us(now);
  if (!wanted.never_expires) out.set_expires_us(expiry_of(wanted, rules_of(call.bucket.members.get()), now));
  if (wanted.max_downloads) out.set_max_downloads(*wanted.max_downloads);
  if (wanted.access == Access::upload) {
    out.set_asks_name(wanted.asks_name);
    out.set_max_files(wanted.max_files.value_or(kDefaultUploadFiles));
    out.set_max_bytes(wanted.max_bytes.value_or(kDefaultUploadBytes));
  }
  return out;
}

Link describe_link(const Record& record, WallMicros now) {
  Link out;
  out.id = record.id();
  out.node = objects::node_text(record.node());
  out.is_folder = record.is_folder();
  for (const AccessName& known : kAccessNames) {
    if (known.right == record.right()) out.access = known.access;
  }
  out.has_code = !record.verifier().empty();
  out.asks_name = record.asks_name();
  out.created = record.created_us();
  out.creator = record.creator().name();
  if (record.has_expires_us()) out.expires = record.expires_us();
  out.expired = out.expires && *out.expires <= now;
  if (record.has_max_downloads()) out.max_downloads = record.max_downloads();
  if (record.has_max_files()) out.max_files = record.max_files();
  if (record.has_max_bytes()) out.max_bytes = record.max_bytes();
  out.downloads = record.downloads();
  out.uploaded_files = record.uploaded_files();
  out.uploaded_bytes = record.uploaded_bytes();
  out.wrong_codes = record.guesses().total();
  return out;
}

// Finds out whether the link works, as a visit from the caller's address would.
task<Outcome<>> add_state(const Service& service, const objects::Call& call, const Record& record, Link& link) {
  if (link.expired) {
    link.death = Death(Cause::expired);
    co_return Outcome<>();
  }
  TrialVisit trial(call, service.settings);
  CO_TRY(Verdict verdict, co_await act_as_creator(service, trial, record));
  link.depends_on_address = trial.used_address();
  link.death = std::move(verdict.death);
  if (link.death && link.death->cause == Cause::denied && link.depends_on_address) link.death.reset();
  if (!link.death && is_used_up(record)) link.death = Death(Cause::used_up);
  co_return Outcome<>();
}

// Refuses a new link that a visit from the caller's address would find dead or useless.
task<Outcome<>> try_new_link(const Service& service, const objects::Call& call, TrialVisit& trial, const Record& link) {
  CO_TRY(const Verdict verdict, co_await act_as_creator(service, trial, link));
  if (const auto& death = verdict.death) {
    if (death->cause == Cause::denied) co_return Failure(kLinkWouldNotWork);
    co_return Failure(death->cause == Cause::disk_rules ? kLinkNotAllowed : kLinkWouldNotWork, death->reason);
  }
  if (!link.is_folder() || link.right() == Record::UPLOAD) co_return Outcome<>();
  const objects::NodeRef folder = objects::NodeRef::by_id(link.node());
  const objects::PageQuery first({}, 1);
  const auto listed = co_await service.layer.trees.children(trial, folder, first);
  if (listed) co_return Outcome<>();
  if (listed.error().code != &s3::kAccessDenied) co_return listed.error();
  const auto own = co_await service.layer.trees.children(call, folder, first);
  if (own) co_return Failure(kLinkWouldNotWork);
  co_return Failure(s3::kAccessDenied, "The caller may not list this folder, and so cannot let others do it.");
}

// A key that is narrowed to other resources does not reach the links that its user made with other keys.
bool may_manage(const objects::Call& call, objects::Role role, const Record& link) {
  if (link.bucket() != call.bucket.record.id() || !objects::is_own(call, call.bucket.record)) return false;
  if (role == objects::ROLE_MANAGER) return true;
  if (link.creator().id() != call.identity->id) return false;
  return role != objects::ROLE_NONE || call.identity->session.empty() || link.creator().access_key() == call.access_key;
}

// A page token is the end of an index page's name, with dots for slashes.
Outcome<std::string> index_position(const std::string& disk_prefix, std::string token) {
  if (token.empty()) return token;
  std::ranges::replace(token, '.', '/');
  auto entry = IndexEntry::parse(disk_prefix + token);
  if (!entry) return bad_link("The page token is not one of a listing of links.");
  return std::move(entry->name);
}

task<Outcome<std::optional<std::string>>> current_path(const objects::Layer& layer, const objects::Call& call, std::string node) {
  const objects::NodeRef ref = objects::NodeRef::by_id(std::move(node));
  const auto found = co_await layer.trees.find(call, ref);
  if (!found && found.error().code->status >= 500) co_return found.error();
  co_return found ? std::optional(found->path()) : std::nullopt;
}

std::string url_of_link(const Settings& settings, const std::string& origin, const std::string& token) {
  return fmt::format("{}{}{}", settings.url.empty() ? origin : settings.url, kLinkPrefix, token);
}

task<Outcome<Link>> describe_with_state(const Service& service, const objects::Call& call, const Record& record) {
  Link link = describe_link(record, service.layer.clock().wall());
  CO_TRY(link.path, co_await current_path(service.layer, call, record.node()));
  link.mine = record.creator().id() == call.identity->id;
  if (!link.path && (link.mine || service.layer.objects.allows(call, "s3:GetObject", record.path())))
    link.former_path = record.path();
  const iam::TenantPtr tenant = service.directory.tenant(record.creator().tenant());
  if (const auto creator = tenant ? iam::find_person(*tenant, record.creator().id()) : std::nullopt) {
    link.creator = creator->name;
    link.creator_display_name = creator->display_name;
  }
  CO_CHECK(co_await add_state(service, call, record, link));
  co_return link;
}

// The trash has a later name than a link's record, and also that of a link whose record has no path.
task<void> name_from_trash(const objects::Layer& layer, const objects::Call& call, std::vector<Link>& links) {
  std::multimap<std::string, Link*> unnamed;
  for (Link& link : links) {
    if (!link.path) unnamed.emplace(link.node, &link);
  }
  if (unnamed.empty()) co_return;
  const objects::PageQuery first({}, objects::kEntriesPerPageMax);
  const auto trash = co_await layer.trees.trash(call, first);
  if (!trash) co_return;
  for (const objects::Entry& entry : trash->entries) {
    const auto [begin, end] = unnamed.equal_range(objects::node_text(entry.state().node()));
    for (auto each = begin; each != end; ++each) each->second->former_path = entry.path();
  }
}

task<Outcome<Record>> read_managed_link(const Service& service, const objects::Call& call, const std::string& id) {
  const std::string normal = to_lower(trim(id));
  if (!is_link_id(normal)) co_return bad_link("The id of a link is 32 hexadecimal digits, as the listing of links shows it.");
  auto record = co_await service.store.read(call.context, normal);
  if (!record && record.error().code != Errc::not_found) co_return objects::failure(call, record.error());
  if (!record || !may_manage(call, service.layer.disks.role(call), *record)) co_return Failure(kNoSuchLink);
  co_return *std::move(record);
}

// A link acts with its creator's rights, so neither a manager nor a narrower key of the creator may get or change it.
task<Outcome<Record>> read_own_link(const Service& service, const objects::Call& call, const std::string& id) {
  CO_TRY(Record record, co_await read_managed_link(service, call, id));
  Record fresh;
  CO_CHECK(co_await set_creator(service, call, fresh));
  const Creator &caller = fresh.creator(), &creator = record.creator();
  if (caller.id() != creator.id()) co_return Failure(s3::kAccessDenied, "Only the creator of a link can show or edit it.");
  if (!caller.access_key().empty() && caller.access_key() != creator.access_key()) {
    co_return Failure(s3::kAccessDenied,
                      "A device, or another key with a policy, can show and edit only the links that it made.");
  }
  const objects::NodeRef ref = objects::NodeRef::by_id(record.node());
  CO_TRY(const objects::Entry node, co_await service.layer.trees.find(call, ref));
  if (!may_share(service.layer, call, node, record.right())) {
    co_return Failure(s3::kAccessDenied, "The caller may no longer do what the link allows.");
  }
  co_return record;
}

// `secrets` has the verifier of the new code, and a new session key. A failure leaves the link unchanged.
Outcome<> apply_link_change(const LinkChange& change, const Record& secrets, WallMicros now, Record& link) {
  const Access before = describe_link(link, now).access;
  NewLink given;
  given.access = change.access.value_or(before);
  if ((given.access == Access::upload) != (before == Access::upload)) {
    return bad_link("The access of a link can change only between view and download.");
  }
  given.expires = change.expires.value_or(std::nullopt);
  given.max_downloads = change.max_downloads.value_or(std::nullopt);
  given.max_files = change.max_files;
  given.max_bytes = change.max_bytes;
  TRY_OK(check_options(given, now));
  if (given.access == Access::view && link.has_max_downloads() && !change.max_downloads) {
    return bad_link("A link for viewing has no limit of downloads. Remove the limit too, if you mean that.");
  }

  link.set_right(describe_access(given.access).right);
  if (change.code) link.set_verifier(secrets.verifier());
  // A new key ends the sessions and transfers of visitors.
  if (!secrets.verifier().empty() || (before == Access::download && given.access == Access::view)) {
    link.set_session_key(secrets.session_key());
  }
  if (change.expires) link.clear_expires_us();
  if (given.expires) link.set_expires_us(*given.expires);
  if (change.max_downloads) link.clear_max_downloads();
  if (given.max_downloads) link.set_max_downloads(*given.max_downloads);
  if (given.max_files) link.set_max_files(*given.max_files);
  if (given.max_bytes) link.set_max_bytes(*given.max_bytes);
  return {};
}

}  // namespace

std::string_view name_of(Access access) { return describe_access(access).name; }

std::string_view name_of(Cause cause) { return kCauseTexts[static_cast<std::size_t>(cause)].name; }

Death::Death(Cause of, std::string why) : cause(of), reason(std::move(why)) {
  if (reason.empty()) reason = kCauseTexts[static_cast<std::size_t>(cause)].reason;
}

Outcome<Access> parse_access(std::string_view text) {
  for (const AccessName& known : kAccessNames) {
    if (equals_ignoring_case(trim(text), known.name)) return known.access;
  }
  return bad_link(R"(The access must be "view", "download" or "upload".)");
}

boost::json::object to_json(const Link& link) {
  boost::json::object out;
  out["id"] = link.id;
  out["node"] = link.node;
  if (link.path) out["path"] = *link.path;
  out["kind"] = link.is_folder ? "folder" : "file";
  out["access"] = name_of(link.access);
  out["has_code"] = link.has_code;
  if (link.asks_name) out["ask_name"] = true;
  out["created"] = iso_date(link.created);
  out["creator"] = link.creator;
  if (!link.creator_display_name.empty()) out["creator_display_name"] = link.creator_display_name;
  if (link.mine) out["mine"] = true;
  if (!link.former_path.empty()) out["former_path"] = link.former_path;
  if (link.expires) out["expires"] = iso_date(*link.expires);
  out["expired"] = link.expired;
  if (link.death) {
    out["dead"] = name_of(link.death->cause);
    out["reason"] = link.death->reason;
  }
  if (link.depends_on_address) out["depends_on_address"] = true;
  if (link.max_downloads) out["max_downloads"] = *link.max_downloads;
  out["downloads"] = link.downloads;
  if (link.max_files) out["max_files"] = *link.max_files;
  if (link.max_bytes) out["max_bytes"] = *link.max_bytes;
  if (link.access == Access::upload) {
    out["uploaded_files"] = link.uploaded_files;
    out["uploaded_bytes"] = link.uploaded_bytes;
  }
  if (link.has_code) out["wrong_codes"] = link.wrong_codes;
  return out;
}

task<Outcome<CreatedLink>> Links::create(const objects::Call& call, const NewLink& wanted) const {
  const objects::Layer& layer = service_.layer;
  const WallMicros now = layer.clock().wall();
  CO_CHECK(check_options(wanted, now));
  CO_TRY(const objects::Entry node, co_await layer.trees.find(call, wanted.node));
  CO_CHECK(check_sharing(service_, call));
  Record record = new_record(call, wanted, node, now);
  CO_CHECK(co_await set_creator(service_, call, record));
  if (wanted.access == Access::upload && !is_folder(node)) co_return bad_link("An upload link must be to a folder.");
  if (!may_share(layer, call, node, record.right())) {
    co_return Failure(s3::kAccessDenied, fmt::format("The caller may not {} here, and so cannot let others do it.",
                                                     wanted.access == Access::upload ? "write" : "read"));
  }
  const std::string own = index_prefix(record.bucket(), record.creator().id());
  const auto existing = co_await service_.store.list(call.context, own, std::string(), kLinksPerCreatorMax);
  if (!existing) co_return objects::failure(call, existing.error());
  if (existing->size() >= kLinksPerCreatorMax) co_return Failure(kTooManyLinks);
  if (wanted.code) {
    CO_TRY(*record.mutable_verifier(), co_await service_.codes.make_verifier(call, *wanted.code));
  }
  TrialVisit trial(call, service_.settings);
  CO_CHECK(co_await try_new_link(service_, call, trial, record));
  // An implied folder, and with it the link, would end when its last file is taken out.
  if (wanted.access == Access::upload) CO_CHECK(co_await files::make_explicit(layer, call, node.path()));
  CO_CHECK(co_await layer.trees.keep_folder(call, node));

  const std::string token = new_token(layer.rng());
  record.set_id(id_of_token(token).value_or(""));
  record.set_token(token);
  record.set_path(node.path());
  record.set_session_key(random_bytes(layer.rng(), kSessionKeyBytes));
  const auto stored = co_await service_.store.insert(call.context, record);
  if (!stored) co_return objects::failure(call, stored.error());
  CreatedLink out;
  out.link = describe_link(record, now);
  out.link.path = node.path();
  out.link.mine = true;
  out.link.depends_on_address = trial.used_address();
  out.url = url_of_link(service_.settings, wanted.origin, token);
  co_return out;
}

task<Outcome<LinkPage>> Links::list(const objects::Call& call, const objects::PageQuery& query) const {
  if (!objects::is_own(call, call.bucket.record)) co_return Failure(s3::kAccessDenied);
  const objects::Role role = service_.layer.disks.role(call);
  const std::uint64_t bucket = call.bucket.record.id();
  const std::string disk_prefix = index_prefix(bucket);
  const std::string prefix = role == objects::ROLE_MANAGER ? disk_prefix : index_prefix(bucket, call.identity->id);
  CO_TRY(const std::string after, index_position(disk_prefix, query.token));
  const std::size_t limit = std::clamp<std::size_t>(query.limit, 1, kLinksPerPageMax);
  auto entries = co_await service_.store.list(call.context, prefix, after, limit + 1);
  if (!entries) co_return objects::failure(call, entries.error());
  if (entries->empty() && role == objects::ROLE_NONE && after.empty()) co_return Failure(s3::kAccessDenied);
  CO_CHECK(co_await objects::reserve_entries(call, entries->size()));
  LinkPage out;
  if (entries->size() > limit) {
    entries->pop_back();
    out.next = entries->back().name.substr(disk_prefix.size());
    std::ranges::replace(out.next, '/', '.');
  }
  for (const IndexEntry& entry : *entries) {
    const auto record = co_await service_.store.read(call.context, entry.id);
    if (!record && record.error().code != Errc::not_found) co_return objects::failure(call, record.error());
    if (!record || !entry.lists(*record) || !may_manage(call, role, *record)) continue;
    CO_TRY(Link link, co_await describe_with_state(service_, call, *record));
    out.links.push_back(std::move(link));
  }
  co_await name_from_trash(service_.layer, call, out.links);
  co_return out;
}

task<Outcome<ReachingLinks>> Links::reaching(const objects::Call& call, std::vector<std::string> nodes) const {
  const auto all = co_await service_.store.summaries(call.context, call.bucket.record.id());
  if (!all) co_return objects::failure(call, all.error());
  const objects::Role role = service_.layer.disks.role(call);
  ReachingLinks out;
  for (const LinkSummary& summary : **all) {
    const bool is_direct = summary.node == nodes.front();
    if (!is_direct && (summary.takes_uploads || std::ranges::count(nodes, summary.node) == 0)) continue;
    const auto record = co_await service_.store.read(call.context, summary.id);
    if (!record && record.error().code != Errc::not_found) co_return objects::failure(call, record.error());
    if (!record) continue;
    CO_TRY(Link link, co_await describe_with_state(service_, call, *record));
    if (!call.bucket.share && may_manage(call, role, *record)) {
      out.managed.push_back(std::move(link));
    } else if (!link.death) {
      ++out.others;
    }
  }
  co_return out;
}

task<Outcome<CreatedLink>> Links::show(const objects::Call& call, const std::string& id, const std::string& origin) const {
  CO_TRY(const Record record, co_await read_own_link(service_, call, id));
  CreatedLink out;
  CO_TRY(out.link, co_await describe_with_state(service_, call, record));
  if (!record.token().empty()) out.url = url_of_link(service_.settings, origin, record.token());
  co_return out;
}

task<Outcome<Link>> Links::change(const objects::Call& call, const std::string& id, const LinkChange& wanted) const {
  CO_TRY(Record record, co_await read_own_link(service_, call, id));
  CO_CHECK(check_sharing(service_, call));
  const WallMicros now = service_.layer.clock().wall();
  Record secrets;
  secrets.set_session_key(random_bytes(service_.layer.rng(), kSessionKeyBytes));
  if (wanted.code && *wanted.code) {
    CO_TRY(*secrets.mutable_verifier(), co_await service_.codes.make_verifier(call, **wanted.code));
  }
  CO_CHECK(apply_link_change(wanted, secrets, now, record));
  TrialVisit trial(call, service_.settings);
  CO_CHECK(co_await try_new_link(service_, call, trial, record));

  // Again on the newest record, whose counts visitors change meanwhile.
  Outcome<> applied;
  const Store::Edit edit = [&](Record& stored) {
    applied = apply_link_change(wanted, secrets, now, stored);
    record = stored;
  };
  const auto updated = co_await service_.store.update(call.context, record.id(), edit);
  if (!updated)
    co_return updated.error().code == Errc::not_found ? Failure(kNoSuchLink) : objects::failure(call, updated.error());
  if (!applied) co_return applied.error();
  co_await notify_backups(service_, call.context);
  co_return co_await describe_with_state(service_, call, record);
}

task<Outcome<>> Links::revoke(const objects::Call& call, const std::string& id) const {
  CO_TRY(const Record record, co_await read_managed_link(service_, call, id));
  const IndexEntry entry(record);
  const auto erased = co_await service_.store.erase(call.context, entry);
  co_await notify_backups(service_, call.context);
  if (!erased) co_return objects::failure(call, erased.error());
  co_return Outcome<>();
}

Outcome<DiskRules> Links::rules(const objects::Call& call) const {
  if (!objects::is_own(call, call.bucket.record) || service_.layer.disks.role(call) == objects::ROLE_NONE) {
    return Failure(s3::kAccessDenied);
  }
  DiskRules out;
  out.rules = rules_of(call.bucket.members.get());
  out.may_create = check_creator(service_, call).has_value();
  return out;
}

task<Outcome<DiskRules>> Links::change_rules(objects::Call& call, const RuleChange& change) const {
  const auto changed = std::make_shared<objects::Members>();
  const std::function<Outcome<>(objects::Members&)> edit = [&](objects::Members& members) -> Outcome<> {
    if (!objects::is_own(call, call.bucket.record)) return Failure(s3::kAccessDenied);
    apply_change(change, members);
    *changed = members;
    return {};
  };
  CO_CHECK(co_await service_.layer.disks.change_members(call, edit));
  call.bucket.members = changed;
  DiskRules out;
  out.rules = changed->link_rules();
  out.may_create = check_creator(service_, call).has_value();
  co_return out;
}

}  // namespace gabion::gateway::links
