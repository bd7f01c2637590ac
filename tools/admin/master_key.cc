// The master key: giving it to a sealed node, and putting another in its place. It is never an argument, which others on the
// machine could see.
#include <fmt/format.h>

#include "common/typed.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"
#include "tools/admin/secret_input.h"

namespace gabion::admin {
namespace {

int show_change(Session& session, const Reply<doc::MasterKey>& answer) {
  return show(session, answer, [](const Session&, const doc::MasterKey& key) { return master_key_line(key) + "\n"; });
}

}  // namespace

std::string master_key_line(const doc::MasterKey& key) {
  if (!key.changing) return "the cluster has the master key " + key.name;
  const std::string who = key.waits_for.empty() ? "" : ", waiting for " + joined(key.waits_for, ", ");
  return fmt::format("the master key is being rotated: {}{}", key.step, who);
}

int unseal(Session& session, const std::string& key_file) {
  if (!session.client.is_private()) {
    return session.fail(Exit::refused, "the key would be sent unencrypted; use an https:// endpoint, or run this on the node");
  }
  const auto key = read_hidden(session, key_file, "master key");
  if (!key) return session.fail(Exit::usage, key.error().message);
  const Answer answer = answer_to(session, doc::kUnseal, {}, {std::string(strip(*key))});
  if (answer.exit == Exit::not_found) return session.fail(Exit::no_change, "this node is not sealed");
  return session.show(answer, [](const boost::json::object&) { return "the node is unsealed and starting\n"; });
}

int cluster_master_key(Session& session) { return show_change(session, call(session, doc::kGetMasterKey)); }

int cluster_rotate_master_key(Session& session, const std::string& key_file) {
  doc::MasterKeyRequest wish;
  if (!key_file.empty()) {
    if (!session.client.is_private()) {
      return session.fail(Exit::refused, "the key would be sent unencrypted; use an https:// endpoint, or run this on a node");
    }
    const auto key = read_hidden(session, key_file, "master key");
    if (!key) return session.fail(Exit::usage, key.error().message);
    wish.master_key = strip(*key);
  }
  const auto answer = call(session, doc::kRotateMasterKey, {}, wish);
  if (answer.exit == Exit::ok && !session.options.json) {
    session.note("the old key will no longer open the data: replace your copies, and any that is deployed to the nodes\n");
  }
  if (answer.exit != Exit::ok || !session.options.wait) return show_change(session, answer);
  const auto end = [&session](const Reply<doc::MasterKey>& key) -> std::optional<int> {
    if (key.value.changing) return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(key.body) + "\n");
    session.note(master_key_line(key.value) + "\n");
    return static_cast<int>(Exit::ok);
  };
  return follow(session, doc::kGetMasterKey, {}, "the master key rotation", "gabion admin cluster master-key", master_key_line,
                end);
}

}  // namespace gabion::admin
