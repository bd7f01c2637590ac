#include "tests/sim/cluster/cluster_clients.h"

#include "tests/support/sim/data_tasks.h"

namespace gabion::test {

using namespace gateway::data;  // NOLINT: the subject of every line here
using metadata::Command;
using metadata::Metadata;
using std::chrono::milliseconds;
using std::chrono::seconds;

task<void> ClusterClients::pause(Duration most) {
  return world_.clock().sleep(Duration(rng().below(static_cast<std::uint64_t>(most.count()) + 1)));
}

std::size_t ClusterClients::random_size() {
  switch (rng().below(8)) {
    case 0: return rng().below(kInlineMax + 2);
    case 1:
    case 2: return kInlineMax + rng().below(kUndeduplicatedMax);
    case 3: return kUndeduplicatedMax + rng().below(2'000'000);
    default: return kUndeduplicatedMax + rng().below(400'000);
  }
}

// Every third write is deduplicated, of contents that many others have: their blocks come and go with what refers to them.
task<Result<std::unique_ptr<Writer>>> ClusterClients::open_writer(ClusterNode& at, std::string key, std::string& content) {
  if (rng().below(3) != 0) {
    content = random_text(rng(), random_size());
    return at.store().write(Context(), "default", content.size());
  }
  SeededRng common(rng().below(5));
  content = random_text(common, 2 * kUndeduplicatedMax + common.below(3 * kUndeduplicatedMax));
  DeduplicationScope scope;
  scope.domain = "default";
  scope.bucket = bucket_;
  scope.key = std::move(key);
  return at.store().write_deduplicated(Context(), "default", content.size(), {}, std::move(scope));
}

task<void> ClusterClients::put_once(ClusterNode& at, std::string key) {
  std::string content;
  auto writer = co_await open_writer(at, key, content);
  if (!writer) co_return;
  for (std::size_t from = 0; from < content.size();) {
    const std::size_t n = 1 + rng().below(200'000);
    if (!co_await (*writer)->append(as_bytes(std::string_view(content).substr(from, n)))) co_return;
    from += n;
    if (rng().below(30) == 0) co_return;  // the client went away
    if (rng().below(30) == 0) co_return (*writer)->release();  // the gateway died
    co_await pause(rng().below(6) == 0 ? seconds(5) : milliseconds(200));
  }
  auto written = co_await (*writer)->finish();
  if (!written) co_return;
  if (rng().below(6) == 0) co_await pause(seconds(30));
  const std::string etag = random_text(rng(), 16);
  Command command;
  auto& put = *command.mutable_put_object();
  put.set_bucket(bucket_);
  put.set_key(key);
  put.mutable_version()->set_size(content.size());
  put.mutable_version()->set_etag(etag);
  if (!content.empty()) *put.mutable_manifest() = written->manifest;
  for (const auto& intent : written->intents) *put.add_intents() = intent;
  ledger_.remember(etag, content);
  ledger_.attempt(key, etag);
  const auto result = co_await at.metadata().commit(Context(), std::move(command));
  if (!result && result.error().code != Errc::unknown_outcome) {
    ledger_.refused(key, etag);
    co_return;
  }
  (*writer)->release();  // also where it was refused: as if the gateway had died before it could clean up
  if (!result) co_return;
  if (result->outcome() == metadata::APPLIED) ledger_.acknowledged(key, etag);
  else ledger_.refused(key, etag);
}

task<void> ClusterClients::delete_once(ClusterNode& at, std::string key) {
  Command command;
  command.mutable_delete_object()->set_bucket(bucket_);
  command.mutable_delete_object()->set_key(key);
  ledger_.attempt(key, ClusterLedger::kAbsent);
  if (co_await at.metadata().commit(Context(), std::move(command))) ledger_.acknowledged(key, ClusterLedger::kAbsent);
}

task<std::optional<std::string>> ClusterClients::get_once(ClusterNode& at, std::string key, Duration slowness,
                                                          bool must_succeed) {
  const auto object = co_await at.metadata().object(Context(), bucket_, key, Metadata::With::manifest);
  if (!object) {
    if (object.error().code == Errc::not_found) co_return ClusterLedger::kAbsent;
    if (must_succeed) violate("metadata could not be read without a fault: {}", object.error().message);
    co_return std::nullopt;
  }
  const std::string etag = object->version.etag();
  const std::string* const content = ledger_.content(etag);
  if (content == nullptr) violate("an object has contents that nobody wrote");
  if (content == nullptr || content->empty()) co_return etag;
  auto reader = co_await at.store().read(Context(), object->group, object->version.manifest(), object->manifest, 0,
                                         content->size());
  if (!reader && reader.error().code == Errc::not_found) {
    // Its pieces may be gone if it is: then a gateway begins anew, too.
    const auto now = co_await at.metadata().object(Context(), bucket_, key, Metadata::With::version);
    const bool replaced = now ? now->version.sequence() != object->version.sequence() : now.error().code == Errc::not_found;
    if (replaced) co_return co_await get_once(at, std::move(key), slowness, must_succeed);
  }
  if (!reader) {
    if (must_succeed) violate("a read was refused without a fault: {}", reader.error().message);
    co_return std::nullopt;
  }
  std::string got;
  for (;;) {
    auto piece = co_await (*reader)->next();
    if (!piece) {
      if (must_succeed) violate("a read at {} failed without a fault: {}", to_string(at.self()), piece.error().message);
      co_return std::nullopt;
    }
    if (piece->empty()) break;
    got += piece->text();
    if (slowness.count() > 0) co_await pause(slowness);
  }
  if (got != *content) violate("a read gave wrong bytes");
  co_return etag;
}

}  // namespace gabion::test
