#include "server/admin/backup/remotes_api.h"

#include <algorithm>
#include <array>

#include "gateway/iam/credentials.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"
#include "server/admin/backup/replication_documents.h"

namespace gabion::serve {
namespace {

struct RemoteCall : AdminCall {
  remotes::Remotes& remotes;
  gateway::iam::CredentialSource& tenants;
  std::vector<std::string> notes = {};  // of a check
};

doc::Remote remote_document(const remotes::Remote& remote) {
  doc::Remote out;
  out.name = remote.name;
  out.url = remote.settings.url;
  out.region = doc::text_if_set(remote.settings.region);
  out.tenant = doc::text_if_set(remote.tenant);
  out.access_key = remote.settings.access_key;
  out.has_session_token = !remote.settings.session_token.empty();
  out.has_ca = !remote.settings.ca_text.empty();
  out.changed.micros = remote.changed;
  return out;
}

// With `has_new_url`, the URL is completed if it turns out to be the address of one bucket.
task<Result<void>> try_remote(RemoteCall& call, remotes::Remote& remote, std::optional<std::string> bucket, bool has_new_url) {
  CO_TRY(auto admitted, co_await call.remotes.places().admit_remote(call.ctx, remote, bucket.value_or("")));
  call.notes = std::move(admitted.notes);
  if (admitted.url == remote.settings.url) co_return Result<void>();
  const std::string finding =
      remote.settings.url + " is the address of the bucket " + s3client::bucket_of_url(admitted.url) + " alone";
  if (!has_new_url) {
    co_return Error(Errc::conflict, finding + "; run: gabion admin remote set " + remote.name + " --url " + admitted.url);
  }
  call.notes.push_back(finding + ", so the remote's URL is " + admitted.url);
  remote.settings.url = admitted.url;
  co_return Result<void>();
}

task<Result<void>> apply_remote_settings(RemoteCall& call, const doc::RemoteSettings& given, remotes::Remote& remote) {
  s3client::Settings& settings = remote.settings;
  if (given.access_key) settings.secret_key = settings.session_token = "";
  settings.url = given.url.value_or(settings.url);
  settings.region = given.region.value_or(settings.region);
  settings.ca_text = given.ca_text.value_or(settings.ca_text);
  settings.access_key = given.access_key.value_or(settings.access_key);
  settings.secret_key = given.secret_key.value_or(settings.secret_key);
  settings.session_token = given.session_token.value_or(settings.session_token);
  remote.tenant = given.tenant.value_or(remote.tenant);
  if (given.tenant && !remote.tenant.empty()) {
    CO_CHECK(co_await call.tenants.catch_up(call.ctx));
    if (!call.tenants.has_tenant(remote.tenant)) co_return Error(Errc::not_found, "there is no tenant " + remote.tenant);
    CO_TRY(const auto places, co_await call.remotes.places().list(call.ctx));
    const auto is_class = [&](const remotes::Place& place) {
      return place.remote == call.name && place.purpose == remotes::Purpose::tier;
    };
    if (std::ranges::any_of(places, is_class)) {
      co_return Error(Errc::denied, "the remote holds a storage class, whose blocks a tenant's replication could overwrite");
    }
  }
  if (given.no_check == true) co_return Result<void>();
  co_return co_await try_remote(call, remote, given.try_bucket, given.url.has_value());
}

task<Result<doc::RemoteList>> list_remotes(RemoteCall& call) {
  CO_TRY(const auto all, co_await call.remotes.list(call.ctx));
  doc::RemoteList out;
  std::ranges::transform(all, std::back_inserter(out.items), remote_document);
  co_return out;
}

task<Result<doc::Remote>> show_remote(RemoteCall& call) {
  CO_TRY(const remotes::Remote remote, co_await call.remotes.find(call.ctx, call.name));
  doc::Remote out = remote_document(remote);
  if (!call.notes.empty()) out.notes = call.notes;
  co_return out;
}

task<Result<doc::Remote>> add_remote(RemoteCall& call, doc::NewRemote given) {
  remotes::Remote remote;
  remote.name = call.name = given.name;
  CO_CHECK(co_await apply_remote_settings(call, given, remote));
  CO_CHECK(co_await call.remotes.add(call.ctx, std::move(remote)));
  co_return co_await show_remote(call);
}

task<Result<doc::Remote>> change_remote(RemoteCall& call, doc::RemoteSettings given) {
  CO_TRY(remotes::Remote remote, co_await call.remotes.find(call.ctx, call.name));
  CO_CHECK(co_await apply_remote_settings(call, given, remote));
  CO_CHECK(co_await call.remotes.update(call.ctx, std::move(remote)));
  co_return co_await show_remote(call);
}

task<Result<doc::Remote>> check_remote(RemoteCall& call, doc::RemoteCheck given) {
  CO_TRY(remotes::Remote remote, co_await call.remotes.find(call.ctx, call.name));
  CO_CHECK(co_await try_remote(call, remote, given.try_bucket, false));
  co_return co_await show_remote(call);
}

task<Result<doc::RemoteRemoved>> remove_remote(RemoteCall& call) {
  CO_CHECK(co_await call.remotes.remove(call.ctx, call.name));
  co_return doc::RemoteRemoved{call.name};
}

constexpr std::array kRemoteRoutes = {
    route_to<RemoteCall, list_remotes>(doc::kListRemotes), route_to<RemoteCall, add_remote>(doc::kAddRemote),
    route_to<RemoteCall, show_remote>(doc::kGetRemote),    route_to<RemoteCall, change_remote>(doc::kChangeRemote),
    route_to<RemoteCall, check_remote>(doc::kCheckRemote), route_to<RemoteCall, remove_remote>(doc::kRemoveRemote)};

}  // namespace

AdminRoutes RemotesApi::routes() { return routes_with(kRemoteRoutes, {}, remotes_, tenants_); }

task<Result<void>> RemotesApi::reseal(Context ctx) { return remotes_.reseal(ctx); }

}  // namespace gabion::serve
