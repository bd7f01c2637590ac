// `gabion admin edge`: edge caches.
#include <fmt/format.h>

#include <memory>

#include "common/span_text.h"
#include "common/text.h"
#include "server/edges/edge_documents.h"
#include "tools/admin/command_line.h"
#include "tools/admin/typed_answer.h"

namespace gabion::admin {
namespace {

std::string nginx_text(Session& session, const doc::EdgeConfiguration& edge) {
  session.note("Save the output as /etc/nginx/conf.d/gabion-edge.conf on each machine of the edge, and reload nginx.\n");
  return edge.nginx;
}

int edge_add(Session& session, doc::NewEdge given) {
  given.tenant = std::string(trim(given.tenant));
  return show(session, call(session, doc::kAddEdge, {}, given), nginx_text);
}

int edge_set(Session& session, doc::NewEdge given) {
  if (doc::to_json<doc::EdgeSettings>(given).get_object().empty()) {
    return session.fail(Exit::usage, "nothing to change: give --address, --origin, --url, --peer or --size");
  }
  return show(session, call(session, doc::kChangeEdge, {given.name}, given), nginx_text);
}

int edge_config(Session& session, doc::NewEdge given) {
  return show(session, call(session, doc::kGetEdge, {given.name}), nginx_text);
}

int edge_remove(Session& session, doc::NewEdge given) {
  return show(session, call(session, doc::kRemoveEdge, {given.name}), [](Session& s, const doc::EdgeRemoved& edge) {
    s.note(fmt::format("the edge {} was removed; delete /var/cache/gabion-edge on its machines\n", edge.name));
    return std::string();
  });
}

Table edge_table(const Session& session, const doc::EdgeList& list) {
  Table table({"NAME", "SCOPE", "ADDRESSES", "KEEP", "SEEN", "HITS", "MISSES", "FETCHED", "SAVED"});
  table.spare({"FETCHED", "MISSES", "KEEP"});
  for (const doc::Edge& edge : list.items) {
    const std::string scope = edge.tenant + (edge.bucket ? ":" + *edge.bucket : "") + (edge.scope_deleted ? " (deleted)" : "");
    table.add({edge.name, scope, joined(edge.addresses, ","), span_text(edge.keep_seconds),
               ago(edge.last_seen, session.clock.wall()), std::to_string(edge.hits), std::to_string(edge.misses),
               session.size(edge.fetched_bytes), session.size(edge.saved_bytes)});
  }
  return table;
}

void add_edge_settings(CLI::App& command, doc::EdgeSettings& given) {
  command.add_option("--address", given.addresses, "IP address or CIDR range from which the edge connects; repeatable")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--origin", given.origin, "URL at which the edge reaches the S3 port; at first web.url");
  command.add_option("--url", given.url, "URL at which clients reach the edge; at first the origin's");
  command.add_option("--peer", given.peers, "IP[:PORT] of each machine of a site that shares its cache; repeatable")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--size", given.cache_bytes, "size of the cache on each machine; at first 10GiB")->transform(typed_size());
}

}  // namespace

void add_edge_commands(CLI::App& app, const AddVerb& verb) {
  const auto given = std::make_shared<doc::NewEdge>();
  CLI::App* const noun = app.add_subcommand("edge", "Manage edge caches")->require_subcommand(1);
  const auto named = [&](const char* name, const char* help, int (*run)(Session&, doc::NewEdge)) {
    CLI::App* const command = verb(noun, name, help, [given, run](Session& session) {
      given->name = std::string(trim(given->name));
      return run(session, *given);
    });
    command->add_option("NAME", given->name, "edge name")->required();
    return command;
  };
  CLI::App* const add = named("add", "Register an edge and print its nginx configuration", edge_add);
  add->add_option("--tenant", given->tenant, "the tenant whose data the edge may store")->required();
  // CLI11 would read an empty value as an absent optional, which here means the whole tenant.
  add->add_option_function<std::string>(
      "--bucket", [given](const std::string& name) { given->bucket = trim(name); }, "only this bucket or disk");
  add->add_option("--keep", given->keep_seconds, "how long an unused copy stays; default: 7d")->transform(typed_seconds());
  add_edge_settings(*add, *given);
  CLI::App* const set = named("set", "Change an edge and print its new nginx configuration", edge_set);
  add_edge_settings(*set, *given);
  set->add_flag_callback("--no-peers", [given] { given->peers.emplace(); }, "stop sharing the cache")->excludes("--peer");
  named("config", "Print an edge's nginx configuration", edge_config);
  verb(noun, "ls", "List edges and the bytes that they saved",
       [](Session& s) { return show(s, call(s, doc::kListEdges), edge_table); });
  named("rm", "Stop using an edge's cache; its requests still pass", edge_remove);
}

}  // namespace gabion::admin
