#include "client/sync/remote/account.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "client/sync/remote/caller.h"
#include "client/sync/remote/change_feed.h"
#include "client/sync/remote/responses.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

constexpr int kCommandRetries = 1;
constexpr std::size_t kEntryPagesMax = 100'000;

// To the user of a command, a file that is not there is no conflict.
Error command_error(const Failure& failure) {
  return {failure.reason == "NoSuchKey" || failure.reason == "NoSuchVersion" ? Errc::not_found : failure.code, failure.message};
}

template <class T>
Result<T> for_command(Outcome<T> outcome) {
  if (outcome) return *std::move(outcome);
  return command_error(outcome.error());
}

Outcome<Request> json_request(std::string path, Access access, const json::object& body) {
  std::string text = json::serialize(body);
  if (!is_valid_utf8(text)) return Failure(Errc::invalid, "A name or password is not valid UTF-8.");
  Request request("POST", std::move(path), access);
  request.body = Body(std::move(text));
  return request;
}

Request disks_request() {
  Request request("GET", api_path({}, "disks"), Access::none);
  request.query["marks"] = "true";  // for the owners
  return request;
}

}  // namespace

struct Account::Parts {
  Parts(Server server, const Clock& clock) : traffic(clock), upstream{std::move(server), traffic, clock} {}

  // Not repeated: the server may have carried it out.
  Result<json::object> post(std::string path, Access access, const json::object& body) {
    TRY(const Request request, json_request(std::move(path), access, body));
    TRY_OK(caller.check_release());
    return for_command(caller.attempt_for_json(request));
  }

  Result<json::object> post_login(const json::object& body) const {
    Server server = upstream.server;
    server.access_key.clear();
    if (!server.origin.starts_with("https://")) {
      if (!is_loopback(server.origin))
        return Error(Errc::denied, "A password is not sent over plain HTTP. Use an https:// address.");
      server.proxy = "none";
    }
    return Parts(std::move(server), upstream.clock).post(api_path({}, "login"), Access::none, body);
  }

  Result<> run(const std::string& disk, json::object operation) {
    json::object body;
    body["operations"].emplace_array().push_back(std::move(operation));
    TRY(const json::object document, post(api_path(disk, "operations"), Access::write, body));
    TRY(const auto results, read_results(document, 1));
    if (results.front()) return {};
    return command_error(results.front().error());
  }

  // The entries of all pages that `is_wanted` accepts.
  Result<std::vector<DiskEntry>> collect(Request request, std::string_view member,
                                         const std::function<bool(const DiskEntry&)>& is_wanted) {
    std::vector<DiskEntry> entries;
    request.query["limit"] = "400";  // so that a page of the longest paths fits a response
    for (std::size_t pages = 0; pages < kEntryPagesMax; ++pages) {
      TRY(const json::object document, for_command(caller.send_for_json(request)));
      TRY(EntryPage page, read_entries(document, member));
      for (DiskEntry& entry : page.entries) {
        if (entries.size() < kEntriesMax && is_wanted(entry)) entries.push_back(std::move(entry));
      }
      if (page.next.empty() || entries.size() == kEntriesMax) return entries;
      if (std::exchange(request.query["page"], page.next) == page.next) break;
    }
    return Error(Errc::unavailable, "The server's list does not end.");
  }

  Traffic traffic;
  Upstream upstream;
  Caller caller{upstream, kCommandRetries};
};

Account::Account(Server server, const Clock& clock) : parts_(std::make_unique<Parts>(std::move(server), clock)) {}

Account::~Account() = default;

Result<DeviceKey> Account::log_in(const Login& login) {
  json::object body{{"user", login.user}, {"password", login.password}, {"device", login.device}};
  if (!login.tenant.empty()) body["tenant"] = login.tenant;
  if (!login.code.empty()) body["code"] = login.code;
  TRY(const json::object document, parts_->post_login(body));
  return for_command(read_device_key(document));
}

Result<std::variant<Approval, DeviceKey>> Account::log_in_with_secret(const std::string& secret, const std::string& device) {
  TRY(const json::object document, parts_->post_login({{"secret", secret}, {"device", device}}));
  std::variant<Approval, DeviceKey> out;
  if (document.contains("url")) {
    TRY(out, for_command(read_approval(document)));
  } else {
    TRY(out, for_command(read_device_key(document)));
  }
  return out;
}

Result<> Account::revoke_device() {
  Request request("DELETE", api_path({}, "devices"), Access::none);
  request.query["id"] = parts_->upstream.server.access_key;
  TRY_OK(parts_->caller.send_for_json(request));
  return {};
}

Result<std::vector<DiskInfo>> Account::list_disks() {
  TRY_OK(parts_->caller.check_release());
  TRY(const json::object document, parts_->caller.send_for_json(disks_request()));
  return for_command(read_disks(document));
}

