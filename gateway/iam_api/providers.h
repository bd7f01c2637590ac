// How registered OpenID Connect providers are called. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam::api {

inline constexpr std::size_t kProvidersMax = 100;  // of a tenant

// "id.example.com/realm" of "https://id.example.com/realm": how ARNs and condition keys name a provider.
std::string provider_name(std::string_view url);
std::string provider_arn(std::string_view tenant, std::string_view url);
const OpenIdProvider* find_provider(const TenantData& data, std::string_view arn);  // nullptr: there is none

}  // namespace gabion::gateway::iam::api
