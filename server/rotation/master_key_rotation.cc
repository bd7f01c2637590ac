#include "server/rotation/master_key_rotation.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/log.h"
#include "metadata/record_follower.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/json_texts.h"
#include "server/admin/keys/key_documents.h"
#include "server/keys/master_key.h"
#include "server/keys/vault.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kRecord = "cluster/master-key";
constexpr Duration kRotationInterval = std::chrono::milliseconds(500);
constexpr Duration kRotationStepTime = std::chrono::seconds(30);  // what it does not suffice for goes on with the next try
constexpr Duration kCustodyTime = std::chrono::seconds(3);  // short, as stop() waits for it too
// What a node has wrapped just before it took the step may still be on its way to be committed.
constexpr Duration kOnTheWay = std::chrono::seconds(10);

bool has_taken(const MasterKeyChange& change, std::uint32_t node) {
  return std::find(change.nodes().begin(), change.nodes().end(), node) != change.nodes().end();
}

MasterKeyChange next_step(MasterKeyChange change) {
  const auto next = change.step() == MasterKeyChange::FORGET ? MasterKeyChange::DONE : MasterKeyChange::Step(change.step() + 1);
  change.set_step(next);
  change.clear_nodes();
  return change;
}

std::string_view name_of(MasterKeyChange::Step step) {
  constexpr std::string_view kNames[] = {"done", "learn", "wrap", "rewrap", "forget"};
  return kNames[std::min<std::size_t>(static_cast<std::size_t>(step), std::size(kNames) - 1)];
}

Result<VaultTransit*> vault_of(const MasterKeyPlace& place) {
  if (place.vault() == nullptr) return Error(Errc::invalid, "this node does not get its master key from Vault");
  return place.vault();
}

}  // namespace

MasterKeyRotation::MasterKeyRotation(Options options)
    : Periodic(*options.clock, {"master-key", "master key rotation is waiting", kRotationInterval}),
      options_(std::move(options)) {}

void MasterKeyRotation::hear(const metadata::Record& record) {
  if (record.key() != kRecord) return;
  Heard heard;
  heard.revision = record.revision();
  if (!heard.change.ParseFromString(record.value())) {
    LOG(error, "serve", "the master key record is corrupt");
    return;
  }
  const std::lock_guard lock(mutex_);
  if (heard.revision > heard_.revision) heard_ = std::move(heard);
}

MasterKeyRotation::Heard MasterKeyRotation::heard() const {
  const std::lock_guard lock(mutex_);
  return heard_;
}

task<Result<void>> MasterKeyRotation::go_on(Context ctx) {
  if (heard().revision == 0) CO_CHECK(co_await options_.catch_up(ctx));
  const Heard now = heard();
  MasterKeyChange change = with_custody(now.change);
  if (change.SerializeAsString() != now.change.SerializeAsString()) {
    ctx.deadline = options_.clock->now() + kCustodyTime;
    CO_CHECK(co_await commit(ctx, std::move(change), now.revision));
    co_return Result<void>();
  }
  if (change.step() == MasterKeyChange::DONE) co_return Result<void>();
  if (change.step() == MasterKeyChange::REWRAP) {
    if (options_.leader() != options_.self()) co_return Result<void>();
    CO_CHECK(co_await wrap_everything_anew());
    CO_CHECK(co_await commit(soon(), next_step(std::move(change)), now.revision));
    co_return Result<void>();
  }
  const auto self = static_cast<std::uint32_t>(options_.self());
  const bool known = has_taken(change, self);
  if (!known) {
    CO_CHECK(co_await take_keys(ctx, change));
    change.add_nodes(self);
    change = with_custody(std::move(change));
  }
  CO_TRY(const auto all, co_await nodes(ctx));
  const bool over = std::all_of(all.begin(), all.end(), [&](std::uint32_t node) { return has_taken(change, node); });
  if (known && !over) co_return Result<void>();
  LOG(info, "serve", "master key rotation advanced", field("step", name_of(change.step())), field("over", over));
  if (over && change.step() == MasterKeyChange::FORGET) note_end(change, options_.clock->wall());
  CO_CHECK(co_await commit(ctx, over ? next_step(std::move(change)) : std::move(change), now.revision));
  co_return Result<void>();
}

MasterKeyChange MasterKeyRotation::with_custody(MasterKeyChange change) const {
  note_custody(change, fingerprint(options_.keys.current()), static_cast<std::uint32_t>(options_.self()), *options_.place);
  return change;
}

Context MasterKeyRotation::soon() const {
  Context ctx;
  ctx.deadline = options_.clock->now() + kRotationStepTime;
  return ctx;
}