Result<DiskInfo> Account::describe_disk(const std::string& disk) {
  Request request = disks_request();
  request.stall_timeout = std::chrono::seconds(2);
  TRY(const json::object document, parts_->caller.attempt_for_json(request));
  TRY(const std::vector<DiskInfo> disks, for_command(read_disks(document)));
  const auto found = std::ranges::find(disks, disk, &DiskInfo::name);
  if (found == disks.end()) return Error(Errc::not_found, "The disk is not among yours.");
  return *found;
}

Result<std::uint64_t> Account::size_of(const std::string& disk, const std::string& path) {
  Request request("GET", api_path(disk, "space"), Access::read);
  request.query["path"] = path;
  TRY(const json::object document, for_command(parts_->caller.send_for_json(request)));
  return for_command(read_size_of_files(document));
}

Result<> Account::create_disk(const std::string& name) {
  TRY_OK(parts_->post(api_path({}, "disks"), Access::none, {{"name", name}}));
  return {};
}

Result<DiskEntry> Account::find(const std::string& disk, const std::string& path) {
  TRY_OK(parts_->caller.check_release());
  Request request("GET", api_path(disk, "node"), Access::read);
  request.query["path"] = path;
  TRY(const json::object document, for_command(parts_->caller.send_for_json(request)));
  return for_command(read_entry(document));
}

Result<std::vector<DiskEntry>> Account::subfolders(const std::string& disk, const std::string& path) {
  Request request("GET", api_path(disk, "children"), Access::read);
  request.query["path"] = path;
  return parts_->collect(std::move(request), "entries", [](const DiskEntry& entry) { return entry.node.kind == Kind::folder; });
}

Result<DiskEntry> Account::find_node(const std::string& disk, const std::string& id) {
  Request request("GET", api_path(disk, "node"), Access::read);
  request.query["node"] = id_text(id);
  TRY(const json::object document, for_command(parts_->caller.send_for_json(request)));
  return for_command(read_entry(document));
}

Result<FeedPage> Account::changes(const std::string& disk, const std::string& cursor) {
  Request request("GET", api_path(disk, "changes"), Access::read);
  request.query = {{"cursor", cursor}, {"limit", "2000"}};
  request.stall_timeout = std::chrono::seconds(10);
  const auto document = parts_->caller.attempt_for_json(request);
  if (document) return for_command(read_changes(*document));
  return for_command(explain_refused_cursor(parts_->caller, disk, cursor, document.error()));
}

Result<bool> Account::has_seen_left_out(const std::string& disk, const std::string& cursor) {
  TRY(const auto point, for_command(ask_restore_point(parts_->caller, disk, cursor)));
  return point && point->later == RestorePoint::Later::left_out;
}

Result<std::vector<OpenFile>> Account::open_files(const std::string& disk) {
  Request request("GET", api_path(disk, "locks"), Access::read);
  request.stall_timeout = std::chrono::seconds(2);
  TRY(const json::object document, for_command(parts_->caller.attempt_for_json(request)));
  return for_command(read_open_files(document));
}

Result<> Account::create_folder(const std::string& disk, const std::string& path) {
  return parts_->run(disk, {{"op", "mkdir"}, {"path", path}});
}

Result<Link> Account::create_link(const std::string& disk, const std::string& path, const LinkOptions& options) {
  json::object body{{"path", path}, {"access", options.access}};
  if (!options.code.empty()) body["code"] = options.code;
  if (options.expires) body["expires"] = iso_date(*options.expires);
  if (options.never_expires) body["expires"] = nullptr;
  if (options.max_downloads) body["max_downloads"] = *options.max_downloads;
  TRY(const json::object document, parts_->post(api_path(disk, "links"), Access::none, body));
  return for_command(read_link(document));
}

Result<std::vector<DiskEntry>> Account::history(const std::string& disk, const std::string& path) {
  Request request("GET", api_path(disk, "history"), Access::read);
  request.query["path"] = path;
  return parts_->collect(std::move(request), "versions", [](const DiskEntry&) { return true; });
}

Result<> Account::revert(const std::string& disk, const DiskEntry& file, const std::string& revision) {
  return parts_->run(
      disk, {{"op", "revert"}, {"node", id_text(file.node.id)}, {"if_revision", file.node.revision}, {"revision", revision}});
}

Result<std::vector<DiskEntry>> Account::trash(const std::string& disk, const std::string& path) {
  const std::string below = path.empty() ? path : path + "/";
  const auto is_wanted = [&](const DiskEntry& entry) { return entry.path == path || entry.path.starts_with(below); };
  return parts_->collect(Request("GET", api_path(disk, "trash"), Access::read), "entries", is_wanted);
}

Result<> Account::restore(const std::string& disk, const std::string& path, const std::string& deletion) {
  json::object operation{{"op", "restore"}, {"path", path}};
  if (!deletion.empty()) operation["deletion"] = deletion;
  return parts_->run(disk, std::move(operation));
}

}  // namespace gabion::sync::remote
