// `gabion admin edge`: edge caches.
#include <fmt/format.h>

#include <memory>

#include "common/encoding.h"
#include "common/span_text.h"
#include "common/text.h"
#include "tools/admin/command_line.h"

namespace gabion::admin {
namespace {

struct EdgeArguments {
  std::string name, tenant;
  std::vector<std::string> addresses, peers;
  std::optional<std::string> bucket, origin, url;
  std::optional<std::uint64_t> keep_seconds, cache_bytes;
  bool no_peers = false;
};

std::string edge_path(const EdgeArguments& given) { return "edges/" + percent_encode(trim(given.name), Slash::encode); }

boost::json::object edge_settings(const EdgeArguments& given) {
  boost::json::object body;
  if (!given.addresses.empty()) body["addresses"] = boost::json::array(given.addresses.begin(), given.addresses.end());
  if (!given.peers.empty() || given.no_peers) body["peers"] = boost::json::array(given.peers.begin(), given.peers.end());
  if (given.origin) body["origin"] = *given.origin;
  if (given.url) body["url"] = *given.url;
  if (given.cache_bytes) body["cacheBytes"] = *given.cache_bytes;
  return body;
}

int print_nginx_file(Session& session, const Answer& answer) {
  return session.show(answer, [&session](const boost::json::object& body) {
    session.note("Save the output as /etc/nginx/conf.d/gabion-edge.conf on each machine of the edge, and reload nginx.\n");
    return text_of(body, "nginx");
  });
}

int edge_add(Session& session, const EdgeArguments& given) {
  boost::json::object body = edge_settings(given);
  body["name"] = trim(given.name);
  body["tenant"] = trim(given.tenant);
  if (given.bucket) body["bucket"] = *given.bucket;
  if (given.keep_seconds) body["keepSeconds"] = *given.keep_seconds;
  return print_nginx_file(session, session.client.post("edges", body));
}

int edge_set(Session& session, const EdgeArguments& given) {
  const boost::json::object body = edge_settings(given);
  if (body.empty()) return session.fail(Exit::usage, "nothing to change: give --address, --origin, --url, --peer or --size");
  return print_nginx_file(session, session.client.post(edge_path(given), body));
}

int edge_config(Session& session, const EdgeArguments& given) {
  return print_nginx_file(session, session.client.get(edge_path(given)));
}

int edge_remove(Session& session, const EdgeArguments& given) {
  return session.show(session.client.post(edge_path(given) + "/remove", {}), [&session](const boost::json::object& body) {
    session.note(fmt::format("the edge {} was removed; delete /var/cache/gabion-edge on its machines\n", text_of(body, "name")));
    return std::string();
  });
}

int edge_list(Session& session) {
  return session.show_table(session.client.get("edges"), [&session](const boost::json::object& body) {
    Table table({"NAME", "SCOPE", "ADDRESSES", "KEEP", "SEEN", "HITS", "MISSES", "FETCHED", "SAVED"});
    for (const boost::json::value& item : list_of(body, "items")) {
      if (!item.is_object()) continue;
      const boost::json::object& edge = item.get_object();
      std::string scope = text_of(edge, "tenant");
      if (edge.contains("bucket")) scope += ":" + text_of(edge, "bucket");
      if (flag_of(edge, "scopeDeleted")) scope += " (deleted)";
      table.add({text_of(edge, "name"), scope, joined(list_of(edge, "addresses"), ","), span_text(number_of(edge, "keepSeconds")),
                 ago(text_of(edge, "lastSeen"), session.clock.wall()), std::to_string(number_of(edge, "hits")),
                 std::to_string(number_of(edge, "misses")), session.size_of(edge, "fetchedBytes"),
                 session.size_of(edge, "savedBytes")});
    }
    return table;
  });
}

void add_edge_settings(CLI::App& command, EdgeArguments& given) {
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
  const auto given = std::make_shared<EdgeArguments>();
  CLI::App* const noun = app.add_subcommand("edge", "Manage edge caches")->require_subcommand(1);
  const auto named = [&](const char* name, const char* help, int (*run)(Session&, const EdgeArguments&)) {
    CLI::App* const command = verb(noun, name, help, [given, run](Session& session) { return run(session, *given); });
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
  set->add_flag("--no-peers", given->no_peers, "stop sharing the cache")->excludes("--peer");
  named("config", "Print an edge's nginx configuration", edge_config);
  verb(noun, "ls", "List edges and the bytes that they saved", edge_list);
  named("rm", "Stop using an edge's cache; its requests still pass", edge_remove);
}

}  // namespace gabion::admin
