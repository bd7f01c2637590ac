#include "gateway/s3/acl_request.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/s3/owner.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kCannedHeader = "x-amz-acl";
constexpr std::string_view kGrantPrefix = "x-amz-grant-";
constexpr ErrorCode kMalformedACLError{
    "MalformedACLError", 400, "The XML you provided was not well-formed or did not validate against our published schema"};
constexpr ErrorCode kUnresolvableGrant{"UnresolvableGrantByEmailAddress", 400,
                                       "The email address you provided does not match any account on record."};

// As errors name where a grantee was given: in a header and in a body.
struct Places {
  std::string_view id;
  std::string_view uri;
};

S3Result<std::string> find_tenant(const CredentialSource& tenants, std::string_view id, Places places) {
  std::string tenant = tenants.tenant_named(id);
  if (!tenants.has_tenant(tenant)) return invalid_argument("Invalid id", places.id, id);
  return tenant;
}

S3Result<std::string> find_email(const CredentialSource& tenants, std::string_view address) {
  std::string tenant = tenants.tenant_of_email(address);
  if (tenant.empty()) return S3Error(kUnresolvableGrant);
  return tenant;
}

S3Result<std::string> find_group(std::string_view uri, Places places) {
  const auto group = group_of_uri(uri);
  if (!group) return invalid_argument("Invalid group uri", places.uri, uri);
  return std::string(*group);
}

// "x-amz-grant-read-acp" as a permission.
std::optional<Permission> permission_of(std::string_view header) {
  std::string name(header.substr(kGrantPrefix.size()));
  for (char& c : name) c = c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return parse_permission(name);
}

// One of: id="acme", uri="http://...", emailAddress="...".
S3Result<std::string> parse_grantee(const CredentialSource& tenants, const http::Header& header, std::string_view text) {
  const std::size_t equals = text.find('=');
  const std::string_view type = trim(text.substr(0, equals));
  std::string_view value = equals == std::string_view::npos ? std::string_view() : trim(text.substr(equals + 1));
  if (value.size() >= 2 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
  constexpr Places kPlaces{"id", "uri"};
  if (type == "id") return find_tenant(tenants, value, kPlaces);
  if (type == "uri") return find_group(value, kPlaces);
  if (type == "emailAddress") return find_email(tenants, value);
  return invalid_argument("Argument format not recognized", header.name, header.value);
}

S3Result<> add_grants(const CredentialSource& tenants, const http::Header& header, Acl& acl) {
  const auto permission = permission_of(header.name);
  if (!permission) return not_implemented(header.name, "There is no such permission.");
  for (const std::string_view text : split(header.value, ',')) {
    TRY(auto grantee, parse_grantee(tenants, header, text));
    acl.add({*permission, std::move(grantee)});
  }
  if (acl.grants.size() > kGrantsMax) return S3Error(kMalformedACLError, "An ACL has at most 100 grants.");
  return {};
}

S3Result<Grant> parse_grant(const CredentialSource& tenants, const XmlElement& element) {
  const auto permission = parse_permission(trimmed_text(element.child("Permission")));
  const XmlElement grantee = element.child("Grantee");
  if (element.name() != "Grant" || !permission || !grantee.exists()) return S3Error(kMalformedACLError);
  const std::string type = grantee.attribute("type");
  constexpr Places kPlaces{"CanonicalUser/ID", "Group/URI"};
  if (type == "AmazonCustomerByEmail") {
    TRY(auto tenant, find_email(tenants, trimmed_text(grantee.child("EmailAddress"))));
    return Grant{*permission, std::move(tenant)};
  }
  const bool is_group = type == "Group";
  const XmlElement who = grantee.child(is_group ? "URI" : "ID");
  if ((!is_group && type != "CanonicalUser") || !who.exists()) return S3Error(kMalformedACLError);
  TRY(auto name, is_group ? find_group(trimmed_text(who), kPlaces) : find_tenant(tenants, trimmed_text(who), kPlaces));
  return Grant{*permission, std::move(name)};
}

void write_grant(XmlWriter& xml, const Grant& grant) {
  const std::string_view uri = group_uri(grant.grantee);
  xml.open("Grant");
  xml.raw("<Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:type=\"");
  xml.raw(uri.empty() ? "CanonicalUser\">" : "Group\">");
  if (uri.empty()) xml.raw(identity_markup(grant.grantee));
  else xml.text("URI", uri);
  xml.close("Grantee");
  xml.text("Permission", name_of(grant.permission));
  xml.close("Grant");
}

bool is_about_acl(const http::Header& header) {
  return !header.value.empty() && (header.name.starts_with(kGrantPrefix) || header.name == kCannedHeader);
}

}  // namespace

bool has_acl_headers(const Request& request) {
  return std::any_of(request.head.headers.begin(), request.head.headers.end(), is_about_acl);
}

S3Result<Acl> read_acl_headers(const Service& service, const Request& request, AclOf of, std::string_view owner,
                               std::string_view bucket_owner) {
  std::vector<http::Header> headers = request.head.headers;
  std::erase_if(headers, [](const http::Header& header) { return !is_about_acl(header); });
  if (const std::string* name = request.find_header(kCannedHeader)) {
    if (headers.size() > 1) return S3Error(kInvalidRequest, "Specifying both Canned ACLs and Header Grants is not allowed");
    auto acl = Acl::canned(*name, of, owner, bucket_owner);
    if (!acl) return invalid_argument("There is no such canned ACL", kCannedHeader, *name);
    return *std::move(acl);
  }
  Acl out;
  for (const http::Header& header : headers) TRY_OK(add_grants(service.credentials, header, out));
  return out;
}

S3Result<Acl> parse_acl(const CredentialSource& tenants, std::string body, std::string_view owner) {
  const auto document = XmlDocument::parse(std::move(body), "AccessControlPolicy");
  if (!document) return S3Error(kMalformedACLError);
  const XmlElement root = document->root();
  const XmlElement list = root.child("AccessControlList");
  if (!root.child("Owner").child("ID").exists() || !list.exists()) return S3Error(kMalformedACLError);
  // An ACL gives nothing away but permissions.
  if (const std::string named = trimmed_text(root.child("Owner").child("ID")); named != owner) {
    TRY_OK(find_tenant(tenants, named, {"CanonicalUser/ID", {}}));
    return S3Error(kAccessDenied);
  }
  return parse_grants(tenants, list);
}

S3Result<Acl> parse_grants(const CredentialSource& tenants, const XmlElement& list) {
  const auto grants = list.children();
  if (grants.size() > kGrantsMax) return S3Error(kMalformedACLError, "An ACL has at most 100 grants.");
  Acl out;
  for (const XmlElement& element : grants) {
    TRY(auto grant, parse_grant(tenants, element));
    out.add(std::move(grant));
  }
  return out;
}

void write_grants(XmlWriter& xml, const Acl& acl) {
  for (const Grant& grant : acl.grants) write_grant(xml, grant);
}

}  // namespace gabion::gateway::s3