task<Result<void>> MasterKeyRotation::wrap_everything_anew() {
  for (const auto& wrap_anew : options_.wrap_anew) CO_CHECK(co_await wrap_anew(soon()));
  co_await sleep_unless_stopped(kOnTheWay);
  if (stopping()) co_return Error(Errc::cancelled, "the node is stopping");
  for (const auto& wrap_anew : options_.wrap_anew) CO_CHECK(co_await wrap_anew(soon()));
  co_return Result<void>();
}

task<Result<void>> MasterKeyRotation::take_keys(Context ctx, MasterKeyChange change) {
  std::vector<SecretKey> keys = options_.keys.all();
  const auto is_next = [&](const SecretKey& key) { return fingerprint(key) == change.next(); };
  auto next = std::find_if(keys.begin(), keys.end(), is_next);
  if (next == keys.end()) {
    CO_TRY(SecretKey fetched, co_await fetch(ctx, change.next()));
    next = keys.insert(keys.end(), std::move(fetched));
  }
  if (change.step() != MasterKeyChange::LEARN) std::rotate(keys.begin(), next, next + 1);
  if (change.step() == MasterKeyChange::FORGET) keys.resize(1);
  co_return co_await take(std::move(keys), change.given());
}

task<Result<void>> MasterKeyRotation::take(std::vector<SecretKey> keys, bool given) {
  if (const Custody custody = options_.place->custody(fingerprint(keys.front())); custody.in_file && custody.by_hand && !given) {
    co_return Error(Errc::denied,
                    "GABION_MASTER_KEY_FILE names a temporary or read-only file, so a generated key would be lost. Supply the "
                    "new key with --key-file, or move the file to a permanent, writable folder (systemd: ReadWritePaths=)");
  }
  const auto kept = co_await options_.keep(keys);
  // Where operators give a node its key, they have to have this one.
  if (!kept && !(given && kept.error().code == Errc::denied)) co_return kept.error();
  options_.keys.replace(std::move(keys));
  co_return Result<void>();
}

task<Result<std::vector<std::uint32_t>>> MasterKeyRotation::nodes(Context ctx) {
  CO_TRY(const auto current, co_await options_.metadata->cluster_state(ctx));
  std::vector<std::uint32_t> numbers;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (!node.out()) numbers.push_back(node.id());
  }
  co_return numbers;
}

task<Result<SecretKey>> MasterKeyRotation::fetch(Context ctx, std::string name) {
  CO_TRY(const auto all, co_await nodes(ctx));
  AdminRequest request;
  request.method = "POST";
  request.path = "/admin/v1/self/master-key";
  boost::json::object question;
  question["name"] = name;
  request.body = boost::json::serialize(question);
  for (const std::uint32_t node : all) {
    if (NodeId{node} == options_.self()) continue;
    const auto answer = co_await options_.ask(ctx, NodeId{node}, request);
    if (!answer || answer->status != 200) continue;
    boost::system::error_code code;
    const auto told = boost::json::parse(answer->body, code);
    if (code || !told.is_object()) continue;
    const auto keys = parse_master_keys(text_or_none(told.get_object(), "masterKey"));
    if (keys && fingerprint(keys->front()) == name) co_return keys->front();
  }
  co_return Error(Errc::unavailable, "no running node has the next master key");
}

task<Result<bool>> MasterKeyRotation::commit(Context ctx, MasterKeyChange change, std::uint64_t revision) {
  metadata::Record record;
  record.set_key(std::string(kRecord));
  record.set_value(change.SerializeAsString());
  const auto written = co_await options_.metadata->follower().change(ctx, record, revision);
  if (!written && written.error().code != Errc::conflict) co_return written.error();
  if (!written) co_return false;
  record.set_revision(*written);
  hear(record);
  co_return true;
}

// --- What operators and other nodes ask ---

task<Result<boost::json::object>> MasterKeyRotation::answer(Context ctx, boost::json::object question) {
  const std::string what = text_or_none(question, "do");
  if (what == "tell") co_return tell(question);
  CO_CHECK(co_await options_.catch_up(ctx));
  if (what == "rotateVault") CO_CHECK(co_await rotate_vault());
  if (what == "trimVault") CO_CHECK(co_await trim_vault());
  if (what != "begin") co_return co_await status(ctx);
  if (beginning_.exchange(true)) co_return Error(Errc::conflict, "the master key is already being rotated");
  auto begun = co_await begin(ctx, std::move(question));
  beginning_ = false;
  co_return begun;
}

task<Result<boost::json::object>> MasterKeyRotation::backups(Context ctx, gateway::data::Destruction what) {
  CO_CHECK(co_await options_.catch_up(ctx));
  VaultTransit* const vault = options_.place->vault();
  if (vault != nullptr && backups_json(heard().change, what).contains("vaultVersionsUpTo")) {
    const auto seen = co_await look_at_vault(ctx, *vault);
    if (!seen) LOG(warn, "serve", "the versions of the Vault key are unknown", field("error", seen.error().message));
  }
  co_return backups_json(heard().change, what);
}

