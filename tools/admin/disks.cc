// Disks, with their members, trash, links and devices.
#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"
#include "tools/admin/confirm.h"
#include "tools/admin/disk_commands.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

using DiskItem = boost::json::object;

std::string disk_url_part(std::string_view name) { return percent_encode(trim(name), Slash::encode); }
std::string disks_path(const DiskWish& wish, std::string_view rest) {
  return fmt::format("tenants/{}/{}", disk_url_part(wish.tenant), rest);
}
std::string disk_path(const DiskWish& wish, std::string_view rest) {
  return disks_path(wish, fmt::format("disks/{}/{}", disk_url_part(wish.disk), rest));
}

// Messages may quote the names of files.
int show_disk_answer(Session& session, Answer answer, const std::function<std::string(const DiskItem&)>& text) {
  answer.message = escaped_text(answer.message);
  return session.show(answer, text);
}

std::string no_output(const DiskItem& /*body*/) { return {}; }

int show_disk_items(Session& session, const Answer& answer, const std::vector<std::string>& columns,
                    const std::function<std::vector<std::string>(const DiskItem&)>& row) {
  return show_disk_answer(session, answer, [&](const DiskItem& body) {
    Table table(columns);
    for (const auto& item : list_of(body, "items")) {
      if (item.is_object()) table.add(row(item.get_object()));
    }
    return session.terminal.out_is_terminal ? table.aligned() : table.tab_separated();
  });
}

// The last two columns are there only if the disk has shared folders or files.
Table member_table(const DiskItem& body) {
  std::vector<std::string> columns = {"MEMBER", "KIND", "ROLE", "ID", "SHARED AS", "PATH"};
  if (!body.contains("shares")) columns.resize(4);
  Table table(columns);
  const auto add = [&](const auto& members, const std::string& name, const std::string& path) {
    for (const auto& each : members) {
      if (!each.is_object()) continue;
      const DiskItem& item = each.get_object();
      std::vector row{item.contains("name") ? text_of(item, "name") : "(deleted)",
                      text_of(item, "kind"),
                      text_of(item, "role"),
                      text_of(item, "id"),
                      name,
                      path};
      row.resize(columns.size());
      table.add(std::move(row));
    }
  };
  add(list_of(body, "items"), "-", "/");
  for (const auto& each : list_of(body, "shares")) {
    if (!each.is_object()) continue;
    const DiskItem& share = each.get_object();
    add(list_of(share, "members"), text_of(share, "name"),
        share.contains("path") ? "/" + escaped_text(text_of(share, "path"))
                               : fmt::format("(deleted; node {})", text_of(share, "node")));
  }
  return table;
}

// "3" or "3/10".
std::string count_of_limit(const DiskItem& link, std::string_view count, std::string_view limit) {
  const std::string used = std::to_string(number_of(link, count));
  return link.contains(limit) ? fmt::format("{}/{}", used, number_of(link, limit)) : used;
}

std::vector<std::string> link_row(const DiskItem& link) {
  const std::string access = text_of(link, "access"), expires = text_of(link, "expires");
  const std::string uses =
      access == "upload" ? count_of_limit(link, "uploadedFiles", "maxFiles") : count_of_limit(link, "downloads", "maxDownloads");
  return {text_of(link, "id"),
          access,
          text_of(link, "creator"),
          flag_of(link, "hasCode") ? "yes" : "no",
          flag_of(link, "expired") ? "expired" : (expires.empty() ? "never" : expires),
          uses,
          link.contains("path")         ? "/" + escaped_text(text_of(link, "path"))
          : link.contains("formerPath") ? "/" + escaped_text(text_of(link, "formerPath")) + " (deleted)"
                                        : "(deleted)",
          link.contains("dead") ? text_of(link, "dead") : (flag_of(link, "dependsOnAddress") ? "depends_on_address" : "live")};
}

