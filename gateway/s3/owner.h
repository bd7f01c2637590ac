// The owner of things as listings and ACLs show it: a tenant, whose name is its canonical id. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "gateway/aws/xml.h"
#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// The <ID> and <DisplayName> that are inside <Owner>, <Initiator> and <Grantee>.
inline std::string identity_markup(std::string_view tenant) {
  std::string out = "<ID>";
  append_xml_text(out, tenant);
  out.append("</ID><DisplayName>");
  append_xml_text(out, tenant);
  return out.append("</DisplayName>");
}

inline std::string owner_markup(std::string_view tenant) {
  return "<Owner>" + identity_markup(tenant) + "</Owner>";
}

// Whom what a request writes is counted for among the users of a tenant: see Version.writer.
inline std::string writer_of(const Request& request) {
  const iam::Identity* who = request.authentication.identity.get();
  const bool is_user = who && (who->kind == iam::Identity::Kind::user || who->kind == iam::Identity::Kind::service);
  return is_user ? who->id : std::string();
}

inline void write_owner(XmlWriter& xml, std::string_view tenant) { xml.raw(owner_markup(tenant)); }

}  // namespace gabion::gateway::s3
