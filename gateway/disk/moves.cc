// The routes of /moves: moves to another disk.
#include <set>

#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/links/links.h"
#include "gateway/moves/mover.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kMovedNodesMax = 10'000;

// An id, or an object that also chooses the name and the id at the destination.
Outcome<moves::Item> read_moved_item(const json::value& node) {
  moves::Item item;
  if (!node.is_object()) {
    TRY(*item.mutable_node(), read_node_id("nodes", node.is_string() ? std::string_view(node.get_string()) : std::string_view()));
    return item;
  }
  const Fields fields(node.get_object());
  TRY_OK(fields.allow_only({"node", "name", "new_node"}));
  TRY(const std::string id, fields.required_text("node"));
  TRY(const std::string new_id, fields.required_text("new_node"));
  TRY(*item.mutable_node(), read_node_id("node", id));
  TRY(*item.mutable_new_node(), read_node_id("new_node", new_id));
  TRY(*item.mutable_name(), fields.required_text("name"));
  if (item.new_node().empty()) return invalid("'new_node' must not be the root.");
  if (item.name().empty() || item.name().find('/') != std::string::npos) return invalid("'name' must be a name without a slash.");
  return item;
}

Outcome<moves::Order> read_order(const Request& request, const json::object& body) {
  const Fields fields(body);
  TRY_OK(fields.allow_only({"nodes", "disk", "parent", "preview"}));
  moves::Order order;
  TRY(order.disk, fields.required_text("disk"));
  const bool is_name = objects::is_addressable_bucket_name(order.disk) && order.disk.find(':') == std::string::npos;
  if (!is_name || order.disk == request.bucket.name()) return invalid("'disk' must be the name of another disk of the tenant.");
  TRY(const std::string parent, fields.required_text("parent"));
  TRY(order.folder, read_node_id("parent", parent));
  const json::value* const nodes = body.if_contains("nodes");
  if (nodes == nullptr || !nodes->is_array() || nodes->get_array().empty() || nodes->get_array().size() > kMovedNodesMax) {
    return invalid("'nodes' must be an array of 1 to 10,000 ids.");
  }
  for (const json::value& node : nodes->get_array()) {
    TRY(order.items.emplace_back(), read_moved_item(node));
  }
  return order;
}

json::object remainder_json(const moves::Remainder& remainder) {
  json::object out;
  out["count"] = remainder.count();
  out["path"] = remainder.path();
  out["code"] = remainder.code();
  out["status"] = remainder.status();
  out["message"] = remainder.message();
  return out;
}

// The nodes with a working link that the caller may see.
task<Outcome<std::set<std::string>>> linked_nodes(const Service& service, const Request& request) {
  std::set<std::string> nodes;
  objects::PageQuery query;
  for (bool more = !request.bucket.share; more; more = !query.token.empty()) {
    auto page = co_await service.links.list(request, query);
    if (!page && page.error().code->status < 500) break;
    CO_CHECK(page);
    for (const links::Link& link : page->links) {
      if (!link.death) nodes.insert(link.node);
    }
    query.token = std::move(page->next);
  }
  co_return nodes;
}

task<Outcome<json::object>> preview_move(const Service& service, const Request& request, const moves::Order& order) {
  CO_TRY(const std::set<std::string> linked, co_await linked_nodes(service, request));
  std::set<std::string> shared;
  if (request.bucket.members) {
    for (const objects::Share& share : request.bucket.members->shares()) shared.insert(share.node());
  }
  json::array with_links, with_members;
  const moves::Inspector inspect = [&](const objects::Entry& entry) {
    if (linked.contains(objects::node_text(entry.state().node()))) with_links.emplace_back(entry.path());
    if (shared.contains(entry.state().node())) with_members.emplace_back(entry.path());
  };
  CO_TRY(const moves::Plan plan, co_await service.mover.preview(request, order, inspect));
  json::object out;
  out["files"] = plan.files;
  out["bytes"] = plan.bytes;
  out["versions_left"] = plan.versions_left;
  out["stays_in_trash"] = !plan.erases;
  out["linked"] = std::move(with_links);
  out["shared"] = std::move(with_members);
  co_return out;
}

}  // namespace

task<Outcome<>> move_to_disk(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json(1 * MiB));
  CO_TRY(const moves::Order order, read_order(request, body));
  CO_TRY(const bool previews, Fields(body).flag("preview"));
  request.detail = order.disk;
  request.allow_early_response();
  json::object out;
  if (previews) {
    CO_TRY(out["plan"], co_await preview_move(service, request, order));
  } else {
    CO_TRY(const moves::Leftovers leftovers, co_await service.mover.move(request, order));
    if (leftovers.count != 0) out["remainder"] = remainder_json(moves::remainder_of(leftovers));
  }
  co_return co_await request.respond(std::move(out));
}

task<Outcome<>> list_moves(const Service& service, Request& request) {
  if (service.layer.disks.role(request) == objects::ROLE_NONE) co_return Failure(s3::kAccessDenied);
  CO_TRY(const auto records, co_await service.mover.list(request));
  json::array listed;
  for (const auto& [id, record] : records) {
    json::object& out = listed.emplace_back(json::object()).get_object();
    out["id"] = id;
    out["disk"] = record.to().name();
    out["name"] = record.items(0).name();
    out["items"] = record.items_size();
    if (record.has_remainder()) out["remainder"] = remainder_json(record.remainder());
  }
  json::object body;
  body["moves"] = std::move(listed);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> dismiss_move(const Service& service, Request& request) {
  CO_TRY(request.detail, request.required("id"));
  CO_CHECK(read_node_id("id", request.detail));
  if (service.layer.disks.role(request) == objects::ROLE_NONE) co_return Failure(s3::kAccessDenied);
  CO_CHECK(co_await service.mover.dismiss(request, request.detail));
  co_return co_await request.respond(json::object());
}

}  // namespace gabion::gateway::disk
