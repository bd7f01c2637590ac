// How registered OpenID Connect providers are called. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam::api {

inline constexpr std::size_t kProvidersMax = 100;  // of a tenant

// "id.example.com/realm" of "https://id.example.com/realm": what a provider is stored under. Slashes at the end are dropped.
std::string provider_name(std::string_view url);
// The same with those slashes, as AWS writes ARNs and condition keys. Requests and policies may use either.
std::string_view written_name(std::string_view url);
// As policies are asked about it.
std::string provider_arn(std::string_view tenant, std::string_view url);
// As answers have it.
std::string written_arn(std::string_view tenant, std::string_view url);
const OpenIdProvider* find_provider(const TenantData& data, std::string_view arn);  // nullptr: there is none

}  // namespace gabion::gateway::iam::api