task<Result<void>> MasterKeyRotation::look_at_vault(Context ctx, VaultTransit& vault) {
  CO_TRY(const std::uint32_t oldest, co_await vault.oldest_version());
  const Heard now = heard();
  MasterKeyChange change = now.change;
  note_trimmed(change, vault.key_url(), oldest, options_.clock->wall());
  if (change.SerializeAsString() == now.change.SerializeAsString()) co_return Result<void>();
  CO_CHECK(co_await commit(ctx, std::move(change), now.revision));
  co_return Result<void>();
}

task<Result<void>> MasterKeyRotation::rotate_vault() {
  CO_TRY(VaultTransit* const vault, vault_of(*options_.place));
  co_return co_await vault->rotate();
}

// A change that begins meanwhile does no harm: what is wrapped later is wrapped by no older version.
task<Result<void>> MasterKeyRotation::trim_vault() {
  CO_TRY(VaultTransit* const vault, vault_of(*options_.place));
  CO_TRY(const std::uint32_t oldest, oldest_needed(heard().change));
  CO_CHECK(co_await vault->trim(oldest));
  LOG(info, "serve", "Vault's key was trimmed", field("oldest", oldest));
  co_return Result<void>();
}

task<Result<boost::json::object>> MasterKeyRotation::begin(Context ctx, boost::json::object question) {
  const Heard now = heard();
  if (now.change.step() != MasterKeyChange::DONE) co_return Error(Errc::conflict, "the master key is already being rotated");
  MasterKeyChange change = with_custody(now.change);
  change.set_given(question.contains("masterKey"));
  SecretKey next = SecretKey::random(*options_.rng);
  if (change.given()) {
    CO_TRY(const auto given, parse_master_keys(text_or_none(question, "masterKey")));
    next = given.front();
  }
  const SecretKey current = options_.keys.current();
  if (fingerprint(next) == fingerprint(current)) co_return Error(Errc::invalid, "this is already the cluster's master key");
  for (const MasterKeyLife& life : change.lives()) {
    if (life.name() == fingerprint(next)) co_return Error(Errc::invalid, "the cluster has used this master key before");
  }
  change.set_step(MasterKeyChange::LEARN);
  change.set_next(fingerprint(next));
  // An earlier beginning whose outcome is not known must not land once its key is dropped here.
  const Error changed(Errc::conflict, "the master key record changed concurrently; try again");
  CO_TRY(const bool fenced, co_await commit(ctx, with_custody(now.change), now.revision));
  const Heard fence = heard();
  if (!fenced || fence.change.SerializeAsString() != with_custody(now.change).SerializeAsString()) co_return changed;
  // Before anybody hears of it: it must not be lost with this process.
  std::vector<SecretKey> both{current, next};
  CO_CHECK(co_await take(std::move(both), change.given()));
  CO_TRY(const bool begun, co_await commit(ctx, with_custody(change), fence.revision));
  if (!begun) {
    std::vector<SecretKey> one{current};
    CO_CHECK(co_await take(std::move(one), change.given()));
    co_return changed;
  }
  LOG(info, "serve", "the master key is being rotated", field("next", change.next()));
  co_return co_await status(ctx);
}

task<Result<boost::json::object>> MasterKeyRotation::status(Context ctx) {
  const MasterKeyChange change = with_custody(heard().change);
  doc::MasterKey out;
  out.name = fingerprint(options_.keys.current());
  out.step = name_of(change.step());
  out.changing = change.step() != MasterKeyChange::DONE;
  out.on_drives = std::any_of(change.lives().begin(), change.lives().end(),
                              [](const MasterKeyLife& life) { return life.on_drives() && life.ended_us() == 0; });
  out.by_hand = change.lives().rbegin()->by_hand();
  if (change.step() == MasterKeyChange::DONE || change.step() == MasterKeyChange::REWRAP) co_return doc::write(out);
  CO_TRY(const auto all, co_await nodes(ctx));
  for (const std::uint32_t node : all) {
    if (!has_taken(change, node)) out.waits_for.push_back(to_string(NodeId{node}));
  }
  co_return doc::write(out);
}

std::string MasterKeyRotation::step_under_way() {
  const auto step = heard().change.step();
  return step == MasterKeyChange::DONE ? std::string() : std::string(name_of(step));
}

Result<boost::json::object> MasterKeyRotation::tell(const boost::json::object& question) const {
  const std::string name = text_or_none(question, "name");
  for (const SecretKey& key : options_.keys.all()) {
    if (fingerprint(key) != name) continue;
    boost::json::object out = document("MasterKey");
    out["masterKey"] = text_of(std::vector{key});
    return out;
  }
  return Error(Errc::not_found, "this node does not have that master key");
}

}  // namespace gabion::serve
