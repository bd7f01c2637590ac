// The routes that list and change the members of a disk.
#include <fmt/format.h>

#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/links/links.h"

namespace gabion::gateway::disk {
namespace {

task<Outcome<>> respond_with_members(Request& request, json::array members) {
  json::object body;
  body["members"] = std::move(members);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> change_member(const Service& service, Request& request, MemberRef member, objects::Role role) {
  const std::string_view kind = !member.user.empty() ? "user" : !member.group.empty() ? "group" : "id";
  request.detail = fmt::format("{} {:.128}: {}", kind, member.user + member.group + member.id, role_name(role));
  const Sharing sharing(service.links.service());
  CO_TRY(json::array members, co_await sharing.set(request, std::move(member), role));
  co_return co_await respond_with_members(request, std::move(members));
}

}  // namespace

task<Outcome<>> list_members(const Service& service, Request& request) {
  const Sharing sharing(service.links.service());
  CO_TRY(json::array members, co_await sharing.list(request));
  co_return co_await respond_with_members(request, std::move(members));
}

task<Outcome<>> put_member(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"user", "group", "role"}));
  CO_TRY(const auto user, fields.text("user"));
  CO_TRY(const auto group, fields.text("group"));
  CO_TRY(const std::string role_text, fields.required_text("role"));
  CO_TRY(const objects::Role role, parse_role(role_text));
  MemberRef member;
  member.user = user.value_or("");
  member.group = group.value_or("");
  co_return co_await change_member(service, request, std::move(member), role);
}

task<Outcome<>> delete_member(const Service& service, Request& request) {
  MemberRef member;
  if (const std::string* user = request.parameter("user")) member.user = *user;
  if (const std::string* group = request.parameter("group")) member.group = *group;
  if (const std::string* id = request.parameter("id")) member.id = *id;
  co_return co_await change_member(service, request, std::move(member), objects::ROLE_NONE);
}

}  // namespace gabion::gateway::disk
