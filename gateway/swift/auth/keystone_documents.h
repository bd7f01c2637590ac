// The JSON documents of the Identity API v3 that the built-in endpoint and the validation of external tokens use. Pure.
// Source: https://docs.openstack.org/api-ref/identity/v3/#authentication-and-token-management
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/swift/auth/tokens.h"

namespace gabion::gateway::swift {

// The body of POST /v3/auth/tokens.
struct TokenRequest {
  std::string method;   // "password", "token" or "application_credential"
  std::string user;     // TENANT:USER or an access key id; empty for the token method
  std::string secret;   // the secret key, or the token
  std::string project;  // the name or id of the requested project; empty: none was requested
};

// invalid: malformed. denied: a method or scope that is not offered.
Result<TokenRequest> parse_token_request(std::string_view body);

// What an external Keystone reports about a token.
struct KeystoneToken {
  std::string user_id;
  std::string project_id;  // empty: the token is not scoped to a project
  std::vector<std::string> roles;
  WallMicros expires_us = 0;
};

Result<KeystoneToken> parse_validation(std::string_view body);

// Where the catalog sends clients.
struct Catalog {
  std::string base_url;  // "https://s3.example.com"
  std::string_view region;
};

std::string storage_url(std::string_view base_url, std::string_view tenant);

std::string version_document(std::string_view base_url);
// `catalog` may be nullptr.
std::string token_document(const Token& token, std::string_view method, const Catalog* catalog);
std::string catalog_document(const Token& token, const Catalog& catalog);
std::string projects_document(const Token& token);
std::string keystone_error_document(int status, std::string_view message);

}  // namespace gabion::gateway::swift
