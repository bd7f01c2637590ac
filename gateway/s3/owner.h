// How responses name buckets, and the owner of things: a tenant, whose name is its canonical id. Pure functions.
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

// The tenant that owns an upload: its initiator's where the bucket has ACLs, or else the bucket owner's.
inline const std::string& owner_of(const Request& request, const metadata::Upload& upload) {
  const bool has_acls = request.bucket.ownership != Ownership::bucket_owner_enforced;
  const std::string& owner = upload.attributes().owner();
  return has_acls && !owner.empty() ? owner : request.bucket.record.owner();
}

inline std::string bucket_arn(std::string_view name) { return std::string("arn:aws:s3:::").append(name); }

inline void write_owner(XmlWriter& xml, std::string_view tenant) { xml.raw(owner_markup(tenant)); }

}  // namespace gabion::gateway::s3
