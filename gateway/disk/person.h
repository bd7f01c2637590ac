// Users and groups as the disk API names them. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "gateway/iam/tenant_view.h"
#include "gateway/objects/members.pb.h"

namespace gabion::gateway::disk {

// Sets FIELD, FIELD_display_name and FIELD_departed, as far as they apply. `tenant` may be nullptr.
void name_person(boost::json::object& out, std::string_view field, const iam::TenantView* tenant, std::string_view id);
// The document Member of openapi.json.
boost::json::object member_json(const iam::TenantView& tenant, std::string_view id, objects::Role role);

}  // namespace gabion::gateway::disk
