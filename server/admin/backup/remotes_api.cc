#include "server/admin/backup/remotes_api.h"

#include <algorithm>
#include <array>

#include "gateway/iam/credentials.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"
#include "server/admin/backup/replication_documents.h"
#include "server/admin/json_texts.h"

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

task<Result<void>> try_remote(RemoteCall& call, const remotes::Remote& remote) {
  CO_TRY(std::string bucket, text_in(call.body, "tryBucket"));
  CO_TRY(call.notes, co_await call.remotes.places().admit_remote(call.ctx, remote, std::move(bucket)));
  co_return Result<void>();
}

task<Result<void>> apply_remote_settings(RemoteCall& call, remotes::Remote& remote) {
  s3client::Settings& settings = remote.settings;
  if (call.body.contains("accessKey")) settings.secret_key = settings.session_token = "";
  const std::array<std::pair<std::string_view, std::string*>, 7> members{{{"url", &settings.url},
                                                                          {"region", &settings.region},
                                                                          {"tenant", &remote.tenant},
                                                                          {"caText", &settings.ca_text},
                                                                          {"accessKey", &settings.access_key},
                                                                          {"secretKey", &settings.secret_key},
                                                                          {"sessionToken", &settings.session_token}}};
  for (const auto& [name, into] : members) {
    if (!call.body.contains(name)) continue;
    CO_TRY(*into, text_in(call.body, name));
  }
  if (call.body.contains("tenant") && !remote.tenant.empty()) {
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
  CO_TRY(const bool unchecked, flag_in(call.body, "noCheck"));
  if (unchecked) co_return Result<void>();
  co_return co_await try_remote(call, remote);
}

task<Result<boost::json::object>> list_remotes(RemoteCall& call) {
  CO_TRY(const auto all, co_await call.remotes.list(call.ctx));
  doc::RemoteList out;
  std::ranges::transform(all, std::back_inserter(out.items), remote_document);
  co_return doc::write(out);
}

task<Result<boost::json::object>> show_remote(RemoteCall& call) {
  CO_TRY(const remotes::Remote remote, co_await call.remotes.find(call.ctx, call.name));
  doc::Remote out = remote_document(remote);
  if (!call.notes.empty()) out.notes = call.notes;
  co_return doc::write(out);
}

task<Result<boost::json::object>> add_remote(RemoteCall& call) {
  CO_TRY(call.name, text_in(call.body, "name"));
  remotes::Remote remote;
  remote.name = call.name;
  CO_CHECK(co_await apply_remote_settings(call, remote));
  CO_CHECK(co_await call.remotes.add(call.ctx, std::move(remote)));
  co_return co_await show_remote(call);
}

task<Result<boost::json::object>> change_remote(RemoteCall& call) {
  CO_TRY(remotes::Remote remote, co_await call.remotes.find(call.ctx, call.name));
  CO_CHECK(co_await apply_remote_settings(call, remote));
  CO_CHECK(co_await call.remotes.update(call.ctx, std::move(remote)));
  co_return co_await show_remote(call);
}

task<Result<boost::json::object>> check_remote(RemoteCall& call) {
  CO_TRY(const remotes::Remote remote, co_await call.remotes.find(call.ctx, call.name));
  CO_CHECK(co_await try_remote(call, remote));
  co_return co_await show_remote(call);
}

task<Result<boost::json::object>> remove_remote(RemoteCall& call) {
  CO_CHECK(co_await call.remotes.remove(call.ctx, call.name));
  co_return doc::write(doc::RemoteRemoved{call.name});
}

using RemoteRoute = RouteTo<RemoteCall>;

constexpr std::array kRemoteRoutes = {
    RemoteRoute{http_get<doc::RemoteList>("remotes", "ListRemotes", "The S3 servers for backup, replication and import."),
                list_remotes},
    RemoteRoute{http_post<doc::Remote, doc::NewRemote>("remotes", "AddRemote", "Name an S3 server, after connecting to it."),
                add_remote},
    RemoteRoute{http_get<doc::Remote>("remotes/{name}", "GetRemote", "One remote."), show_remote},
    RemoteRoute{http_post<doc::Remote, doc::RemoteSettings>("remotes/{name}", "ChangeRemote",
                                                            "Change a remote's credentials or other settings."),
                change_remote},
    RemoteRoute{http_post<doc::Remote, doc::RemoteCheck>("remotes/{name}/check", "CheckRemote",
                                                         "Connect to a remote with its credentials."),
                check_remote},
    RemoteRoute{http_post<doc::RemoteRemoved>("remotes/{name}/remove", "RemoveRemote", "Forget a remote that nothing uses."),
                remove_remote},
};

}  // namespace

AdminRoutes RemotesApi::routes() { return routes_with(kRemoteRoutes, {}, remotes_, tenants_); }

task<Result<void>> RemotesApi::reseal(Context ctx) { return remotes_.reseal(ctx); }

}  // namespace gabion::serve
