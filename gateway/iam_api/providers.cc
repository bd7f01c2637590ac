// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateOpenIDConnectProvider.html and its kin
#include <algorithm>

#include "gateway/iam/names.h"
#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/providers.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr int kClientsMax = 100;
constexpr std::size_t kClientMax = 255;

Error no_provider(std::string_view arn) {
  return Error(Errc::not_found, fmt::format("OpenIDConnect Provider not found for arn {}", arn));
}

Result<void> add_client(OpenIdProvider& provider, const std::string& client) {
  if (client.empty() || client.size() > kClientMax) return Error(Errc::invalid, "A client id has 1 to 255 characters.");
  const auto& clients = provider.clients();
  if (std::find(clients.begin(), clients.end(), client) != clients.end()) return {};
  if (clients.size() >= kClientsMax) return Error(Errc::too_large, "A provider has at most 100 client ids.");
  provider.add_clients(client);
  return {};
}

ApiResult<OpenIdProvider> new_provider(const Backend& backend, const Call& call) {
  OpenIdProvider provider;
  TRY(const std::string url, call.require("Url"));
  TRY(const WebAddress address, for_api(WebAddress::parse(url)));
  if (!address.secure && call.tenant->name() != kDefaultTenant) {
    return ApiError(kValidationError, "Identity providers must use https.");
  }
  provider.set_url(url);
  provider.set_name(provider_name(url));
  provider.set_created_us(backend.clock.wall());
  for (const std::string& client : call.parameters.list("ClientIDList")) TRY_OK(for_api(add_client(provider, client)));
  for (const std::string& thumbprint : call.parameters.list("ThumbprintList")) provider.add_thumbprints(thumbprint);
  for (const Tag& tag : call.tags()) *provider.add_tags() = tag;
  return provider;
}

// Changes the provider that the request names.
task<ApiResult<>> edit_provider(const Backend& backend, Call& call, std::function<Result<void>(OpenIdProvider&)> change) {
  CO_TRY(const std::string arn, call.require("OpenIDConnectProviderArn"));
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    const OpenIdProvider* const provider = find_provider(data, arn);
    return provider == nullptr ? no_provider(arn) : change(*data.providers.edit(provider->name()));
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

void write_list(s3::XmlWriter& out, std::string_view tag, const google::protobuf::RepeatedPtrField<std::string>& values) {
  out.open(tag);
  for (const std::string& value : values) out.text("member", value);
  out.close(tag);
}

}  // namespace

std::string_view written_name(std::string_view url) {
  const auto scheme = url.find("://");
  return scheme == std::string_view::npos ? url : url.substr(scheme + 3);
}

std::string provider_name(std::string_view url) {
  url = written_name(url);
  while (url.ends_with('/')) url.remove_suffix(1);
  return std::string(url);
}

std::string written_arn(std::string_view tenant, std::string_view url) {
  return make_arn(tenant, "oidc-provider", "/", written_name(url));
}

std::string provider_arn(std::string_view tenant, std::string_view url) {
  return make_arn(tenant, "oidc-provider", "/", provider_name(url));
}

const OpenIdProvider* find_provider(const TenantData& data, std::string_view arn) {
  const std::string prefix = provider_arn(data.tenant.name(), {});
  while (arn.ends_with('/')) arn.remove_suffix(1);
  if (!arn.starts_with(prefix)) return nullptr;
  // To the letter: policies are asked about the ARN as it was sent, but for those slashes.
  const OpenIdProvider* const provider = data.providers.find(arn.substr(prefix.size()));
  return provider != nullptr && provider->name() == arn.substr(prefix.size()) ? provider : nullptr;
}

task<ApiResult<>> create_open_id_connect_provider(const Backend& backend, Call& call) {
  CO_TRY(const OpenIdProvider provider, new_provider(backend, call));
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    if (data.providers.find(provider.name()) != nullptr) {
      return Error(Errc::already_exists, fmt::format("Provider with url {} already exists.", provider.url()));
    }
    if (data.providers.size() >= kProvidersMax) return Error(Errc::too_large, "There are too many identity providers.");
    data.providers.put(provider);
    return {};
  };
  CO_CHECK(for_api(co_await backend.accounts.change(call.context, call.actor(), edit)));
  call.out.text("OpenIDConnectProviderArn", written_arn(call.tenant->name(), provider.url()));
  co_return ApiResult<>();
}

task<ApiResult<>> get_open_id_connect_provider(const Backend&, Call& call) {
  CO_TRY(const std::string arn, call.require("OpenIDConnectProviderArn"));
  const OpenIdProvider* const provider = find_provider(call.tenant->data(), arn);
  if (provider == nullptr) co_return to_api(no_provider(arn));
  // Without https://, as on AWS, so that it can begin a condition key.
  const std::string_view url = provider->url();
  call.out.text("Url", url.starts_with("https://") ? written_name(url) : url);
  write_list(call.out, "ClientIDList", provider->clients());
  write_list(call.out, "ThumbprintList", provider->thumbprints());
  call.out.date("CreateDate", provider->created_us());
  write_tags(call.out, provider->tags());
  co_return ApiResult<>();
}

task<ApiResult<>> list_open_id_connect_providers(const Backend&, Call& call) {
  call.out.open("OpenIDConnectProviderList");
  for (const auto& [name, provider] : call.tenant->data().providers.all()) {
    call.out.open("member");
    call.out.text("Arn", written_arn(call.tenant->name(), provider->url()));
    call.out.close("member");
  }
  call.out.close("OpenIDConnectProviderList");
  co_return ApiResult<>();
}

task<ApiResult<>> add_client_id(const Backend& backend, Call& call) {
  CO_TRY(const std::string client, call.require("ClientID"));
  co_return co_await edit_provider(backend, call, [client](OpenIdProvider& provider) { return add_client(provider, client); });
}

task<ApiResult<>> remove_client_id(const Backend& backend, Call& call) {
  CO_TRY(const std::string client, call.require("ClientID"));
  co_return co_await edit_provider(backend, call, [client](OpenIdProvider& provider) -> Result<void> {
    auto& clients = *provider.mutable_clients();
    clients.erase(std::remove(clients.begin(), clients.end(), client), clients.end());
    return {};
  });
}

task<ApiResult<>> update_thumbprints(const Backend& backend, Call& call) {
  const auto thumbprints = call.parameters.list("ThumbprintList");
  co_return co_await edit_provider(backend, call, [thumbprints](OpenIdProvider& provider) -> Result<void> {
    provider.mutable_thumbprints()->Assign(thumbprints.begin(), thumbprints.end());
    return {};
  });
}

task<ApiResult<>> delete_open_id_connect_provider(const Backend& backend, Call& call) {
  CO_TRY(const std::string arn, call.require("OpenIDConnectProviderArn"));
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    const OpenIdProvider* const provider = find_provider(data, arn);
    if (provider != nullptr) data.providers.erase(std::string(provider->name()));
    return {};
  };
  co_return for_api(co_await backend.accounts.change(call.context, call.actor(), edit));
}

}  // namespace gabion::gateway::iam::api
