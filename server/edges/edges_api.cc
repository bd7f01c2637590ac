#include "server/edges/edges_api.h"

#include <algorithm>
#include <array>

#include "common/text.h"
#include "gateway/data/keys/key_records.pb.h"
#include "gateway/objects/names.h"
#include "metadata/level.h"
#include "server/edges/edge_documents.h"
#include "server/edges/nginx_file.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kEdgeListMax = 32;
constexpr std::uint64_t kEdgeDefaultKeep = 7 * 86400;
constexpr std::uint64_t kEdgeDefaultCache = 10 * GiB;

struct EdgeCall : AdminCall, EdgesApi::Needs {};

Result<void> read_edge_list(const boost::json::object& body, std::string_view name,
                            google::protobuf::RepeatedPtrField<std::string>& into) {
  if (!body.contains(name)) return {};
  const boost::json::array* const list = body.at(name).if_array();
  if (list == nullptr || list->size() > kEdgeListMax || !std::ranges::all_of(*list, &boost::json::value::is_string)) {
    return Error(Errc::invalid, fmt::format("{} must be a list of at most {} strings", name, kEdgeListMax));
  }
  into.Clear();
  for (const boost::json::value& item : *list) into.Add(std::string(trim(item.get_string())));
  return {};
}

Result<void> apply_edge_settings(const boost::json::object& body, EdgeRecord& edge) {
  TRY_OK(read_edge_list(body, "addresses", *edge.mutable_addresses()));
  TRY_OK(read_edge_list(body, "peers", *edge.mutable_peers()));
  for (const auto& [name, into] : {std::pair("origin", edge.mutable_origin()), std::pair("url", edge.mutable_url())}) {
    TRY(const std::string text, text_in(body, name));
    if (body.contains(name)) *into = trim(text);
  }
  TRY(const std::uint64_t cache_bytes, unsigned_in(body, "cacheBytes", edge.cache_bytes()));
  edge.set_cache_bytes(cache_bytes);
  if (edge.origin().empty()) return Error(Errc::invalid, "give the URL at which the edge reaches the S3 port (--origin)");
  if (edge.url().empty()) edge.set_url(edge.origin());
  if (edge.addresses().empty()) return Error(Errc::invalid, "give the address from which the edge connects (--address)");
  for (const std::string& address : edge.addresses()) {
    if (!parse_address_range(address)) {
      return Error(Errc::invalid, fmt::format("'{}' is not an IP address or a CIDR range such as 10.0.0.0/24", address));
    }
  }
  TRY_OK(nginx_file(edge));
  return {};
}

// The id of the bucket that has the name now, or 0 for a whole tenant.
task<Result<std::uint64_t>> find_edge_scope(EdgeCall& call, const EdgeRecord& edge) {
  if (!call.tenants.has_tenant(edge.tenant())) co_return Error(Errc::not_found, "there is no tenant " + edge.tenant());
  if (edge.bucket().empty()) co_return std::uint64_t{0};
  const std::string record = gateway::objects::bucket_record(call.tenants, {edge.tenant(), edge.bucket()});
  const auto bucket = co_await call.metadata.bucket(call.ctx, record);
  if (bucket && bucket->owner() == edge.tenant()) co_return bucket->id();
  if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
  co_return Error(Errc::not_found, fmt::format("the tenant {} has no bucket {}", edge.tenant(), edge.bucket()));
}

doc::Edge edge_document(const EdgeRecord& edge) {
  doc::Edge out;
  out.name = edge.name();
  out.tenant = edge.tenant();
  out.bucket = doc::text_if_set(edge.bucket());
  out.addresses.assign(edge.addresses().begin(), edge.addresses().end());
  out.peers.assign(edge.peers().begin(), edge.peers().end());
  out.origin = edge.origin();
  out.url = edge.url();
  out.keep_seconds = edge.keep_seconds();
  out.cache_bytes = edge.cache_bytes();
  if (edge.seen_us() != 0) out.last_seen = doc::Time{edge.seen_us()};
  out.requests = edge.requests();
  // One node may have stored a fill before another has stored its referral.
  out.hits = edge.downloads() - std::min(edge.downloads(), edge.fills());
  out.saved_bytes = edge.download_bytes() - std::min(edge.download_bytes(), edge.fill_bytes());
  out.misses = edge.fills();
  out.fetched_bytes = edge.fill_bytes();
  return out;
}

Result<boost::json::object> edge_configuration(const EdgeRecord& edge) {
  TRY(std::string file, nginx_file(edge));
  return doc::write(doc::EdgeConfiguration{edge.name(), std::move(file)});
}

task<Result<boost::json::object>> list_edges(EdgeCall& call) {
  CO_CHECK(co_await call.tenants.catch_up(call.ctx));
  co_await call.edges.store_counts();
  CO_TRY(const auto all, co_await call.edges.list(call.ctx, EdgeStore::Which::active));
  doc::EdgeList out;
  for (const EdgeRecord& edge : all) {
    const auto scope = co_await find_edge_scope(call, edge);
    if (!scope && scope.error().code != Errc::not_found) co_return scope.error();
    out.items.emplace_back(edge_document(edge)).scope_deleted = !scope || *scope != edge.bucket_id();
  }
  co_return doc::write(out);
}

