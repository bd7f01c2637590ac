#include "server/admin/keys/keys_api.h"

#include <fmt/format.h>

#include <array>
#include <map>

#include "common/text.h"
#include "common/time_judge.h"
#include "gateway/data/keys/key_edits.h"
#include "gateway/objects/names.h"
#include "gateway/usage/stock.h"
#include "server/admin/admin_api.h"
#include "server/admin/json_texts.h"
#include "server/admin/keys/key_documents.h"
#include "server/admin/paths.h"
#include "server/admin/accounts/receipts.h"

namespace gabion::serve {
namespace {

namespace data = gateway::data;
using boost::json::object;


struct KeysCall : AdminCall {
  const KeysApiOptions& options;

  std::string caller() const {
    return sent.admin_key ? sent.admin_key->arn : gateway::iam::root_arn(gateway::iam::kDefaultTenant);
  }

  // By its id, or as "acme" or "acme/payroll".
  task<Result<data::KnownKeyPtr>> key() const {
    CO_CHECK(co_await options.keys->catch_up(ctx));
    const auto known = options.keys->known();
    const auto id = data::KeyId::from_hex(names[0]);
    if (auto found = id ? known->find(*id) : known->named(names[0])) co_return found;
    co_return Error(Errc::not_found, fmt::format("there is no key '{}'", names[0]));
  }
};

// --- What is shown ---

std::string_view state_text(data::KeyState state) {
  switch (state) {
    case data::KEY_ENABLED: return "enabled";
    case data::KEY_DISABLED: return "disabled";
    case data::KEY_PENDING_DELETION: return "pending deletion";
    default: return "destroyed";
  }
}

doc::EncryptionKey key_json(const data::KnownKey& key) {
  doc::EncryptionKey out;
  out.id = key.id.to_hex();
  out.name = name_of(key.record);
  out.tenant = key.record.tenant();
  out.state = state_text(key.record.state());
  out.created = doc::Time{key.record.created_us()};
  if (key.record.delete_at_us() != 0) out.deletion = doc::Time{key.record.delete_at_us()};
  out.version = key.newest();
  if (key.record.bucket() != 0) out.bucket_number = key.record.bucket();
  for (const auto& version : key.record.versions()) {
    if (!version.material().empty() && version.number() != key.newest()) out.older_versions.push_back(version.number());
  }
  return out;
}

doc::Destruction destruction_json(const data::Destruction& what) {
  doc::Destruction out;
  out.id = data::KeyId::from_raw(what.id())->to_hex();
  out.objects = what.objects();
  out.bytes = what.bytes();
  out.done = what.removed_us() != 0;
  if (!what.problem().empty()) out.problem = what.problem();
  return out;
}

// --- Keys ---

task<Result<doc::EncryptionKeyList>> list_keys(KeysCall& call) {
  CO_CHECK(co_await call.options.keys->catch_up(call.ctx));
  const auto known = call.options.keys->known();
  doc::EncryptionKeyList out;
  std::map<std::string, std::uint64_t> buckets;  // that have a key of their own, by the one above it
  for (const auto& [id, key] : known->keys) {
    if (key->record.bucket() != 0 && key->record.state() != data::KEY_DESTROYED) ++buckets[key->record.above()];
  }
  for (const auto& [id, key] : known->keys) {
    if (key->record.bucket() != 0) continue;
    out.items.push_back(key_json(*key));
    out.items.back().buckets = buckets[key->record.id()];
  }
  const data::Rewrapping& rewrapping = known->rewrapping;
  if (rewrapping.begun_us() == 0) co_return out;
  doc::Rewrapping& progress = out.rewrapping.emplace();
  progress.begun = doc::Time{rewrapping.begun_us()};
  progress.seen = rewrapping.seen();
  progress.rewrapped = rewrapping.rewrapped();
  progress.ended = rewrapping.ended();
  co_return out;
}

task<Result<doc::EncryptionKey>> show_key(KeysCall& call) {
  CO_TRY(const auto key, co_await call.key());
  co_return key_json(*key);
}

task<Result<doc::EncryptionKey>> create_key(KeysCall& call, doc::EncryptionKeyRequest given) {
  CO_CHECK(co_await call.options.accounts->tenant(call.ctx, given.tenant));
  CO_TRY(const auto key, co_await call.options.keys->create(call.ctx, given.tenant, given.name));
  co_return key_json(*key);
}

task<Result<doc::EncryptionKey>> rotate_key(KeysCall& call) {
  CO_TRY(const auto key, co_await call.key());
  CO_TRY(const auto rotated, co_await call.options.keys->rotate(call.ctx, key->id));
  co_return key_json(*rotated);
}

task<Result<doc::EncryptionKey>> change_key(KeysCall& call, data::KeyStore::Edit edit) {
  CO_TRY(const auto key, co_await call.key());
  CO_TRY(const auto changed, co_await call.options.keys->change(call.ctx, key->id, std::move(edit)));
  co_return key_json(*changed);
}
task<Result<doc::EncryptionKey>> enable_key(KeysCall& call) { return change_key(call, data::enable); }
task<Result<doc::EncryptionKey>> disable_key(KeysCall& call) { return change_key(call, data::disable); }
task<Result<doc::EncryptionKey>> cancel_deletion(KeysCall& call) { return change_key(call, data::cancel_deletion); }

task<Result<doc::EncryptionKey>> schedule_deletion(KeysCall& call, doc::KeyDeletion given) {
  const auto wanted = static_cast<std::uint32_t>(std::min<std::uint64_t>(given.days, 1000));
  CO_TRY(const auto key, co_await call.key());
  CO_CHECK(co_await data::check_locks(call.ctx, *call.options.metadata, key->record.tenant()));
  CO_TRY(const WallMicros now, start_of_retention(*call.options.clock));
  co_return co_await change_key(call, [now, wanted](data::KeyRecord& record) {
    return data::schedule_deletion(record, now, wanted);
  });
}

// --- Destruction ---

Result<data::Destruction> order_in(const gateway::iam::CredentialSource& tenants, const doc::DestructionRequest& given) {
  data::Destruction what;
  const std::string bucket = given.bucket.value_or(""), name = given.object.value_or("");
  if (given.tenant.empty() || (bucket.empty() && !name.empty())) {
    return Error(Errc::invalid, "specify \"tenant\", \"tenant\" and \"bucket\", or \"tenant\", \"bucket\" and \"object\"");
  }
  // An unset variable in a script must not widen the order.
  if (given.bucket == "" || given.object == "") {
    return Error(Errc::invalid, "\"bucket\" and \"object\" must not be empty; leave one out to destroy everything above it");
  }
  what.set_tenant(given.tenant);
  if (!bucket.empty()) what.set_bucket(gateway::objects::bucket_record(tenants, bucket, given.tenant));
  what.set_object(name);
  what.set_by(gateway::iam::root_of(std::string(gateway::iam::kDefaultTenant))->arn);
  return what;
}

task<Result<doc::DestructionPlan>> plan_for_tenant(KeysCall& call, std::string tenant) {
  doc::DestructionPlan out;
  std::vector<std::string>& keys = out.keys.emplace();
  const auto known = call.options.keys->known();
  for (const auto& [id, key] : known->keys) {
    const bool its_own =
        key->record.tenant() == tenant && key->record.bucket() == 0 && key->record.state() != data::KEY_DESTROYED;
    if (its_own) keys.push_back(name_of(key->record));
  }
  CO_TRY(const auto all, co_await call.options.metadata->buckets(call.ctx));
  for (const metadata::Bucket& bucket : all) {
    if (bucket.owner() == tenant) out.buckets.push_back(bucket.name());
  }
  co_return out;
}

// What an order would destroy, or why it would be refused.
task<Result<doc::DestructionPlan>> rehearse(KeysCall& call, data::Destruction what) {
  CO_CHECK(co_await call.options.destroyer->check(call.ctx, what));
  if (what.bucket().empty()) co_return co_await plan_for_tenant(call, what.tenant());
  doc::DestructionPlan out;
  out.buckets.push_back(what.bucket());
  co_return out;
}

task<Result<object>> destroy(KeysCall& call, doc::DestructionRequest given) {
  CO_CHECK(check_member_names(call.body, doc::member_names<doc::DestructionRequest>()));
  CO_TRY(data::Destruction what, order_in(*call.options.tenants, given));
  CO_CHECK(co_await call.options.accounts->tenant(call.ctx, what.tenant()));
  if (given.dry_run.value_or(false)) {
    CO_TRY(const doc::DestructionPlan plan, co_await rehearse(call, std::move(what)));
    co_return doc::write(plan);
  }
  CO_TRY(const data::KeyId id, co_await call.options.destroyer->order(call.ctx, std::move(what)));
  co_return doc::write(destruction_json(*call.options.keys->known()->destructions.at(id)));
}

task<Result<doc::Destruction>> destroy_key(KeysCall& call) {
  CO_TRY(const auto key, co_await call.key());
  data::Destruction what;
  what.set_by(gateway::iam::root_of(std::string(gateway::iam::kDefaultTenant))->arn);
  data::KeyUpTo& up_to = *what.add_keys();
  up_to.set_id(std::string(key->id.raw()));
  up_to.set_version(key->newest());
  CO_TRY(const data::KeyId id, co_await call.options.destroyer->order(call.ctx, std::move(what)));
  co_return destruction_json(*call.options.keys->known()->destructions.at(id));
}

task<Result<std::shared_ptr<const data::Destruction>>> find_destruction(KeysCall& call) {
  CO_CHECK(co_await call.options.keys->catch_up(call.ctx));
  const auto known = call.options.keys->known();
  const auto id = data::KeyId::from_hex(call.names[0]);
  const auto found = id ? known->destructions.find(*id) : known->destructions.end();
  if (found != known->destructions.end()) co_return found->second;
  co_return Error(Errc::not_found, fmt::format("there is no destruction order '{}'", call.names[0]));
}

// The deletion of a tenant begins before its destruction is recorded, and ends with its accounts.
task<Result<doc::Destruction>> show_destruction(KeysCall& call) {
  CO_TRY(const auto tenants, co_await call.options.accounts->tenants(call.ctx));
  const auto id = data::KeyId::from_hex(call.names[0]);
  const bool has_tenant = id && std::ranges::any_of(tenants, [&id](const gateway::iam::TenantPtr& tenant) {
                            return tenant->data().tenant.deletion().id() == id->raw();
                          });
  const auto what = co_await find_destruction(call);
  if (!what && has_tenant && what.error().code == Errc::not_found) {
    co_return doc::Destruction{call.names[0], 0, 0, false, "the job has not begun yet"};
  }
  if (!what) co_return what.error();
  doc::Destruction out = destruction_json(**what);
  out.done = out.done && !has_tenant;
  co_return out;
}

task<Result<doc::TenantDestructionPlan>> plan_deletion(KeysCall& call, const gateway::iam::TenantView& tenant) {
  CO_TRY(const doc::DestructionPlan names, co_await plan_for_tenant(call, tenant.name()));
  doc::TenantDestructionPlan out{tenant.name(), {}, {}, tenant.data().users.size(), {}, {}};
  if (names.keys) out.keys = *names.keys;
  for (const std::string& bucket : names.buckets) out.buckets.emplace_back(gateway::objects::name_in_tenant(bucket));
  const auto stock = co_await gateway::usage::take_stock(*call.options.metadata, call.ctx, call.options.clock->wall());
  if (!stock) co_return out;
  std::uint64_t objects = 0, bytes = 0;
  for (const auto& bucket : stock->buckets()) {
    if (bucket.tenant() != tenant.name()) continue;
    for (const auto& stored : bucket.classes()) {
      objects += stored.objects();
      bytes += stored.bytes();
    }
  }
  out.objects = objects;
  out.bytes = bytes;
  co_return out;
}

// The leader looks for locks once more, and then records the destruction or withdraws the order. Behind a long job, it is later.
task<Result<doc::Destruction>> wait_for_deletion(KeysCall& call, std::string tenant, data::KeyId id) {
  constexpr Duration kPoll = std::chrono::milliseconds(250), kPatience = std::chrono::seconds(10);
  Clock& clock = *call.options.clock;
  call.names[0] = id.to_hex();
  for (const TimePoint end = clock.now() + kPatience;;) {
    auto order = co_await show_destruction(call);
    if (!order && order.error().code == Errc::not_found) {
      CO_CHECK(co_await call.options.destroyer->check_unlocked(call.ctx, tenant));
      co_return Error(Errc::conflict, "a version was locked meanwhile, so nothing was deleted; try again");
    }
    if (!order || call.options.keys->known()->destructions.contains(id) || clock.now() >= end) co_return order;
    co_await clock.sleep(kPoll);
  }
}

// For a repeated request, whose caller still needs the receipt.
AdminResult find_ended_deletion(KeysCall& call, Error otherwise) {
  CO_CHECK(co_await call.options.keys->catch_up(call.ctx));
  const auto known = call.options.keys->known();
  for (const auto& [id, what] : known->destructions) {
    if (what->deletes_tenant() && what->tenant() == call.name) co_return doc::write(destruction_json(*what));
  }
  co_return otherwise;
}

AdminResult destroy_tenant(KeysCall& call, doc::TenantDestructionRequest given) {
  CO_CHECK(check_member_names(call.body, doc::member_names<doc::TenantDestructionRequest>()));
  const auto found = co_await call.options.accounts->tenant(call.ctx, call.name);
  if (!found && found.error().code == Errc::not_found && given.dry_run != true) {
    co_return co_await find_ended_deletion(call, found.error());
  }
  CO_TRY(const auto tenant, found);
  CO_CHECK(gateway::iam::Accounts::check_deletable(tenant->name()));
  if (!tenant->data().tenant.has_deletion()) CO_CHECK(co_await call.options.destroyer->check_unlocked(call.ctx, tenant->name()));
  if (given.dry_run.value_or(false)) {
    CO_TRY(const auto plan, co_await plan_deletion(call, *tenant));
    co_return doc::write(plan);
  }
  CO_TRY(const data::KeyId id, co_await call.options.destroyer->order_deletion(call.ctx, tenant->name(), call.caller()));
  CO_TRY(const auto order, co_await wait_for_deletion(call, tenant->name(), id));
  co_return doc::write(order);
}

task<Result<doc::SignedReceipt>> show_receipt(KeysCall& call) {
  CO_TRY(const auto what, co_await find_destruction(call));
  CO_TRY(const auto current, co_await call.options.metadata->cluster_state(call.ctx));
  CO_TRY(object backups, co_await call.options.backups(call.ctx, *what));
  const auto known = call.options.keys->known();
  ReceiptFacts facts{*known, {}, call.options.grace, call.options.erase_within, call.options.clock->wall(), std::move(backups)};
  for (const metadata::Tier& tier : current.state.tiers()) {
    facts.grace = std::max<Duration>(facts.grace, std::chrono::seconds(tier.keep_deleted_seconds()));
  }
  if (call.options.parts != nullptr) {
    CO_TRY(facts.copies, co_await call.options.parts->receipt_members(call.ctx, *what));
  }
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (node.metadata() && !node.out()) facts.metadata_nodes.push_back(NodeId{node.id()});
  }
  co_return doc::SignedReceipt{make_receipt(*what, facts, *call.options.receipts)};
}

task<Result<doc::ReceiptKey>> show_receipt_key(KeysCall& call) {
  co_return doc::ReceiptKey{std::string(call.options.receipts->public_key())};
}

// --- Which request is which operation ---

constexpr std::array kKeysRoutes = {
    route_to<KeysCall, list_keys>(doc::kListEncryptionKeys),
    route_to<KeysCall, create_key>(doc::kCreateEncryptionKey),
    route_to<KeysCall, show_key>(doc::kGetEncryptionKey),
    route_to<KeysCall, rotate_key>(doc::kRotateEncryptionKey),
    route_to<KeysCall, enable_key>(doc::kEnableEncryptionKey),
    route_to<KeysCall, disable_key>(doc::kDisableEncryptionKey),
    route_to<KeysCall, schedule_deletion>(doc::kScheduleKeyDeletion),
    route_to<KeysCall, cancel_deletion>(doc::kCancelKeyDeletion),
    route_to<KeysCall, destroy_key>(doc::kDestroyEncryptionKey),
    route_to<KeysCall, destroy>(doc::kDestroyData),
    route_to<KeysCall, destroy_tenant>(doc::kDestroyTenant),
    route_to<KeysCall, show_destruction>(doc::kGetDestruction),
    route_to<KeysCall, show_receipt>(doc::kGetReceipt),
    route_to<KeysCall, show_receipt_key>(doc::kGetReceiptKey),
};

}  // namespace

AdminRoutes KeysApi::routes() { return routes_with(kKeysRoutes, {Callers::clients}, options_); }

}  // namespace gabion::serve
