#include "server/admin/disks/disks_json.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/disk/sharing.h"
#include "gateway/files/trash.h"
#include "server/admin/operation.h"

namespace gabion::serve {
namespace {

Result<void> check_bounds(std::optional<std::uint64_t> number, std::string_view name, std::uint64_t least,
                          std::uint64_t most = std::numeric_limits<std::int64_t>::max()) {
  if (!number || (*number >= least && *number <= most)) return {};
  return Error(Errc::invalid, fmt::format("\"{}\" must be a whole number from {} to {}", name, least, most));
}

}  // namespace

doc::TrashItem trash_item_json(const gateway::objects::Entry& entry) {
  doc::TrashItem out;
  out.path = entry.path();
  out.type = entry.state().is_folder() ? doc::EntryType::folder : doc::EntryType::file;
  if (!entry.state().is_folder()) out.bytes = entry.state().size();
  out.deleted = doc::Time{(entry.has_marker() ? entry.marker() : entry.version()).modified_us()};
  if (const std::string& deletion = gateway::files::deletion_of(entry); !deletion.empty()) {
    out.deletion = hex_encode(as_bytes(deletion));
  }
  return out;
}

doc::Link share_link_json(const gateway::links::Link& link) {
  doc::Link out;
  out.id = link.id;
  out.path = link.path;
  if (!link.former_path.empty()) out.former_path = link.former_path;
  out.type = link.is_folder ? doc::EntryType::folder : doc::EntryType::file;
  out.access = gateway::links::name_of(link.access);
  out.has_code = link.has_code;
  out.creator = link.creator;
  out.created = doc::Time{link.created};
  if (link.expires) out.expires = doc::Time{*link.expires};
  out.expired = link.expired;
  if (link.death) {
    out.dead = gateway::links::name_of(link.death->cause);
    out.reason = link.death->reason;
  }
  if (link.depends_on_address) out.depends_on_address = true;
  out.downloads = link.downloads;
  out.max_downloads = link.max_downloads;
  out.uploaded_files = link.uploaded_files;
  out.max_files = link.max_files;
  out.uploaded_bytes = link.uploaded_bytes;
  out.max_bytes = link.max_bytes;
  out.wrong_codes = link.wrong_codes;
  return out;
}

doc::LinkRules link_rules_json(const gateway::objects::LinkRules& rules) {
  doc::LinkRules out;
  out.creators = static_cast<doc::LinkCreators>(rules.least_role());
  out.code_required = rules.code_required();
  out.max_days = rules.max_days();
  out.uploads = !rules.no_uploads();
  return out;
}

doc::Device device_json(const gateway::iam::AccessKey& key, const gateway::iam::User& owner, WallMicros used) {
  doc::Device out;
  out.id = key.id();
  out.user = owner.name();
  out.name = key.description();
  out.state = key.inactive() ? doc::Enablement::disabled : doc::Enablement::enabled;
  out.created = doc::Time{key.created_us()};
  if (used != 0) out.last_used = doc::Time{used};
  return out;
}

Result<std::optional<std::uint32_t>> read_history_days(std::optional<std::uint64_t> days) {
  TRY_OK(check_bounds(days, "historyDays", gateway::disk::kHistoryDaysMin, gateway::disk::kHistoryDaysMax));
  return days ? std::optional(static_cast<std::uint32_t>(*days)) : std::nullopt;
}

Result<gateway::objects::RetentionChange> read_retention_change(const doc::DiskChange& given) {
  gateway::objects::RetentionChange change;
  TRY(change.history_days, read_history_days(given.history_days));
  TRY_OK(check_bounds(given.min_history_days, "minHistoryDays", 0, gateway::disk::kHistoryDaysMax));
  if (given.keep_all_versions && (!*given.keep_all_versions || given.min_history_days)) {
    return Error(Errc::invalid, R"("keepAllVersions" can only be true, and excludes "minHistoryDays")");
  }
  if (given.keep_all_versions) change.min_history_days.emplace();
  if (given.min_history_days) change.min_history_days.emplace(static_cast<std::uint32_t>(*given.min_history_days));
  if (!change.history_days && !change.min_history_days)
    return Error(Errc::invalid, R"("historyDays" or "minHistoryDays" is missing)");
  return change;
}

std::string read_disk_path(std::string path) {
  path.erase(0, path.find_first_not_of('/'));
  return path;
}

Result<gateway::links::NewLink> read_new_link(const doc::LinkRequest& given) {
  gateway::links::NewLink link;
  if (given.path.empty()) return Error(Errc::invalid, R"("path" is missing or empty; use "/" to share the whole disk)");
  link.node = gateway::objects::NodeRef::by_path(read_disk_path(given.path));
  if (given.access) {
    const auto access = gateway::links::parse_access(*given.access);
    if (!access) return Error(Errc::invalid, access.error().message);
    link.access = *access;
  }
  if (given.access_code) link.code = *given.access_code;
  if (given.expires) {
    link.never_expires = given.expires == "never";
    link.expires = parse_iso_date(*given.expires);
    if (!link.never_expires && !link.expires) return Error(Errc::invalid, R"("expires" must be an RFC 3339 time or "never")");
  }
  TRY_OK(check_bounds(given.max_downloads, "maxDownloads", 1));
  link.max_downloads = given.max_downloads;
  TRY_OK(check_bounds(given.max_files, "maxFiles", 1));
  link.max_files = given.max_files;
  TRY_OK(check_bounds(given.max_bytes, "maxBytes", 1));
  link.max_bytes = given.max_bytes;
  return link;
}

Result<gateway::links::RuleChange> read_rule_change(boost::json::object body) {
  if (body.empty()) return Error(Errc::invalid, R"(specify "creators", "codeRequired", "maxDays" or "uploads")");
  gateway::links::RuleChange change;
  if (body.contains("creators")) {
    TRY(const std::string text, text_in(body, "creators"));
    const auto role = gateway::links::parse_creators(text);
    if (!role) return Error(Errc::invalid, role.error().message);
    change.least_role = *role;
    body.erase("creators");
  }
  TRY(const doc::LinkRulesChange given, read_request<doc::LinkRulesChange>(body));
  change.code_required = given.code_required;
  change.uploads = given.uploads;
  TRY_OK(check_bounds(given.max_days, "maxDays", 0, gateway::links::kLinkDaysMax));
  if (given.max_days) change.max_days = static_cast<std::uint32_t>(*given.max_days);
  return change;
}

}  // namespace gabion::serve
