// The master key: giving it to a sealed node, and putting another in its place. It is never an argument, which others on the
// machine could see.
#include <fmt/format.h>

#include "common/typed.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"
#include "tools/admin/secret_input.h"

namespace gabion::admin {
namespace {

int show_change(Session& session, const Answer& answer) {
  return session.show(answer, [](const boost::json::object& body) { return master_key_line(body) + "\n"; });
}

}  // namespace

std::string master_key_line(const boost::json::object& body) {
  if (!flag_of(body, "changing")) return "the cluster has the master key " + text_of(body, "name");
  const std::string waits = joined(list_of(body, "waitsFor"), ", ");
  const std::string who = waits.empty() ? "" : ", waiting for " + waits;
  return fmt::format("the master key is being rotated: {}{}", text_of(body, "step"), who);
}

int unseal(Session& session, const std::string& key_file) {
  if (!session.client.is_private()) {
    return session.fail(Exit::refused, "the key would be sent unencrypted; use an https:// endpoint, or run this on the node");
  }
  const auto key = read_hidden(session, key_file, "master key");
  if (!key) return session.fail(Exit::usage, key.error().message);
  boost::json::object body;
  body["masterKey"] = strip(*key);
  const Answer answer = session.client.post("unseal", body);
  if (answer.exit == Exit::not_found) return session.fail(Exit::no_change, "this node is not sealed");
  return session.show(answer, [](const boost::json::object&) { return "the node is unsealed and starting\n"; });
}

int cluster_master_key(Session& session) { return show_change(session, session.client.get("cluster/master-key")); }

int cluster_rotate_master_key(Session& session, const std::string& key_file) {
  boost::json::object wish;
  if (!key_file.empty()) {
    if (!session.client.is_private()) {
      return session.fail(Exit::refused, "the key would be sent unencrypted; use an https:// endpoint, or run this on a node");
    }
    const auto key = read_hidden(session, key_file, "master key");
    if (!key) return session.fail(Exit::usage, key.error().message);
    wish["masterKey"] = strip(*key);
  }
  const Answer answer = session.client.post("cluster/master-key", wish);
  if (answer.exit == Exit::ok && !session.options.json) {
    session.note("the old key will no longer open the data: replace your copies, and any that is deployed to the nodes\n");
  }
  if (answer.exit != Exit::ok || !session.options.wait) return show_change(session, answer);
  Followed followed;
  followed.path = "cluster/master-key";
  followed.what = "the master key rotation";
  followed.command = "gabion admin cluster master-key";
  followed.line = master_key_line;
  followed.end = [&session](const boost::json::object& body) -> std::optional<int> {
    if (flag_of(body, "changing")) return std::nullopt;
    if (session.options.json) session.terminal.out(boost::json::serialize(body) + "\n");
    session.note(master_key_line(body) + "\n");
    return static_cast<int>(Exit::ok);
  };
  return follow(session, followed);
}

}  // namespace gabion::admin