Result<EdgeRecord> new_edge(const EdgeCall& call) {
  EdgeRecord edge;
  TRY(*edge.mutable_name(), text_in(call.body, "name"));
  TRY(*edge.mutable_tenant(), text_in(call.body, "tenant"));
  TRY(*edge.mutable_bucket(), text_in(call.body, "bucket"));
  if (edge.tenant().empty()) return Error(Errc::invalid, "give the tenant whose data the edge may store");
  if (edge.bucket().empty() && call.body.contains("bucket")) return Error(Errc::invalid, "the name of the bucket is empty");
  TRY(const std::uint64_t keep, unsigned_in(call.body, "keepSeconds", kEdgeDefaultKeep));
  edge.set_keep_seconds(keep);
  edge.set_cache_bytes(kEdgeDefaultCache);
  edge.set_origin(call.web_url);
  edge.set_id(fmt::format("{:016x}", call.rng.next()));
  std::array<std::byte, 32> secret{};
  call.rng.fill(secret);
  edge.set_secret(secret.data(), secret.size());
  TRY_OK(apply_edge_settings(call.body, edge));
  return edge;
}

task<Result<boost::json::object>> add_edge(EdgeCall& call) {
  CO_TRY(EdgeRecord edge, new_edge(call));
  CO_TRY(const auto cluster, co_await call.metadata.cluster_state(call.ctx));
  if (cluster.state.level() < metadata::kLevelEdges) {
    co_return Error(Errc::denied, "edge caches need a finished upgrade: run `gabion admin upgrade finish`");
  }
  CO_CHECK(co_await call.tenants.catch_up(call.ctx));
  CO_TRY(const std::uint64_t bucket, co_await find_edge_scope(call, edge));
  edge.set_bucket_id(bucket);
  CO_CHECK(co_await call.edges.add(call.ctx, edge));
  co_return edge_configuration(edge);
}

task<Result<boost::json::object>> show_edge(EdgeCall& call) {
  CO_TRY(const EdgeRecord edge, co_await call.edges.find(call.ctx, call.name));
  co_return edge_configuration(edge);
}

task<Result<boost::json::object>> change_edge(EdgeCall& call) {
  const EdgeStore::Edit apply = [&call](EdgeRecord& stored) { return apply_edge_settings(call.body, stored); };
  CO_TRY(const EdgeRecord edge, co_await call.edges.change(call.ctx, call.name, apply));
  co_return edge_configuration(edge);
}

task<Result<boost::json::object>> remove_edge(EdgeCall& call) {
  CO_CHECK(co_await call.edges.remove(call.ctx, call.name));
  co_return doc::write(doc::EdgeRemoved{call.name});
}

// The destruction of a key names no tenant. Empty if the key is unknown.
std::string destroyed_tenant(const gateway::data::KeyStore& keys, const gateway::data::Destruction& what) {
  if (!what.tenant().empty() || what.keys().empty()) return what.tenant();
  const auto id = gateway::data::KeyId::from_raw(what.keys(0).id());
  const auto key = id ? keys.known()->find(*id) : nullptr;
  return key ? key->record.tenant() : std::string();
}

using EdgeRoute = RouteTo<EdgeCall>;

constexpr std::array kEdgeRoutes = {
    EdgeRoute{http_get<doc::EdgeList>("edges", "ListEdges", "The edge caches and the bytes that they saved."), list_edges},
    EdgeRoute{http_post<doc::EdgeConfiguration, doc::NewEdge>("edges", "AddEdge", "Register an edge cache."), add_edge},
    EdgeRoute{http_get<doc::EdgeConfiguration>("edges/{name}", "GetEdge", "The nginx configuration of an edge."), show_edge},
    EdgeRoute{http_post<doc::EdgeConfiguration, doc::EdgeSettings>("edges/{name}", "ChangeEdge",
                                                                   "Change an edge's addresses, peers or size."),
              change_edge},
    EdgeRoute{http_post<doc::EdgeRemoved>("edges/{name}/remove", "RemoveEdge", "Stop using an edge's cache."), remove_edge},
};

}  // namespace

AdminRoutes EdgesApi::routes() { return routes_with(kEdgeRoutes, {.is_strict = true}, needs_); }

// A removed edge stays listed: if its nginx was stopped, nothing has deleted its files.
task<Result<void>> EdgesApi::add_to_receipt(Context ctx, const gateway::data::Destruction& what, boost::json::object& receipt) {
  CO_TRY(const auto all, co_await needs_.edges.list(ctx, EdgeStore::Which::with_removed));
  const std::string tenant = destroyed_tenant(needs_.keys, what);
  boost::json::array edges;
  for (const EdgeRecord& edge : all) {
    if (!tenant.empty() && tenant != edge.tenant()) continue;
    if (what.bucket_number() != 0 && edge.bucket_id() != 0 && what.bucket_number() != edge.bucket_id()) continue;
    boost::json::object& listed = edges.emplace_back(boost::json::object()).get_object();
    listed["name"] = edge.name();
    listed["keepSeconds"] = edge.keep_seconds();
    if (edge.removed_us() != 0) listed["removed"] = iso_date(edge.removed_us());
  }
  if (!edges.empty()) receipt["edges"] = std::move(edges);
  co_return Result<void>();
}

}  // namespace gabion::serve
