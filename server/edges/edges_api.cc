#include "server/edges/edges_api.h"

#include <algorithm>
#include <array>

#include "common/text.h"
#include "gateway/data/keys/key_records.pb.h"
#include "gateway/objects/names.h"
#include "server/edges/edge_documents.h"
#include "server/edges/nginx_file.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kEdgeListMax = 32;
constexpr std::uint64_t kEdgeDefaultKeep = 7 * 86400;
constexpr std::uint64_t kEdgeDefaultCache = 10 * GiB;

struct EdgeCall : AdminCall, EdgesApi::Needs {};

Result<void> set_edge_list(const std::vector<std::string>& list, google::protobuf::RepeatedPtrField<std::string>& into,
                           std::string_view name) {
  if (list.size() > kEdgeListMax)
    return Error(Errc::invalid, fmt::format("{} must be a list of at most {} strings", name, kEdgeListMax));
  into.Clear();
  for (const std::string& item : list) into.Add(std::string(trim(item)));
  return {};
}

Result<void> apply_edge_settings(const doc::EdgeSettings& given, EdgeRecord& edge) {
  if (given.addresses) TRY_OK(set_edge_list(*given.addresses, *edge.mutable_addresses(), "addresses"));
  if (given.peers) TRY_OK(set_edge_list(*given.peers, *edge.mutable_peers(), "peers"));
  if (given.origin) *edge.mutable_origin() = trim(*given.origin);
  if (given.url) *edge.mutable_url() = trim(*given.url);
  if (given.cache_bytes) edge.set_cache_bytes(*given.cache_bytes);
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

Result<doc::EdgeConfiguration> edge_configuration(const EdgeRecord& edge) {
  TRY(std::string file, nginx_file(edge));
  return doc::EdgeConfiguration{edge.name(), std::move(file)};
}

task<Result<doc::EdgeList>> list_edges(EdgeCall& call) {
  CO_CHECK(co_await call.tenants.catch_up(call.ctx));
  co_await call.edges.store_counts();
  CO_TRY(const auto all, co_await call.edges.list(call.ctx, EdgeStore::Which::active));
  doc::EdgeList out;
  for (const EdgeRecord& edge : all) {
    const auto scope = co_await find_edge_scope(call, edge);
    if (!scope && scope.error().code != Errc::not_found) co_return scope.error();
    out.items.emplace_back(edge_document(edge)).scope_deleted = !scope || *scope != edge.bucket_id();
  }
  co_return out;
}

Result<EdgeRecord> new_edge(const EdgeCall& call, const doc::NewEdge& given) {
  EdgeRecord edge;
  edge.set_name(given.name);
  edge.set_tenant(given.tenant);
  edge.set_bucket(given.bucket.value_or(""));
  if (edge.tenant().empty()) return Error(Errc::invalid, "give the tenant whose data the edge may store");
  if (given.bucket == "") return Error(Errc::invalid, "the name of the bucket is empty");
  edge.set_keep_seconds(given.keep_seconds.value_or(kEdgeDefaultKeep));
  edge.set_cache_bytes(kEdgeDefaultCache);
  edge.set_origin(call.web_url);
  edge.set_id(fmt::format("{:016x}", call.rng.next()));
  std::array<std::byte, 32> secret{};
  call.rng.fill(secret);
  edge.set_secret(secret.data(), secret.size());
  TRY_OK(apply_edge_settings(given, edge));
  return edge;
}

task<Result<doc::EdgeConfiguration>> add_edge(EdgeCall& call, doc::NewEdge given) {
  CO_TRY(EdgeRecord edge, new_edge(call, given));
  CO_CHECK(co_await call.tenants.catch_up(call.ctx));
  CO_TRY(const std::uint64_t bucket, co_await find_edge_scope(call, edge));
  edge.set_bucket_id(bucket);
  CO_CHECK(co_await call.edges.add(call.ctx, edge));
  co_return edge_configuration(edge);
}

task<Result<doc::EdgeConfiguration>> show_edge(EdgeCall& call) {
  CO_TRY(const EdgeRecord edge, co_await call.edges.find(call.ctx, call.name));
  co_return edge_configuration(edge);
}

task<Result<doc::EdgeConfiguration>> change_edge(EdgeCall& call, doc::EdgeSettings given) {
  const EdgeStore::Edit apply = [&given](EdgeRecord& stored) { return apply_edge_settings(given, stored); };
  CO_TRY(const EdgeRecord edge, co_await call.edges.change(call.ctx, call.name, apply));
  co_return edge_configuration(edge);
}

task<Result<doc::EdgeRemoved>> remove_edge(EdgeCall& call) {
  CO_CHECK(co_await call.edges.remove(call.ctx, call.name));
  co_return doc::EdgeRemoved{call.name};
}

// The destruction of a key names no tenant. Empty if the key is unknown.
std::string destroyed_tenant(const gateway::data::KeyStore& keys, const gateway::data::Destruction& what) {
  if (!what.tenant().empty() || what.keys().empty()) return what.tenant();
  const auto id = gateway::data::KeyId::from_raw(what.keys(0).id());
  const auto key = id ? keys.known()->find(*id) : nullptr;
  return key ? key->record.tenant() : std::string();
}

constexpr std::array kEdgeRoutes = {route_to<EdgeCall, list_edges>(doc::kListEdges), route_to<EdgeCall, add_edge>(doc::kAddEdge),
                                    route_to<EdgeCall, show_edge>(doc::kGetEdge),
                                    route_to<EdgeCall, change_edge>(doc::kChangeEdge),
                                    route_to<EdgeCall, remove_edge>(doc::kRemoveEdge)};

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