Result<boost::json::object> new_link_body(const DiskWish& wish, WallMicros now) {
  const LinkWish& link = wish.link;
  boost::json::object body;
  if (wish.path->empty()) return Error(Errc::invalid, "PATH is empty; use / to share the whole disk");
  body["path"] = *wish.path;
  body["access"] = link.access;
  if (link.code) body["accessCode"] = *link.code;
  if (link.expires && equals_ignoring_case(trim(*link.expires), "never")) {
    body["expires"] = "never";
  } else if (link.expires) {
    TRY(const std::string time, future_time_of(std::string(trim(*link.expires)), now));
    body["expires"] = time;
  }
  if (link.max_downloads) body["maxDownloads"] = *link.max_downloads;
  if (link.max_files) body["maxFiles"] = *link.max_files;
  if (link.max_bytes) {
    const auto bytes = parse_size(trim(*link.max_bytes));
    if (!bytes) return Error(Errc::invalid, fmt::format("'{}' is not a size; use a number or 5GiB", *link.max_bytes));
    body["maxBytes"] = *bytes;
  }
  return body;
}

}  // namespace

int disk_list(Session& session, const DiskWish& wish) {
  const Answer answer = session.client.get(disks_path(wish, "disks"));
  return show_disk_items(session, answer, {"DISK", "SIZE", "OBJECTS", "HOME OF", "HISTORY", "STORED", "MINIMUM", "TITLE"},
                         [&](const DiskItem& disk) {
                           const bool is_orphan = disk.contains("homeOfId") && !disk.contains("homeOf");
                           return std::vector{
                               text_of(disk, "name"),
                               session.size_of(disk, "bytes"),
                               std::to_string(number_of(disk, "objects")),
                               is_orphan ? "(deleted user)" : or_dash(text_of(disk, "homeOf")),
                               disk.contains("historyDays") ? fmt::format("{}d", number_of(disk, "historyDays")) : "-",
                               disk.contains("storedBytes") ? session.size_of(disk, "storedBytes") : "-",
                               disk.contains("minHistoryDays") ? fmt::format("{}d", number_of(disk, "minHistoryDays")) : "-",
                               or_dash(escaped_text(text_of(disk, "title")))};
                         });
}

int disk_create(Session& session, const DiskWish& wish) {
  boost::json::object body;
  body["name"] = wish.disk;
  if (wish.title) body["title"] = *wish.title;
  if (wish.history_days) body["historyDays"] = *wish.history_days;
  return show_disk_answer(session, session.client.post(disks_path(wish, "disks"), body), lines_of);
}

int disk_set(Session& session, const DiskWish& wish) {
  boost::json::object body;
  if (wish.title) body["title"] = *wish.title;
  if (wish.history_days) body["historyDays"] = *wish.history_days;
  if (wish.min_history_days) body["minHistoryDays"] = *wish.min_history_days;
  if (wish.keep_all_versions) body["keepAllVersions"] = true;
  return show_disk_answer(session, session.client.post(disk_path(wish, "change"), body), lines_of);
}

int disk_share(Session& session, const DiskWish& wish) {
  const MemberWish& member = wish.member;
  boost::json::object body;
  if (!member.user.empty()) body["user"] = member.user;
  if (!member.group.empty()) body["group"] = member.group;
  if (!member.id.empty()) body["id"] = member.id;
  const bool changes = member.remove || !member.role.empty();
  if (body.empty() == changes || (wish.path && !changes))
    return session.fail(Exit::usage, "give --user or --group together with --role or --remove");
  if (!member.role.empty()) body["role"] = member.role;
  if (wish.path) body["path"] = *wish.path;
  if (member.node) body["node"] = *member.node;
  const std::string path = disk_path(wish, member.remove ? "members/remove" : "members");
  const Answer answer = changes ? session.client.post(path, body) : session.client.get(path);
  return show_disk_answer(session, answer, [&](const DiskItem& members) {
    const Table table = member_table(members);
    return session.terminal.out_is_terminal ? table.aligned() : table.tab_separated();
  });
}

int trash_list(Session& session, const DiskWish& wish) {
  const Answer answer = get_pages(session, disk_path(wish, "trash"));
  return show_disk_items(session, answer, {"DELETED", "SIZE", "PATH"}, [&](const DiskItem& item) {
    return std::vector{text_of(item, "deleted"), item.contains("bytes") ? session.size_of(item, "bytes") : "-",
                       escaped_text(text_of(item, "path"))};
  });
}

