#include "gateway/disk/person.h"

#include "gateway/disk/sharing.h"
#include "gateway/iam/people.h"

namespace gabion::gateway::disk {

void name_person(boost::json::object& out, std::string_view field, const iam::TenantView* tenant, std::string_view id) {
  const auto person = tenant != nullptr && !id.empty() ? iam::find_person(*tenant, id) : std::nullopt;
  if (!person) return;
  out[field] = person->name;
  if (!person->display_name.empty()) out[std::string(field) + "_display_name"] = person->display_name;
  if (person->departed) out[std::string(field) + "_departed"] = true;
}

boost::json::object member_json(const iam::TenantView& tenant, std::string_view id, objects::Role role) {
  constexpr std::string_view kGroupIdPrefix = "AGPA";
  boost::json::object out;
  out["id"] = id;
  out["kind"] = id.starts_with(kGroupIdPrefix) ? "group" : "user";
  out["role"] = role_name(role);
  const auto person = iam::find_person(tenant, id);
  if (!person) return out;
  // Clients change a member by its name, which may have passed to somebody else.
  if (!person->deleted) out["name"] = person->name;
  if (person->deleted || !person->display_name.empty()) out["display_name"] = person->shown();
  if (person->departed) out["departed"] = true;
  return out;
}

}  // namespace gabion::gateway::disk
