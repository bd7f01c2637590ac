#include "gateway/nextcloud/link_fields.h"

#include <charconv>
#include <optional>
#include <string>

#include "common/text.h"
#include "gateway/http/content_types.h"
#include "gateway/nextcloud/search_query.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr int kLinkShareType = 3;
constexpr std::uint64_t kReadPermission = 1, kCreatePermission = 4, kResharePermission = 16;
constexpr std::string_view kHiddenPassword = "(not shown)";
constexpr std::size_t kDayChars = 10;  // "2030-01-31"

std::optional<std::string> field_of(const Parameters& sent, const std::string& name) {
  const auto found = sent.find(name);
  return found == sent.end() ? std::nullopt : std::optional(found->second);
}

std::string expiry_day(const links::Link& link) { return link.expires ? iso_date(*link.expires).substr(0, kDayChars) : ""; }

// The end of the day in UTC. Absent: never.
Outcome<std::optional<WallMicros>> parse_expiry_day(const std::string& text) {
  if (text.empty()) return std::optional<WallMicros>();
  const auto end = parse_iso_date(text.substr(0, kDayChars) + "T23:59:59Z");
  if (!end) return webdav::bad_request("'expireDate' must be a date such as 2030-01-31.");
  return end;
}

Outcome<links::Access> parse_share_access(const Parameters& sent, links::Access before) {
  for (const char* const name : {"note", "label"}) {
    if (!field_of(sent, name).value_or("").empty()) return webdav::bad_request("A link cannot have a note or a label here.");
  }
  std::uint64_t permissions = before == links::Access::upload ? kCreatePermission : kReadPermission;
  if (const auto text = field_of(sent, "permissions")) permissions = parse_u64(*text).value_or(0) & ~kResharePermission;
  if (permissions == kCreatePermission) return links::Access::upload;
  if (permissions != kReadPermission || field_of(sent, "publicUpload") == "true") {
    return webdav::bad_request("A link either shows files or receives them. It cannot allow editing.");
  }
  const auto hidden = field_of(sent, "hideDownload");
  return (hidden ? *hidden == "true" : before == links::Access::view) ? links::Access::view : links::Access::download;
}

}  // namespace

std::uint32_t share_number(std::string_view link_id) {
  std::uint32_t bits = 0;
  const std::string_view digits = link_id.substr(0, 8);
  std::from_chars(digits.data(), digits.data() + digits.size(), bits, 16);
  return bits % INT32_MAX + 1;
}

Outcome<links::NewLink> parse_new_share(const Parameters& sent) {
  if (field_of(sent, "shareType") != std::to_string(kLinkShareType)) {
    return Failure(webdav::kForbidden, "An app can only make links. Share with users and groups in Gabion's web application.");
  }
  links::NewLink out;
  TRY(out.access, parse_share_access(sent, links::Access::download));
  if (const auto password = field_of(sent, "password"); password && !password->empty()) out.code = password;
  if (const auto day = field_of(sent, "expireDate")) {
    TRY(out.expires, parse_expiry_day(*day));
    out.never_expires = !out.expires;
  }
  return out;
}

Outcome<links::LinkChange> parse_share_change(const Parameters& sent, const links::Link& link) {
  links::LinkChange out;
  TRY(out.access, parse_share_access(sent, link.access));
  if (const auto password = field_of(sent, "password"); password && !(link.has_code && *password == kHiddenPassword)) {
    out.code.emplace(password->empty() ? std::nullopt : password);
  }
  if (const auto day = field_of(sent, "expireDate"); day && day->substr(0, kDayChars) != expiry_day(link)) {
    TRY(out.expires.emplace(), parse_expiry_day(*day));
  }
  return out;
}

boost::json::object share_json(const links::CreatedLink& shown, std::string_view path, std::uint64_t file_id,
                               std::string_view user) {
  const links::Link& link = shown.link;
  boost::json::object out;
  out["id"] = std::to_string(share_number(link.id));  // Android needs it first
  out["share_type"] = kLinkShareType;
  out["uid_owner"] = user;
  out["uid_file_owner"] = user;
  out["displayname_owner"] = link.creator_display_name.empty() ? link.creator : link.creator_display_name;
  out["permissions"] = link.access == links::Access::upload ? kCreatePermission : kReadPermission;
  out["hide_download"] = link.access == links::Access::view ? 1 : 0;
  out["can_edit"] = !shown.url.empty();
  out["can_delete"] = true;
  out["stime"] = link.created / 1'000'000;
  out["expiration"] = link.expires ? boost::json::value(expiry_day(link) + " 00:00:00") : boost::json::value();
  out["password"] = link.has_code ? boost::json::value(kHiddenPassword) : boost::json::value();
  out["share_with"] = link.has_code ? boost::json::value(kHiddenPassword) : boost::json::value();
  out["path"] = "/" + std::string(path);
  out["item_type"] = link.is_folder ? "folder" : "file";
  out["mimetype"] = link.is_folder ? kFolderType : http::guess_content_type(path);
  out["item_source"] = file_id;
  out["file_source"] = file_id;
  out["note"] = "";
  out["label"] = shown.url.empty() ? "Made elsewhere: copy it in the web application" : "";
  out["token"] = shown.url.substr(shown.url.rfind('/') + 1);
  out["url"] = shown.url;
  return out;
}

}  // namespace gabion::gateway::nextcloud
