// Disks, with their members, trash, links and devices.
#include <fmt/format.h>

#include "common/text.h"
#include "server/admin/disks/disk_documents.h"
#include "tools/admin/confirm.h"
#include "tools/admin/disk_commands.h"
#include "tools/admin/typed_answer.h"
#include "tools/admin/unfinished.h"
#include "tools/admin/when.h"

namespace gabion::admin {
namespace {

// Messages may quote the names of files.
template <class T, class Print>
int show_disk_answer(Session& session, Reply<T> answer, Print print) {
  answer.message = escaped_text(answer.message);
  return show(session, answer, print);
}

int show_disk_answer(Session& session, Answer answer, std::string (*text)(const boost::json::object&)) {
  answer.message = escaped_text(answer.message);
  return session.show(answer, text);
}

std::string no_output(const boost::json::object& /*body*/) { return {}; }

template <class Response, class Request>
Reply<Response> call_disk(Session& session, const DiskWish& wish, const doc::Operation<Response, Request>& operation,
                          const Request& request = {}) {
  return call(session, operation, {trim(wish.tenant), trim(wish.disk)}, request);
}

Table disk_table(const Session& session, const doc::DiskList& list) {
  Table table({"DISK", "SIZE", "OBJECTS", "HOME OF", "HISTORY", "STORED", "MINIMUM", "TITLE"});
  table.spare({"MINIMUM", "STORED"});
  const auto days = [](std::optional<std::uint64_t> count) { return count ? fmt::format("{}d", *count) : "-"; };
  for (const doc::ListedDisk& disk : list.items) {
    table.add({disk.name, session.size(disk.bytes), std::to_string(disk.objects),
               disk.home_of.value_or(disk.home_of_id ? "(deleted user)" : "-"), days(disk.history_days),
               size_text(session, {disk.stored_bytes}), days(disk.min_history_days), escaped_text(disk.title.value_or("-"))});
  }
  return table;
}

// The last two columns are there only if the disk has shared folders or files.
Table member_table(const Session&, const doc::MemberList& list) {
  std::vector<std::string> columns = {"MEMBER", "KIND", "ROLE", "ID", "SHARED AS", "PATH"};
  if (!list.shares) columns.resize(4);
  Table table(columns);
  const auto add = [&](const std::vector<doc::Member>& members, const std::string& name, const std::string& path) {
    for (const doc::Member& member : members) {
      std::vector row{
          member.name.value_or("(deleted)"), doc::word_of(member.kind), doc::word_of(member.role), member.id, name, path};
      row.resize(columns.size());
      table.add(std::move(row));
    }
  };
  add(list.items, "-", "/");
  for (const doc::Share& share : list.shares.value_or(std::vector<doc::Share>())) {
    add(share.members, share.name, share.path ? "/" + escaped_text(*share.path) : fmt::format("(deleted; node {})", share.node));
  }
  return table;
}

std::string expiry_text(const doc::Link& link) { return link.expires ? iso_date(link.expires->micros) : "never"; }

Table link_table(const Session&, const doc::LinkList& list) {
  Table table({"ID", "ACCESS", "CREATOR", "CODE", "EXPIRES", "USES", "PATH", "STATE"});
  table.spare({"CODE", "CREATOR", "USES"});
  for (const doc::Link& link : list.items) {
    const auto [used, limit] =
        link.access == "upload" ? std::pair(link.uploaded_files, link.max_files) : std::pair(link.downloads, link.max_downloads);
    const std::string former = link.former_path ? "/" + escaped_text(*link.former_path) + " (deleted)" : "(deleted)";
    table.add({link.id, link.access, link.creator, link.has_code ? "yes" : "no", link.expired ? "expired" : expiry_text(link),
               limit ? fmt::format("{}/{}", used, *limit) : std::to_string(used),
               link.path ? "/" + escaped_text(*link.path) : former,
               link.dead.value_or(link.depends_on_address == true ? "depends_on_address" : "live")});
  }
  return table;
}

Result<doc::LinkRequest> new_link_body(const DiskWish& wish, WallMicros now) {
  const LinkWish& link = wish.link;
  if (wish.path->empty()) return Error(Errc::invalid, "PATH is empty; use / to share the whole disk");
  doc::LinkRequest body{*wish.path, link.access, link.code, {}, link.max_downloads, link.max_files, {}};
  if (link.expires && equals_ignoring_case(trim(*link.expires), "never")) {
    body.expires = "never";
  } else if (link.expires) {
    TRY(body.expires, future_time_of(std::string(trim(*link.expires)), now));
  }
  if (link.max_bytes) {
    body.max_bytes = parse_size(trim(*link.max_bytes));
    if (!body.max_bytes) return Error(Errc::invalid, fmt::format("'{}' is not a size; use a number or 5GiB", *link.max_bytes));
  }
  return body;
}

}  // namespace

int disk_list(Session& session, const DiskWish& wish) {
  const auto answer = call(session, doc::kListDisks, {trim(wish.tenant)});
  const int shown = show_disk_answer(session, answer, disk_table);
  note_unfinished_in(session, answer.value.items);
  return shown;
}

int disk_create(Session& session, const DiskWish& wish) {
  const Answer answer = call(session, doc::kCreateDisk, {trim(wish.tenant)}, {wish.disk, wish.history_days, wish.title});
  return show_disk_answer(session, answer, lines_of);
}

int disk_set(Session& session, const DiskWish& wish) {
  doc::DiskChange body{wish.history_days, wish.min_history_days, {}, wish.title};
  if (wish.keep_all_versions) body.keep_all_versions = true;
  return show_disk_answer(session, Answer(call_disk(session, wish, doc::kChangeDisk, body)), lines_of);
}

int disk_share(Session& session, const DiskWish& wish) {
  const MemberWish& member = wish.member;
  const doc::MemberName name{doc::text_if_set(member.user), doc::text_if_set(member.group), doc::text_if_set(member.id),
                             wish.path, member.node};
  const auto role = doc::enumerator_named<doc::DiskRole>(member.role);
  const bool changes = member.remove || role;
  if ((name.user || name.group || name.id) != changes || (wish.path && !changes))
    return session.fail(Exit::usage, "give --user or --group together with --role or --remove");
  const auto answer = member.remove ? call_disk(session, wish, doc::kRemoveMember, name)
                      : role        ? call_disk(session, wish, doc::kSetMember, {name.user, name.group, name.path, *role})
                                    : call_disk(session, wish, doc::kListMembers);
  return show_disk_answer(session, answer, member_table);
}

int trash_list(Session& session, const DiskWish& wish) {
  const auto answer = call_pages(session, doc::kListTrash, {trim(wish.tenant), trim(wish.disk)});
  return show_disk_answer(session, answer, [](const Session& s, const doc::TrashList& list) {
    Table table({"DELETED", "SIZE", "PATH"});
    for (const auto& item : list.items)
      table.add({iso_date(item.deleted.micros), size_text(s, {item.bytes}), escaped_text(item.path)});
    return table;
  });
}

int trash_restore(Session& session, const DiskWish& wish) {
  const auto answer = call_disk(session, wish, doc::kRestoreFromTrash, {*wish.path, doc::text_if_set(wish.id)});
  if (answer.exit == Exit::ok)
    session.note("any members and links of this item, and of the folders above it, have access again\n");
  return show_disk_answer(
      session, answer, [](const Session&, const doc::Restored& item) { return "restored\t" + escaped_text(item.path) + "\n"; });
}

int trash_empty(Session& session, const DiskWish& wish) {
  const std::string name(trim(wish.disk));
  const std::string what = wish.path ? escaped_text(*wish.path) + " in its trash" : "its whole trash";
  if (!is_meant(name, wish.confirm, what)) return not_meant(session, name);
  const auto answer = call_disk(session, wish, doc::kEmptyTrash, {wish.path, wish.path ? std::nullopt : std::optional(true)});
  const int shown = show_disk_answer(session, answer, [](const Session&, const doc::Erased& erased) {
    return fmt::format("erased versions\t{}\n", erased.versions);
  });
  if (answer.exit != Exit::ok || answer.value.versions != 0) return shown;
  return session.fail(Exit::no_change, "there was nothing to erase");
}

int link_list(Session& session, const DiskWish& wish) {
  return show_disk_answer(session, call_pages(session, doc::kListLinks, {trim(wish.tenant), trim(wish.disk)}), link_table);
}

int link_create(Session& session, const DiskWish& wish) {
  const auto body = new_link_body(wish, session.clock.wall());
  if (!body) return session.fail(Exit::usage, body.error().message);
  const auto answer = call_disk(session, wish, doc::kCreateLink, *body);
  if (answer.exit == Exit::ok) session.note("the URL is shown only once\n");
  if (answer.value.url.starts_with('/')) session.note("disk.url is not set: put the S3 endpoint in front of the URL\n");
  return show_disk_answer(session, answer, [](const Session&, const doc::NewLink& link) {
    return fmt::format("url\t{}\nid\t{}\nexpires\t{}\n", link.url, link.id, expiry_text(link));
  });
}

int link_revoke(Session& session, const DiskWish& wish) {
  const Answer answer = call(session, doc::kRevokeLink, {trim(wish.tenant), trim(wish.disk), trim(wish.id)});
  return show_disk_answer(session, answer, no_output);
}

int link_rules(Session& session, const DiskWish& wish) {
  const LinkRulesWish& rules = wish.rules;
  doc::LinkRulesChange body{doc::enumerator_named<doc::LinkCreators>(rules.creators), {}, rules.max_days, {}};
  if (!rules.code.empty()) body.code_required = rules.code == "on";
  if (!rules.uploads.empty()) body.uploads = rules.uploads == "on";
  const Answer answer = doc::to_json(body).get_object().empty() ? call_disk(session, wish, doc::kGetLinkRules)
                                                                : call_disk(session, wish, doc::kChangeLinkRules, body);
  return show_disk_answer(session, answer, lines_of);
}

int device_list(Session& session, const DiskWish& wish) {
  const auto answer = wish.user.empty() ? call(session, doc::kListDevices, {trim(wish.tenant)})
                                        : call(session, doc::kListUserDevices, {trim(wish.tenant), trim(wish.user)});
  return show_disk_answer(session, answer, [now = session.clock.wall()](const Session&, const doc::DeviceList& list) {
    Table table({"ID", "USER", "STATE", "CREATED", "LAST USED", "NAME"});
    table.spare({"CREATED"});
    for (const doc::Device& device : list.items) {
      table.add({device.id, device.user, doc::word_of(device.state), ago(device.created, now), ago(device.last_used, now),
                 escaped_text(device.name)});
    }
    return table;
  });
}

int device_revoke(Session& session, const DiskWish& wish) {
  return show_disk_answer(session, Answer(call(session, doc::kRevokeDevice, {trim(wish.tenant), trim(wish.id)})), no_output);
}

}  // namespace gabion::admin
