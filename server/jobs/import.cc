#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <utility>
#include <vector>

#include "common/text.h"
#include "maintenance/import/imports.h"
#include "maintenance/import/local_s3.h"
#include "maintenance/remotes/places.h"
#include "server/admin/backup/imports_api.h"
#include "server/admin/json_texts.h"
#include "server/jobs/jobs.h"
#include "server/minio/envelope.h"

namespace gabion::serve {
namespace {

task<Result<std::vector<remotes::Place>>> import_places(importer::Imports& imports, Context ctx) {
  CO_TRY(const auto all, co_await imports.list(ctx));
  std::vector<remotes::Place> out;
  for (const importer::Import& each : all) {
    if (!each.is_finished() || each.is_busy()) std::ranges::move(importer::places_of(each.order), std::back_inserter(out));
  }
  co_return out;
}

task<Result<WallMicros>> ask_key_expiry(remotes::Remotes& remotes, gateway::iam::Passwords& passwords, Context ctx,
                                        std::string name, std::string key) {
  CO_TRY(const remotes::Remote remote, co_await remotes.find(ctx, name));
  CO_TRY(const auto client, co_await remotes.client(ctx, name));
  s3client::Request request("GET", s3client::ObjectName("minio", "admin/v3/info-service-account"));
  request.query["accessKey"] = std::move(key);
  request.signs_empty_body = true;
  const auto told = co_await client->call(std::move(request));
  if (!told && told.error().code == Errc::not_found) {
    CO_TRY(const s3client::Answer any, co_await client->call(s3client::Request("GET", {})));
    if (any.header("server").starts_with("MinIO")) co_return WallMicros{1'000'000};  // it has expired, or was revoked
  }
  CO_TRY(const s3client::Answer answer, told);
  mc::EnvelopeKey sealed_with;
  CO_TRY(sealed_with.salt, mc::salt_of(answer.body));
  const auto derive = [&] { return mc::derive_key(remote.settings.secret_key, sealed_with.salt); };
  CO_TRY(sealed_with.key, co_await passwords.run(std::string(gateway::iam::kDefaultTenant), derive));
  if (sealed_with.key.empty()) co_return Error(Errc::exhausted, "there is not enough memory to decrypt the answer");
  CO_TRY(const std::string text, mc::open_envelope(sealed_with, answer.body));
  boost::system::error_code failed;
  const boost::json::value info = boost::json::parse(text, failed);
  if (!info.is_object()) co_return Error(Errc::invalid, "its answer is not a JSON object");
  co_return parse_iso_date(text_or_none(info.get_object(), "expiration")).value_or(0);
}

}  // namespace

void add_import(Storage& storage, Services& services, remotes::Remotes& remotes, const gateway::objects::Layer& layer,
                const gateway::s3::Options& options) {
  Tenancy& tenancy = storage.tenancy();
  const importer::Services needs{
      storage.metadata(),
      storage.data(),
      tenancy.directory(),
      services.make<importer::LocalS3>(options, layer),
      services.make<loader::Loader>(storage.metadata(), storage.data(), tenancy.directory(), storage.clock(), storage.rng()),
      storage.clock(),
      [&storage](std::uint64_t bytes) { return storage.blocks().core().pace.take(bytes); }};
  auto& imports = services.make<importer::Imports>(needs, remotes, static_cast<std::uint32_t>(storage.self()));
  const auto key_expiry = std::bind_front(ask_key_expiry, std::ref(remotes), std::ref(tenancy.passwords()));
  storage.add_admin_part(services.make<ImportsApi>(imports, tenancy.accounts(), key_expiry));
  remotes.places().add_source(remotes::Purpose::import, [&imports](Context ctx) { return import_places(imports, ctx); });
  services.add(Phase::front, services.make<IoThread>("import", kMovingNiceness).executor(), imports.runner());
}

}  // namespace gabion::serve
