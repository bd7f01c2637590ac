#include "maintenance/remotes/remotes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "client/s3/retry.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remote.pb.h"

namespace gabion::remotes {
namespace {

constexpr std::string_view kRemoteRecords = "remotes/";
constexpr std::size_t kRemoteNameMax = 63;
constexpr std::size_t kRemotesMax = 1000;

using Record = metadata::Stored<StoredRemote>;

std::string record_key(std::string_view name) { return std::string(kRemoteRecords).append(name); }

Result<void> check_name(std::string_view name) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_'; };
  if (!name.empty() && name.size() <= kRemoteNameMax && name[0] != '-' && std::ranges::all_of(name, is_plain)) return {};
  return Error(Errc::invalid, "the name of a remote has 1 to 63 lower-case letters, digits, hyphens and underscores");
}

task<Result<Record>> find_record(metadata::RecordFollower& records, Context ctx, std::string name) {
  const std::string key = record_key(name);
  CO_TRY(auto found, co_await records.read<StoredRemote>(ctx, key));
  if (!found.empty() && found.front().key == key) co_return std::move(found.front());
  co_return Error(Errc::not_found, fmt::format("there is no remote {}; `gabion admin remote add` names one", name));
}

Result<Remote> open_record(const MasterKeys& master, const Record& record) {
  const StoredRemote& stored = record.value;
  const auto opened = unwrap(master, stored.secrets(), record.key);
  Remote out;
  out.name = record.key.substr(kRemoteRecords.size());
  RemoteSecrets secrets;
  if (!opened || !secrets.ParseFromString(*opened)) {
    return Error(Errc::corrupt, fmt::format("the credentials of the remote {} cannot be opened", out.name));
  }
  out.tenant = stored.tenant();
  out.changed = stored.changed_us();
  out.settings.url = stored.url();
  out.settings.region = stored.region();
  out.settings.ca_text = stored.ca_text();
  out.settings.access_key = stored.access_key();
  out.settings.secret_key = secrets.secret_key();
  out.settings.session_token = secrets.session_token();
  return out;
}

}  // namespace

Remotes::Remotes(metadata::Metadata& metadata, MasterKeys master, Clock& clock, Rng& rng, std::uint32_t node, const Home& home)
    : master_(std::move(master)),
      clock_(clock),
      rng_(rng),
      records_(metadata.follower()),
      places_(std::make_unique<Places>(*this, metadata, clock, rng, node, home)) {}

Remotes::~Remotes() = default;

task<Result<std::vector<Remote>>> Remotes::list(Context ctx) {
  CO_TRY(const auto records, co_await records_.read<StoredRemote>(ctx, record_key("")));
  std::vector<Remote> out;
  out.reserve(records.size());
  for (const Record& record : records) {
    CO_TRY(out.emplace_back(), open_record(master_, record));
  }
  co_return out;
}

task<Result<Remote>> Remotes::find(Context ctx, std::string name) {
  CO_TRY(const Record record, co_await find_record(records_, ctx, std::move(name)));
  co_return open_record(master_, record);
}

task<Result<std::shared_ptr<s3client::Client>>> Remotes::client(Context ctx, std::string name) {
  CO_TRY(Remote remote, co_await find(ctx, name));
  const std::lock_guard lock(mutex_);
  Connected& known = connected_[name];
  if (known.client && known.settings == remote.settings) co_return known.client;
  CO_TRY(auto made, s3client::HttpClient::make(clock_, remote.settings));
  known.client = s3client::with_retries(std::move(made), clock_);
  known.settings = std::move(remote.settings);
  co_return known.client;
}

task<Result<std::map<std::string, std::string>>> Remotes::tenants(Context ctx) {
  CO_TRY(const auto records, co_await records_.read<StoredRemote>(ctx, record_key("")));
  std::map<std::string, std::string> out;
  for (const Record& record : records) out[record.key.substr(kRemoteRecords.size())] = record.value.tenant();
  co_return out;
}

task<Result<void>> Remotes::add(Context ctx, Remote remote) {
  CO_CHECK(check_name(remote.name));
  CO_TRY(const std::size_t count, co_await records_.count(ctx, record_key("")));
  if (count >= kRemotesMax) co_return Error(Errc::too_large, "a cluster has at most 1000 remotes");
  CO_TRY(const auto present, co_await tenants(ctx));
  if (!remote.tenant.empty() && !present.contains(remote.name))
    CO_CHECK(co_await places_->ownership().holds().extend_to(ctx, remote.name));
  const auto written = co_await write(ctx, remote, 0);
  if (written || written.error().code != Errc::conflict) co_return written;
  co_return Error(Errc::already_exists, fmt::format("the remote {} already exists", remote.name));
}

task<Result<void>> Remotes::update(Context ctx, Remote remote) {
  CO_TRY(const Record record, co_await find_record(records_, ctx, remote.name));
  if (!remote.tenant.empty() && (record.value.tenant().empty() || record.value.url() != remote.settings.url)) {
    CO_CHECK(co_await places_->ownership().holds().extend_to(ctx, remote.name));
  }
  co_return co_await write(ctx, std::move(remote), record.revision);
}

task<Result<void>> Remotes::write(Context ctx, Remote remote, std::uint64_t revision) {
  const s3client::Settings& settings = remote.settings;
  CO_CHECK(s3client::HttpClient::make(clock_, settings));
  const std::string key = record_key(remote.name);
  RemoteSecrets secrets;
  secrets.set_secret_key(settings.secret_key);
  secrets.set_session_token(settings.session_token);
  StoredRemote stored;
  stored.set_url(settings.url);
  stored.set_region(settings.region);
  stored.set_tenant(remote.tenant);
  stored.set_ca_text(settings.ca_text);
  stored.set_access_key(settings.access_key);
  stored.set_secrets(wrap(master_, as_bytes(secrets.SerializeAsString()), key, rng_));
  stored.set_changed_us(clock_.wall());
  co_return co_await records_.replace(ctx, key, revision, stored.SerializeAsString());
}

task<Result<void>> Remotes::remove(Context ctx, std::string name) {
  CO_TRY(const Record record, co_await find_record(records_, ctx, name));
  CO_TRY(const auto places, co_await places_->list(ctx));
  std::set<std::string> used;
  for (const Place& place : places) {
    if (place.remote == name && !place.use.empty()) used.insert(place.use);
  }
  if (!used.empty()) co_return Error(Errc::conflict, fmt::format("the remote {} is in use: {}", name, fmt::join(used, ", ")));
  CO_CHECK(co_await records_.erase(ctx, record.key, record.revision));
  const auto left = co_await find_record(records_, ctx, name);
  if (left) co_return Error(Errc::conflict, fmt::format("the remote {} was changed meanwhile; try again", name));
  const std::lock_guard lock(mutex_);
  connected_.erase(name);
  co_return Result<void>();
}

task<Result<void>> Remotes::reseal(Context ctx) {
  CO_TRY(auto records, co_await records_.read<StoredRemote>(ctx, record_key("")));
  for (Record& record : records) {
    CO_TRY(const bool changed, wrap_anew(master_, *record.value.mutable_secrets(), record.key, rng_));
    if (changed) CO_CHECK(co_await records_.replace(ctx, record.key, record.revision, record.value.SerializeAsString()));
  }
  co_return Result<void>();
}

}  // namespace gabion::remotes
