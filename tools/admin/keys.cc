// The key store, what is destroyed for good, and receipts of that.
#include <fmt/format.h>


#include "common/encoding.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "gateway/audit/chain.h"
#include "tools/admin/backup_commands.h"
#include "tools/admin/backups.h"
#include "tools/admin/confirm.h"
#include "tools/admin/key_commands.h"

namespace gabion::admin {
namespace {

constexpr Duration kPoll = std::chrono::milliseconds(500);
constexpr int kTracePolls = 60;  // for nodes to say that nothing is left; who is away is in the receipt

std::string key_path(const std::string& key, std::string_view verb = {}) {
  const std::string path = "kms/keys/" + percent_encode(key, Slash::encode);
  return verb.empty() ? path : path + "/" + std::string(verb);
}

std::string key_lines(const boost::json::object& key) {
  std::string out;
  for (const char* name : {"id", "name", "state", "created", "deletion"}) {
    if (!text_of(key, name).empty()) out += fmt::format("{}\t{}\n", name, text_of(key, name));
  }
  return out + fmt::format("version\t{}\n", number_of(key, "version"));
}

// Waits until all is removed and no node has traces of the keys, and prints the receipt.
int follow_order(Session& session, Answer order, BackupsWish backups) {
  if (order.exit != Exit::ok) return session.fail(order);
  const std::string id = text_of(order.body, "id");
  while (!flag_of(order.body, "done")) {
    const std::string problem = text_of(order.body, "problem");
    session.note(fmt::format("{}: {} objects removed, {}{}\n", id, number_of(order.body, "objects"),
                             session.size(number_of(order.body, "bytes")), problem.empty() ? "" : "; waits: " + problem));
    if (!session.client.pause(4 * kPoll)) {
      session.note(fmt::format("destruction continues in the background; get the receipt with: gabion admin receipt show {}\n",
                               id));
      return static_cast<int>(Exit::interrupted);
    }
    order = session.client.get("kms/destructions/" + id);
    if (order.exit != Exit::ok) return session.fail(order);
  }
  const int purged = backups.revoke ? purge_repositories(session, id) : static_cast<int>(Exit::ok);
  if (purged == static_cast<int>(Exit::interrupted)) return purged;
  const int revoked = backups.revoke ? revoke_backups(session, id, backups) : static_cast<int>(Exit::ok);
  if (revoked == static_cast<int>(Exit::interrupted)) return revoked;
  for (int i = 0;; ++i) {
    const Answer answer = session.client.get("kms/receipts/" + id);
    if (answer.exit != Exit::ok) return session.fail(answer);
    const boost::json::object receipt = receipt_in(answer.body);
    if (!list_of(receipt, "tracesLeftOn").empty() && i < kTracePolls && session.client.pause(kPoll)) continue;
    session.terminal.out(text_of(answer.body, "receipt") + "\n");
    session.note(backups_text(receipt));
    return revoked != static_cast<int>(Exit::ok) ? revoked : purged;
  }
}

std::string destruction_text(const boost::json::object& plan) {
  std::string out;
  for (const char* kind : {"keys", "buckets"}) {
    for (const auto& name : list_of(plan, kind)) {
      if (name.is_string()) out += fmt::format("{}\t{}\n", kind, std::string_view(name.get_string()));
    }
  }
  return out;
}

}  // namespace

int kms_list(Session& session) {
  const Answer answer = session.client.get("kms/keys");
  const int shown = session.show_table(answer, [&session](const auto& body) {
    Table table({"KEY", "STATE", "VERSION", "OLDER IN USE", "BUCKETS", "CREATED", "ID"});
    for (const auto& item : list_of(body, "items")) {
      if (!item.is_object()) continue;
      const auto& key = item.get_object();
      table.add({text_of(key, "name"), text_of(key, "state"), std::to_string(number_of(key, "version")),
                 std::to_string(list_of(key, "olderVersions").size()), std::to_string(number_of(key, "buckets")),
                 ago(text_of(key, "created"), session.clock.wall()), text_of(key, "id")});
    }
    return table;
  });
  const auto& progress = object_of(answer.body, "rewrapping");
  if (!progress.empty() && !flag_of(progress, "ended")) {
    session.note(fmt::format("rewrapping: {} of {} data keys so far\n", number_of(progress, "rewrapped"),
                             number_of(progress, "seen")));
  }
  return shown;
}

int kms_create(Session& session, const std::string& tenant, const std::string& name) {
  boost::json::object body;
  body["tenant"] = tenant;
  body["name"] = name;
  return session.show(session.client.post("kms/keys", body), key_lines);
}

int kms_act(Session& session, const std::string& key, const std::string& action) {
  return session.show(session.client.post(key_path(key, action), {}), key_lines);
}

int kms_delete(Session& session, const std::string& key, std::uint64_t days) {
  boost::json::object body;
  body["days"] = days;
  return session.show(session.client.post(key_path(key, "delete"), body), key_lines);
}

int kms_destroy(Session& session, const std::string& key, const std::string& confirm, BackupsWish backups) {
  if (const int checked = check_backups(session, backups); checked != static_cast<int>(Exit::ok)) return checked;
  const Answer found = session.client.get(key_path(key));
  if (found.exit != Exit::ok) return session.fail(found);
  const std::string name = text_of(found.body, "name");
  if (!is_meant(name, confirm)) return not_meant(session, name);
  return follow_order(session, session.client.post(key_path(text_of(found.body, "id"), "destroy"), {}), backups);
}

int destroy(Session& session, const DestructionWish& wish) {
  boost::json::object body;
  body["tenant"] = wish.tenant;
  if (!wish.bucket.empty()) body["bucket"] = wish.bucket;
  if (!wish.object.empty()) body["object"] = wish.object;
  body["dryRun"] = session.options.dry_run;
  if (const int checked = check_backups(session, wish.backups); checked != static_cast<int>(Exit::ok)) return checked;
  if (session.options.dry_run) return session.show(session.client.post("kms/destructions", body), destruction_text);
  const std::string& name = !wish.object.empty() ? wish.object : !wish.bucket.empty() ? wish.bucket : wish.tenant;
  if (!is_meant(name, wish.confirm)) return not_meant(session, name);
  return follow_order(session, session.client.post("kms/destructions", body), wish.backups);
}

// Nobody of the tenant is let in while its data goes, so that it comes to an end.
int tenant_delete_with_data(Session& session, const std::string& name, const std::string& confirm, BackupsWish backups) {
  if (const int checked = check_backups(session, backups); checked != static_cast<int>(Exit::ok)) return checked;
  if (!is_meant(name, confirm)) return not_meant(session, name);
  // Asked first, so that a refusal does not leave the tenant suspended.
  const Answer allowed = session.client.post("kms/destructions", {{"tenant", name}, {"dryRun", true}});
  if (allowed.exit != Exit::ok) return session.fail(allowed);
  const std::string path = "tenants/" + percent_encode(name, Slash::encode);
  const Answer suspended = session.client.post(path + "/suspend", {});
  if (suspended.exit != Exit::ok) return session.fail(suspended);
  boost::json::object body;
  body["tenant"] = name;
  const Answer order = session.client.post("kms/destructions", body);
  const int destroyed = follow_order(session, order, backups);
  // What operators have left to do about backups does not need the tenant.
  if (destroyed != static_cast<int>(Exit::ok) && destroyed != static_cast<int>(Exit::job_failed)) return destroyed;
  const int deleted = session.show(session.client.post(path + "/delete", {}), [](const auto&) { return std::string(); });
  if (deleted != static_cast<int>(Exit::ok)) return deleted;
  // Its accounts leave the repositories only now that it is gone.
  const int purged = backups.revoke ? purge_repositories(session, text_of(order.body, "id")) : deleted;
  return purged != static_cast<int>(Exit::ok) ? purged : destroyed;
}

int receipt_key(Session& session) {
  return session.show(session.client.get("kms/receipt-key"), [](const auto& body) { return text_of(body, "publicKey") + "\n"; });
}

int receipt_show(Session& session, const std::string& id) {
  const Answer answer = session.client.get("kms/receipts/" + percent_encode(id, Slash::encode));
  const int shown = session.show(answer, [](const auto&) { return std::string(); });
  // Unescaped, as it was signed.
  if (answer.exit == Exit::ok && !session.options.json) session.terminal.out(text_of(answer.body, "receipt") + "\n");
  if (answer.exit == Exit::ok) session.note(backups_text(receipt_in(answer.body)));
  return shown;
}

int receipt_verify(Session& session, const std::string& file, const std::string& key) {
  constexpr std::size_t kReceiptBytesMax = 16 << 20;
  const auto text = read_text_file(file, kReceiptBytesMax);
  if (!text) return session.fail(Exit::usage, text.error().message);
  const std::string line(strip(strip(*text).substr(0, strip(*text).find('\n'))));
  boost::system::error_code code;
  const auto parsed = boost::json::parse(line, code);
  const bool receipt = !code && parsed.is_object() && text_of(parsed.get_object(), "kind") == "DestructionReceipt";
  if (!receipt || !gateway::audit::is_signed(line, key)) {
    return session.fail(Exit::no_change, "the receipt is not valid or was not signed with that key");
  }
  session.terminal.out("genuine\n");
  return static_cast<int>(Exit::ok);
}

}  // namespace gabion::admin
