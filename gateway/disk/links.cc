// The routes that manage share links and their rules, and the download of a folder as a zip.
#include "gateway/links/links.h"
#include "gateway/http/forwarded.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "common/text.h"
#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/disk/timestamps.h"
#include "gateway/iam_api/call.h"
#include "gateway/links/service.h"
#include "gateway/links/zip_download.h"

namespace gabion::gateway::disk {
namespace {

Outcome<std::optional<std::uint64_t>> link_limit(const Fields& fields, std::string_view name) {
  TRY(const auto value, fields.integer(name, 1, INT64_MAX));
  return value ? std::optional(static_cast<std::uint64_t>(*value)) : std::nullopt;
}

// Of a body that has "expires". Absent: never.
Outcome<std::optional<WallMicros>> link_expiry(const json::object& body) {
  if (body.at("expires").is_null()) return std::optional<WallMicros>();
  TRY(const std::string text, Fields(body).required_text("expires"));
  const auto time = parse_timestamp(trim(text));
  if (!time) return invalid(R"("expires" must be a time such as "2030-01-31T12:00:00Z", or null for never.)");
  return time;
}

Outcome<links::NewLink> parse_new_link(const json::object& body) {
  const Fields fields(body);
  TRY_OK(fields.allow_only({"node", "path", "access", "code", "expires", "max_downloads", "max_files", "max_bytes", "ask_name"}));
  // A forgotten member must not share the whole disk.
  if (!body.contains("node") && !body.contains("path")) return invalid(R"(A link needs "node" or "path".)");
  links::NewLink out;
  TRY(out.node, fields.node_ref());
  TRY(const std::string access, fields.required_text("access"));
  TRY(out.access, links::parse_access(access));
  TRY(out.code, fields.text("code"));
  TRY(out.asks_name, fields.flag("ask_name"));
  TRY(out.max_downloads, link_limit(fields, "max_downloads"));
  TRY(out.max_files, link_limit(fields, "max_files"));
  TRY(out.max_bytes, link_limit(fields, "max_bytes"));
  if (body.contains("expires")) {
    TRY(out.expires, link_expiry(body));
    out.never_expires = !out.expires;
  }
  return out;
}

Outcome<links::LinkChange> parse_link_change(const json::object& body) {
  const Fields fields(body);
  TRY_OK(fields.allow_only({"access", "code", "expires", "max_downloads", "max_files", "max_bytes"}));
  if (body.empty()) return invalid("Give at least one of access, code, expires, max_downloads, max_files and max_bytes.");
  links::LinkChange out;
  if (body.contains("access")) {
    TRY(const std::string access, fields.required_text("access"));
    TRY(out.access, links::parse_access(access));
  }
  if (body.contains("expires")) {
    TRY(out.expires.emplace(), link_expiry(body));
  }
  if (body.contains("code")) out.code.emplace();
  if (out.code && !body.at("code").is_null()) {
    TRY(*out.code, fields.text("code"));
  }
  if (body.contains("max_downloads")) out.max_downloads.emplace();
  if (out.max_downloads && !body.at("max_downloads").is_null()) {
    TRY(*out.max_downloads, link_limit(fields, "max_downloads"));
  }
  TRY(out.max_files, link_limit(fields, "max_files"));
  TRY(out.max_bytes, link_limit(fields, "max_bytes"));
  return out;
}

json::value link_rules_json(const links::DiskRules& disk) {
  json::object out;
  out["creators"] = links::creators_name(disk.rules.least_role());
  out["code_required"] = disk.rules.code_required();
  out["max_days"] = disk.rules.max_days() == 0 ? json::value() : json::value(disk.rules.max_days());
  out["uploads"] = !disk.rules.no_uploads();
  out["may_create"] = disk.may_create;
  return out;
}

// Gives a request in progress the rights that its key has now. The key's expiry does not end a download that has begun.
task<Outcome<>> renew_zip_rights(const objects::Layer& layer, Request& request) {
  CO_CHECK(co_await layer.catch_up(request.context));
  std::string_view token = request.head.get("x-amz-security-token");
  for (const std::string_view name : {"X-Amz-Security-Token", "x-amz-security-token"}) {
    if (const std::string* const value = request.parameter(name); value != nullptr && token.empty()) token = *value;
  }
  const auto credential = layer.credentials().find(request.access_key, token);
  const objects::BucketRef ref(request.bucket.record.owner(), std::string(objects::name_in_tenant(request.bucket.record.name())));
  CO_TRY(const auto disk, co_await layer.buckets.peek(request, ref));
  if (!credential || !disk || disk->record.id() != request.bucket.record.id()) co_return Failure(s3::kAccessDenied);
  request.identity = credential->identity;
  static_cast<objects::BucketAccess&>(request.bucket) = *disk;
  co_return Outcome<>();
}

}  // namespace

Outcome<links::RuleChange> parse_rule_change(const json::object& body) {
  const Fields fields(body);
  TRY_OK(fields.allow_only({"creators", "code_required", "max_days", "uploads"}));
  if (body.empty()) return invalid("Give at least one of creators, code_required, max_days and uploads.");
  links::RuleChange out;
  if (body.contains("creators")) {
    TRY(const std::string creators, fields.required_text("creators"));
    TRY(out.least_role, links::parse_creators(creators));
  }
  for (const auto& [name, flag] : {std::pair("code_required", &out.code_required), std::pair("uploads", &out.uploads)}) {
    const json::value* const value = body.if_contains(name);
    if (value != nullptr && !value->is_bool()) return invalid(fmt::format("'{}' must be true or false.", name));
    if (value != nullptr) *flag = value->get_bool();
  }
  if (const json::value* const days = body.if_contains("max_days"); days != nullptr && days->is_null()) {
    out.max_days = 0;
  } else if (days != nullptr) {
    TRY(const auto number, fields.integer("max_days", 1, links::kLinkDaysMax));
    out.max_days = static_cast<std::uint32_t>(number.value_or(0));
  }
  return out;
}

task<Outcome<>> list_links(const Service& service, Request& request) {
  CO_TRY(const objects::PageQuery query, request.page_query());
  CO_TRY(const links::LinkPage page, co_await service.links.list(request, query));
  json::array listed;
  for (const links::Link& link : page.links) listed.push_back(links::to_json(link));
  json::object out;
  out["links"] = std::move(listed);
  if (!page.next.empty()) out["next"] = page.next;
  co_return co_await request.respond(std::move(out));
}

task<Outcome<>> create_link(const Service& service, Request& request) {
  CO_TRY(const json::object sent, co_await request.read_json());
  CO_TRY(links::NewLink wanted, parse_new_link(sent));
  wanted.origin = http::requested_origin(request.head);
  request.subject = wanted.node.path;
  CO_TRY(const links::CreatedLink created, co_await service.links.create(request, wanted));
  request.subject = created.link.path.value_or("");
  request.detail = created.link.id;
  json::object out = links::to_json(created.link);
  out["url"] = created.url;
  const json::value body(std::move(out));
  co_return co_await request.respond(body, 201);
}

task<Outcome<>> get_link(const Service& service, Request& request) {
  CO_TRY(const std::string id, request.required("id"));
  const std::string origin = http::requested_origin(request.head);
  CO_TRY(const links::CreatedLink shown, co_await service.links.show(request, id, origin));
  request.subject = shown.link.path.value_or("");
  request.detail = shown.link.id;
  json::object out = links::to_json(shown.link);
  if (!shown.url.empty()) out["url"] = shown.url;
  co_return co_await request.respond(std::move(out));
}

task<Outcome<>> put_link(const Service& service, Request& request) {
  CO_TRY(const json::object sent, co_await request.read_json());
  CO_TRY(const links::LinkChange change, parse_link_change(sent));
  CO_TRY(const std::string id, request.required("id"));
  CO_TRY(const links::Link link, co_await service.links.change(request, id, change));
  request.subject = link.path.value_or("");
  request.detail = link.id;
  co_return co_await request.respond(links::to_json(link));
}

task<Outcome<>> delete_link(const Service& service, Request& request) {
  CO_TRY(const std::string id, request.required("id"));
  CO_CHECK(co_await service.links.revoke(request, id));
  // Only now: the caller might have sent a token by mistake.
  request.detail = to_lower(trim(id));
  const json::value body(json::object_kind);
  co_return co_await request.respond(body);
}

task<Outcome<>> get_link_rules(const Service& service, Request& request) {
  CO_TRY(const links::DiskRules rules, service.links.rules(request));
  const json::value body = link_rules_json(rules);
  co_return co_await request.respond(body);
}

task<Outcome<>> put_link_rules(const Service& service, Request& request) {
  CO_TRY(const json::object sent, co_await request.read_json());
  CO_TRY(const links::RuleChange change, parse_rule_change(sent));
  request.detail = json::serialize(sent);
  CO_TRY(const links::DiskRules rules, co_await service.links.change_rules(request, change));
  const json::value body = link_rules_json(rules);
  co_return co_await request.respond(body);
}

task<Outcome<>> download_zip(const Service& service, Request& request) {
  CO_TRY(const objects::NodeRef ref, request.node_ref());
  CO_TRY(objects::Entry folder, co_await service.layer.trees.find(request, ref));
  request.subject = folder.path();
  links::ZipDownload zip(service.layer, service.links.service().zips, request, links::ZipDownload::Unreadable::fail);
  if (const std::string* const names = request.parameter("only")) zip.select(*names);
  CO_CHECK(co_await zip.prepare(std::move(folder), std::string()));
  links::set_private_headers(request.exchange);
  const links::Sender::Recheck renew = [&service, &request] { return renew_zip_rights(service.layer, request); };
  co_return co_await zip.send(renew);
}

}  // namespace gabion::gateway::disk
