#include "gateway/disk/disk_handler.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "common/text.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::string_view kApiRoot = "/_disk/";
constexpr std::string_view kApiVersion = "/_disk/v1/";
constexpr s3::ErrorCode kNoSuchRoute{"NoSuchRoute", 404, "The disk API has no such route. See /_disk/v1/openapi.json."};

Outcome<> find_route(Request& request) {
  std::string_view name = request.target.path;
  if (!name.starts_with(kApiVersion)) return Failure(kNoSuchRoute);
  name.remove_prefix(kApiVersion.size());
  const std::size_t slash = name.rfind('/');
  const bool is_of_disk = slash != std::string_view::npos;
  if (is_of_disk) request.disk = name.substr(0, slash);
  name.remove_prefix(slash + 1);
  std::string allowed;
  for (const Route& route : all_routes()) {
    if (route.name != name || (route.scope >= Route::Scope::disk) != is_of_disk) continue;
    if (route.method == request.head.method) request.route = &route;
    allowed.append(allowed.empty() ? "" : ", ").append(route.method);
  }
  if (request.route) return {};
  if (allowed.empty()) return Failure(kNoSuchRoute);
  request.exchange.set_header("Allow", allowed);
  return Failure(s3::kMethodNotAllowed, "This route takes " + allowed + ".");
}

// A parameter that is ignored could be a condition with a typing error.
Outcome<> check_parameters(const Request& request) {
  const std::vector<std::string_view> known = split(request.route->parameters, ' ');
  for (const s3::QueryParameter& parameter : request.target.query) {
    if (request.authentication.presigned && parameter.name.starts_with("X-Amz-")) continue;
    if (request.target.find(parameter.name) != &parameter) return invalid("A parameter is given twice.");
    if (std::ranges::find(known, parameter.name) != known.end()) continue;
    return invalid(fmt::format("The parameter '{}' is unknown here. Known are: {}.", parameter.raw_name,
                               request.route->parameters.empty() ? "none" : request.route->parameters));
  }
  return {};
}

}  // namespace

DiskHandler::DiskHandler(const objects::Layer& layer, const iam::api::Backend& accounts, links::Links& links,
                         usage::Books& approvals, favorites::Store& favorites, moves::Mover& mover, Options options)
    : options_(std::move(options)),
      service_{layer, accounts, links, approvals, favorites, mover, rewinds_, options_.quota_of},
      counts_(all_routes().size() + 1) {
  options_.auth.signature_v2 = false;  // it does not sign the query
}

void DiskHandler::register_in(MetricsRegistry& registry) const {
  const auto label = [](std::size_t i) {
    return fmt::format("operation=\"{}\"", i < all_routes().size() ? all_routes()[i].operation : "other");
  };
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    for (std::size_t status = 0; status < counts_[i].requests.size(); ++status) {
      registry.add("gabion_disk_requests_total", "Requests of the disk API by operation and class of status.",
                   fmt::format("{},status=\"{}xx\"", label(i), status + 2), counts_[i].requests[status]);
    }
  }
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    registry.add("gabion_disk_request_seconds", "Latency of requests of the disk API, with the wait of long polls.", label(i),
                 counts_[i].latency);
  }
}

http::Route::Match DiskHandler::match(const http::RequestHead& head) const {
  return head.target.starts_with(kApiRoot) && !options_.names_bucket(head.get("host")) ? Match::yes : Match::no;
}

task<Outcome<>> DiskHandler::identify(Request& request) const {
  const objects::Layer& layer = service_.layer;
  CO_CHECK(co_await layer.catch_up(request.context));
  if (request.route->scope == disk::Route::Scope::open) co_return Outcome<>();
  CO_TRY(request.authentication, s3::authenticate(request.head, layer.credentials(), options_.auth, layer.clock().wall()));
  if (!request.authentication.identity) co_return Failure(s3::kAccessDenied, "The request needs a SigV4 signature.");
  const s3::Authentication& caller = request.authentication;
  request.set_caller(caller.identity, caller.access_key, caller.session_token);
  request.set_tenant(request.identity->tenant);
  co_return Outcome<>();
}

task<Outcome<>> DiskHandler::serve(Request& request) const {
  CO_TRY(request.target, s3::RequestTarget::parse(request.head.target));
  CO_CHECK(find_route(request));
  CO_CHECK(co_await identify(request));
  CO_CHECK(check_parameters(request));
  CO_CHECK(request.refuse_s3_protection_headers());
  if (request.route->scope >= disk::Route::Scope::disk) {
    if (!objects::is_addressable_bucket_name(request.disk)) co_return Failure(objects::kNoSuchDisk);
    const auto disk = objects::BucketRef::parse(request.disk);
    CO_CHECK(co_await service_.layer.disks.open(request, disk));
    if (request.bucket.share && request.route->scope == disk::Route::Scope::whole_disk) co_return Failure(objects::kNotInShares);
  }
  co_return co_await request.route->run(service_, request);
}

task<void> DiskHandler::handle(http::Exchange& connection) {
  objects::Envelope envelope(service_.layer, connection);
  Request request(envelope.exchange());
  envelope.attach(request);
  const Outcome<> result = co_await serve(request);
  const Duration latency = co_await envelope.finish(result);
  const int status = request.exchange.status();
  Counts& counts = request.route ? counts_[static_cast<std::size_t>(request.route - all_routes().data())] : counts_.back();
  counts.requests[static_cast<std::size_t>(std::clamp(status / 100, 2, 5) - 2)].add();
  counts.latency.observe(latency);
  LOG(debug, "disk", "request", field("request_id", request.exchange.request_id()), field("peer", request.head.peer),
      field("access_key", request.access_key), field("operation", request.summary().operation), field("disk", request.disk),
      field("status", status));
}

}  // namespace gabion::gateway::disk