int trash_restore(Session& session, const DiskWish& wish) {
  boost::json::object body;
  body["path"] = *wish.path;
  if (!wish.id.empty()) body["deletion"] = wish.id;
  const Answer answer = session.client.post(disk_path(wish, "trash/restore"), body);
  if (answer.exit == Exit::ok)
    session.note("any members and links of this item, and of the folders above it, have access again\n");
  return show_disk_answer(session, answer,
                          [](const DiskItem& restored) { return "restored\t" + escaped_text(text_of(restored, "path")) + "\n"; });
}

int trash_empty(Session& session, const DiskWish& wish) {
  const std::string name(trim(wish.disk));
  const std::string what = wish.path ? escaped_text(*wish.path) + " in its trash" : "its whole trash";
  if (!is_meant(name, wish.confirm, what)) return not_meant(session, name);
  boost::json::object body;
  if (wish.path)
    body["path"] = *wish.path;
  else
    body["all"] = true;
  const Answer answer = session.client.post(disk_path(wish, "trash/empty"), body);
  const int shown = show_disk_answer(session, answer, [](const DiskItem& erased) {
    return fmt::format("erased versions\t{}\n", number_of(erased, "versions"));
  });
  if (answer.exit != Exit::ok || number_of(answer.body, "versions") != 0) return shown;
  return session.fail(Exit::no_change, "there was nothing to erase");
}

int link_list(Session& session, const DiskWish& wish) {
  const Answer answer = get_pages(session, disk_path(wish, "links"));
  return show_disk_items(session, answer, {"ID", "ACCESS", "CREATOR", "CODE", "EXPIRES", "USES", "PATH", "STATE"}, link_row);
}

int link_create(Session& session, const DiskWish& wish) {
  const auto body = new_link_body(wish, session.clock.wall());
  if (!body) return session.fail(Exit::usage, body.error().message);
  const Answer answer = session.client.post(disk_path(wish, "links"), *body);
  if (answer.exit == Exit::ok) session.note("the URL is shown only once\n");
  if (text_of(answer.body, "url").starts_with('/'))
    session.note("disk.url is not set: put the S3 endpoint in front of the URL\n");
  return show_disk_answer(session, answer, [](const DiskItem& link) {
    return fmt::format("url\t{}\nid\t{}\nexpires\t{}\n", text_of(link, "url"), text_of(link, "id"),
                       link.contains("expires") ? text_of(link, "expires") : "never");
  });
}

int link_revoke(Session& session, const DiskWish& wish) {
  const std::string path = disk_path(wish, fmt::format("links/{}/revoke", disk_url_part(wish.id)));
  return show_disk_answer(session, session.client.post(path, {}), no_output);
}

int link_rules(Session& session, const DiskWish& wish) {
  const LinkRulesWish& rules = wish.rules;
  boost::json::object body;
  if (!rules.creators.empty()) body["creators"] = rules.creators;
  if (!rules.code.empty()) body["codeRequired"] = rules.code == "on";
  if (rules.max_days) body["maxDays"] = *rules.max_days;
  if (!rules.uploads.empty()) body["uploads"] = rules.uploads == "on";
  const std::string path = disk_path(wish, "link-rules");
  return show_disk_answer(session, body.empty() ? session.client.get(path) : session.client.post(path, body), lines_of);
}

int device_list(Session& session, const DiskWish& wish) {
  const Answer answer =
      session.client.get(disks_path(wish, wish.user.empty() ? "devices" : "devices/users/" + disk_url_part(wish.user)));
  const WallMicros now = session.clock.wall();
  return show_disk_items(session, answer, {"ID", "USER", "STATE", "CREATED", "LAST USED", "NAME"}, [now](const DiskItem& device) {
    return std::vector{text_of(device, "id"),
                       text_of(device, "user"),
                       text_of(device, "state"),
                       ago(text_of(device, "created"), now),
                       ago(text_of(device, "lastUsed"), now),
                       escaped_text(text_of(device, "name"))};
  });
}

int device_revoke(Session& session, const DiskWish& wish) {
  const std::string path = disks_path(wish, fmt::format("devices/{}/revoke", disk_url_part(wish.id)));
  return show_disk_answer(session, session.client.post(path, {}), no_output);
}

}  // namespace gabion::admin
