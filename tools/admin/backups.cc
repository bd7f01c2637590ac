#include "tools/admin/backups.h"

#include <fmt/format.h>

#include <utility>

#include "common/span_text.h"
#include "server/admin/keys/key_documents.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

// nullopt: it is under way. A change that began too early to count is waited for, and then another one is begun.
std::optional<int> have_master_key_replaced(Session& session, const std::string& name, std::string& progress) {
  auto key = call(session, doc::kGetMasterKey);
  if (key.exit == Exit::ok && !key.value.changing && key.value.name == name) {
    if (key.value.by_hand) return session.fail(Exit::job_failed, "an operator must supply the next master key");
    key = call(session, doc::kRotateMasterKey);
  }
  if (key.exit == Exit::conflict || key.exit == Exit::unavailable) return std::nullopt;
  if (key.exit != Exit::ok) return session.fail(key);
  progress = master_key_line(key.value);
  return std::nullopt;
}

std::string edges_text(const boost::json::object& receipt) {
  std::string out;
  for (const boost::json::value& edge : list_of(receipt, "edges")) {
    if (!edge.is_object()) continue;
    out += fmt::format("the edge cache {} may hold a copy until its nginx has run for {} more\n",
                       text_of(edge.get_object(), "name"), span_text(number_of(edge.get_object(), "keepSeconds")));
  }
  return out;
}

std::string remains_text(const boost::json::object& backups) {
  const std::string state = text_of(backups, "state");
  if (state == "unreadable") return "are unreadable since " + text_of(backups, "unreadableSince");
  if (state == "keyOnDrives") return "contain the master key: they stay readable until they are destroyed";
  if (state == "keyWithOperators") {
    return "are readable with these master keys, which you must discard: " +
           joined(list_of(backups, "masterKeysToDiscard"), ", ");
  }
  if (state == "keyInVault") {
    return "are readable while Vault keeps the older versions of its key. If nothing else uses that key, run: gabion admin "
           "cluster rotate-master-key --trim-vault (docs/operate/secure-deletion.md)";
  }
  return fmt::format("are still readable with the master key. To revoke them{}: gabion admin cluster rotate-master-key",
                     state == "keyInUse" ? "" : ", once the receipt says keyInUse");
}

std::string repositories_text(const boost::json::object& receipt) {
  std::string out;
  for (const auto& item : list_of(receipt, "restored")) {
    if (!item.is_object()) continue;
    out += fmt::format("the data is readable again: {} restored it\n", text_of(item.get_object(), "restore"));
  }
  for (const auto& item : list_of(receipt, "repositories")) {
    if (!item.is_object()) continue;
    const auto& repository = item.get_object();
    const std::string state = text_of(repository, "state"), until = text_of(repository, "retainedUntil");
    out += fmt::format("the repository {} ", text_of(repository, "target"));
    if (state == "purged") {
      out += "is purged; copies of it are not\n";
    } else if (state == "unmanaged") {
      out += "is not managed by a backup, and keeps the data until it is deleted\n";
    } else {
      out += fmt::format("keeps the data{}. To remove it: gabion admin backup purge {}\n", until.empty() ? "" : " until " + until,
                         text_of(receipt, "id"));
    }
  }
  return out;
}

}  // namespace

boost::json::object receipt_in(const boost::json::object& body) {
  boost::system::error_code code;
  const auto parsed = boost::json::parse(text_of(body, "receipt"), code);
  return !code && parsed.is_object() ? parsed.get_object() : boost::json::object();
}

int check_backups(Session& session, BackupsWish wish) {
  if (!wish.revoke) return static_cast<int>(Exit::ok);
  const Answer key = answer_to(session, doc::kGetMasterKey);
  if (key.exit != Exit::ok) return session.fail(key);
  MemberReader reader;
  const bool is_on_drives = reader.read(key.body, &doc::MasterKey::on_drives);
  if (reader.failure()) return session.fail(*reader.failure());
  if (!is_on_drives) {
    session.terminal.err(fmt::format("with --backups, backup repositories are purged and {}\n", kBackupsWarning));
    return static_cast<int>(Exit::ok);
  }
  return session.fail(Exit::refused, "nothing was destroyed: a node has stored this master key on its drives, so backups of them "
                                     "contain it. To protect future backups, store it elsewhere on all nodes "
                                     "(GABION_MASTER_KEY_FILE, Vault), then run: gabion admin cluster rotate-master-key");
}

int trim_vault(Session& session) {
  Answer answer = answer_to(session, doc::kRotateVaultKey);
  if (answer.exit == Exit::ok) answer = answer_to(session, doc::kRotateMasterKey);
  if (answer.exit != Exit::ok) return session.fail(answer);
  const auto end = [&session](const Reply<doc::MasterKey>& key) -> std::optional<int> {
    if (key.value.changing) return std::nullopt;
    const Answer trimmed = answer_to(session, doc::kTrimVaultKey);
    return trimmed.exit == Exit::ok ? static_cast<int>(Exit::ok) : session.fail(trimmed);
  };
  return follow(session, doc::kGetMasterKey, {}, "Vault's key is not trimmed: the master key rotation",
                "gabion admin cluster master-key", master_key_line, end);
}

int revoke_backups(Session& session, const std::string& order, BackupsWish wish) {
  std::string progress = "rewrapping other data under the same keys before they are destroyed";
  Followed followed;
  followed.path = filled_path(doc::kGetReceipt.path, {order});
  followed.what = "the destruction";
  followed.command = "gabion admin receipt show " + order;
  followed.line = [&progress](const boost::json::object&) { return progress; };
  followed.end = [&](const boost::json::object& body) -> std::optional<int> {
    const boost::json::object backups = object_of(receipt_in(body), "backups");
    const std::string state = text_of(backups, "state");
    if (state == "destroying") return std::nullopt;
    if (state == "keyInUse") return have_master_key_replaced(session, text_of(backups, "masterKey"), progress);
    // Not in one change: during that, nodes have the old master key wrapped by Vault's newest version too.
    if (state == "keyInVault" && std::exchange(wish.trim_vault, false)) {
      const int trimmed = trim_vault(session);
      return trimmed == static_cast<int>(Exit::interrupted) ? std::optional(trimmed) : std::nullopt;
    }
    return static_cast<int>(state == "unreadable" ? Exit::ok : Exit::job_failed);
  };
  return follow(session, followed);
}

std::string backups_text(const boost::json::object& receipt) {
  const auto& backups = object_of(receipt, "backups");
  const std::string text =
      edges_text(receipt) + repositories_text(receipt) + "older copies of the drives " + remains_text(backups) + "\n";
  const std::string plain = text_of(backups, "exceptWithCopiesFromBefore");
  return plain.empty() ? text : fmt::format("{}but copies made before {} contain their master key\n", text, plain);
}

}  // namespace gabion::admin
