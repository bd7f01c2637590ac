// The routes that list and change the members of a disk.
#include <fmt/format.h>

#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/links/links.h"

namespace gabion::gateway::disk {
namespace {

task<Outcome<>> change_member(const Service& service, Request& request, MemberRef member, objects::Role role) {
  const std::string_view kind = !member.user.empty() ? "user" : !member.group.empty() ? "group" : "id";
  request.detail = fmt::format("{} {:.128}: {}", kind, member.user + member.group + member.id, role_name(role));
  if (member.of) request.subject = member.of->path;
  if (member.of && member.of->node) request.detail += ", node " + objects::node_text(*member.of->node);
  const Sharing sharing(service.links.service());
  CO_TRY(json::object members, co_await sharing.set(request, std::move(member), role));
  co_return co_await request.respond(std::move(members));
}

}  // namespace

task<Outcome<>> list_members(const Service& service, Request& request) {
  const Sharing sharing(service.links.service());
  CO_TRY(json::object members, co_await sharing.list(request));
  co_return co_await request.respond(std::move(members));
}

task<Outcome<>> leave_disk(const Service& service, Request& request) {
  const Sharing sharing(service.links.service());
  CO_CHECK(co_await sharing.leave(request));
  co_return co_await request.respond(json::object());
}

task<Outcome<>> put_member(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"user", "group", "role", "node", "path"}));
  CO_TRY(const auto user, fields.text("user"));
  CO_TRY(const auto group, fields.text("group"));
  CO_TRY(const std::string role_text, fields.required_text("role"));
  CO_TRY(const objects::Role role, parse_role(role_text));
  MemberRef member;
  member.user = user.value_or("");
  member.group = group.value_or("");
  if (body.contains("node") || body.contains("path")) {
    CO_TRY(member.of, fields.node_ref());
  }
  // Only a manager learns who is in the directory.
  if (service.layer.disks.role(request) == objects::ROLE_MANAGER && objects::is_own(request, request.bucket.record)) {
    const auto name =
        co_await iam::api::enroll_user(service.accounts, request.context, request.bucket.record.owner(), member.user);
    if (!name && name.error().code == Errc::conflict) co_return Failure(s3::kInvalidArgument, name.error().message);
    if (!name)
      co_return Failure(name.error().code == Errc::denied ? kNoSuchMember : s3::kServiceUnavailable, name.error().message);
    member.user = *name;
  }
  co_return co_await change_member(service, request, std::move(member), role);
}

task<Outcome<>> delete_member(const Service& service, Request& request) {
  MemberRef member;
  if (const std::string* user = request.parameter("user")) member.user = *user;
  if (const std::string* group = request.parameter("group")) member.group = *group;
  if (const std::string* id = request.parameter("id")) member.id = *id;
  if (request.parameter("node") != nullptr || request.parameter("path") != nullptr) {
    CO_TRY(member.of, request.node_ref());
  }
  co_return co_await change_member(service, request, std::move(member), objects::ROLE_NONE);
}

task<Outcome<>> find_people(const Service& service, Request& request) {
  CO_TRY(std::string text, request.required("q"));
  const Sharing sharing(service.links.service());
  json::object body;
  CO_TRY(json::array people, co_await sharing.find_people(request, text));
  const auto newcomers = co_await iam::api::find_newcomers(service.accounts, request.bucket.record.owner(), std::move(text));
  for (const iam::api::Newcomer& each : newcomers) {
    // The directory also finds users, by the names that they sign in with.
    const auto is_same = [&](const json::value& known) {
      return known.at("kind") == "user" && known.at("name").get_string() == each.name;
    };
    if (std::ranges::any_of(people, is_same)) continue;
    json::object item{{"kind", "user"}, {"name", each.name}};
    if (!each.id.empty()) item["id"] = each.id;
    if (!each.display_name.empty()) item["display_name"] = each.display_name;
    people.push_back(std::move(item));
  }
  body["people"] = std::move(people);
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
