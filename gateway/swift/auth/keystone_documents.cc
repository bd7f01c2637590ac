#include "gateway/swift/auth/keystone_documents.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/names.h"
#include "gateway/swift/auth/authenticator.h"

namespace gabion::gateway::swift {
namespace {

using Json = boost::json::value;
using JsonObject = boost::json::object;
using JsonArray = boost::json::array;

// Null if it is missing.
const Json& json_at(const Json& root, std::initializer_list<std::string_view> path) {
  static const Json kNull;
  const Json* value = &root;
  for (const std::string_view name : path) {
    value = value->is_object() ? value->get_object().if_contains(name) : nullptr;
    if (value == nullptr) return kNull;
  }
  return *value;
}

// Empty if it is missing or not a string.
std::string json_text(const Json& root, std::initializer_list<std::string_view> path) {
  const Json& value = json_at(root, path);
  return value.is_string() ? std::string(value.get_string()) : std::string();
}

std::string id_or_name(const Json& entity) {
  const std::string id = json_text(entity, {"id"});
  return id.empty() ? json_text(entity, {"name"}) : id;
}

// A plain user name is looked up in the requested project, or else in the tenant that the user's domain names.
std::string qualified_user(const Json& user, const std::string& project) {
  std::string name = id_or_name(user);
  if (name.empty() || name.find(':') != std::string::npos) return name;
  if (!project.empty()) return project + ":" + name;
  const std::string domain = to_lower(id_or_name(json_at(user, {"domain"})));
  return domain.empty() || domain == iam::kDefaultTenant ? name : domain + ":" + name;
}

JsonObject default_domain() { return {{"id", "default"}, {"name", "Default"}}; }

JsonArray catalog_of(const Token& token, const Catalog& catalog) {
  const auto service = [&](std::string_view type, std::string_view name, const std::string& url) {
    JsonArray endpoints;
    for (const std::string_view interface : {"public", "internal", "admin"}) {
      endpoints.push_back(JsonObject{{"id", fmt::format("{}-{}", name, interface)},
                                     {"interface", interface},
                                     {"region", catalog.region},
                                     {"region_id", catalog.region},
                                     {"url", url}});
    }
    return JsonObject{{"id", name}, {"type", type}, {"name", name}, {"endpoints", std::move(endpoints)}};
  };
  JsonArray services;
  services.push_back(service("object-store", "swift", storage_url(catalog.base_url, token.identity->tenant)));
  services.push_back(service("identity", "keystone", catalog.base_url + "/v3"));
  return services;
}

std::string keystone_time(WallMicros at) { return fmt::format("{}.{:06}Z", iso_date(at).substr(0, 19), at % 1'000'000); }

JsonArray array_of(Json only) {
  JsonArray array;
  array.push_back(std::move(only));
  return array;
}

std::string document_of(std::string_view name, Json content) {
  JsonObject document;
  document[name] = std::move(content);
  return boost::json::serialize(document);
}

}  // namespace

Result<TokenRequest> parse_token_request(std::string_view body) {
  boost::system::error_code error;
  const Json root = boost::json::parse(body, error);
  if (error) return Error(Errc::invalid, "The request body is not valid JSON.");
  const Json& identity = json_at(root, {"auth", "identity"});
  const JsonArray* const methods = json_at(identity, {"methods"}).if_array();
  if (methods == nullptr || methods->empty()) return Error(Errc::invalid, "auth.identity.methods must list a method.");
  TokenRequest request;
  const Json& scope = json_at(root, {"auth", "scope"});
  request.project = id_or_name(json_at(scope, {"project"}));
  if (request.project.empty() && scope.is_object() && !scope.get_object().empty()) {
    return Error(Errc::denied, "Tokens can be scoped only to a project.");
  }
  request.method = methods->size() == 1 ? json_text(methods->front(), {}) : "";
  const Json& details = json_at(identity, {request.method});
  if (request.method == "password") {
    request.user = qualified_user(json_at(details, {"user"}), request.project);
    request.secret = json_text(details, {"user", "password"});
  } else if (request.method == "application_credential") {
    request.user = id_or_name(details);
    request.secret = json_text(details, {"secret"});
  } else if (request.method == "token") {
    request.secret = json_text(details, {"id"});
  } else {
    return Error(Errc::denied, "Use exactly one of the methods password, token and application_credential.");
  }
  if (request.secret.empty() || (request.user.empty() && request.method != "token")) {
    return Error(Errc::invalid, fmt::format("auth.identity.{} lacks credentials.", request.method));
  }
  return request;
}

Result<KeystoneToken> parse_validation(std::string_view body) {
  boost::system::error_code error;
  const Json root = boost::json::parse(body, error);
  KeystoneToken token;
  token.user_id = json_text(root, {"token", "user", "id"});
  token.project_id = json_text(root, {"token", "project", "id"});
  const auto expires = parse_iso_date(json_text(root, {"token", "expires_at"}));
  if (!expires || !iam::check_name(token.user_id, iam::kUserNameMax, "user") || token.project_id.size() > iam::kUserNameMax) {
    return Error(Errc::invalid, "the response is not a token with a valid user id, project id and expiry");
  }
  token.expires_us = *expires;
  if (const JsonArray* const roles = json_at(root, {"token", "roles"}).if_array()) {
    for (const Json& role : *roles) token.roles.push_back(json_text(role, {"name"}));
  }
  return token;
}

std::string storage_url(std::string_view base_url, std::string_view tenant) {
  return fmt::format("{}/v1/{}{}", base_url, kAccountPrefix, tenant);
}

std::string version_document(std::string_view base_url) {
  const JsonObject link{{"rel", "self"}, {"href", fmt::format("{}/v3/", base_url)}};
  const JsonObject media{{"base", "application/json"}, {"type", "application/vnd.openstack.identity-v3+json"}};
  return document_of("version", JsonObject{{"id", "v3.14"},
                                           {"status", "stable"},
                                           {"updated", "2020-04-07T00:00:00Z"},
                                           {"links", array_of(link)},
                                           {"media-types", array_of(media)}});
}

std::string token_document(const Token& token, std::string_view method, const Catalog* catalog) {
  const iam::Identity& who = *token.identity;
  const std::string_view user = user_name(who), role = who.kind == iam::Identity::Kind::root ? "admin" : "member";
  const std::string audit_id = hex_encode(as_bytes(sha256(as_bytes(fmt::format("{} {}", token.access_key, token.issued_us)))));
  JsonObject out;
  out["methods"] = array_of(Json(method));
  out["user"] = JsonObject{{"id", user}, {"name", user}, {"domain", default_domain()}, {"password_expires_at", nullptr}};
  out["project"] = JsonObject{{"id", who.tenant}, {"name", who.tenant}, {"domain", default_domain()}};
  out["is_domain"] = false;
  out["roles"] = array_of(JsonObject{{"id", role}, {"name", role}});
  out["audit_ids"] = array_of(Json(audit_id.substr(0, 22)));
  out["issued_at"] = keystone_time(token.issued_us);
  out["expires_at"] = keystone_time(token.expires_us);
  if (catalog != nullptr) out["catalog"] = catalog_of(token, *catalog);
  return document_of("token", std::move(out));
}

std::string catalog_document(const Token& token, const Catalog& catalog) {
  return document_of("catalog", catalog_of(token, catalog));
}

std::string projects_document(const Token& token) {
  const std::string& tenant = token.identity->tenant;
  return document_of("projects",
                     array_of(JsonObject{{"id", tenant}, {"name", tenant}, {"domain_id", "default"}, {"enabled", true}}));
}

std::string keystone_error_document(int status, std::string_view message) {
  return document_of("error", JsonObject{{"code", status}, {"title", http::reason_phrase(status)}, {"message", message}});
}

}  // namespace gabion::gateway::swift
