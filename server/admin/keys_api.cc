#include "server/admin/keys_api.h"

#include <fmt/format.h>

#include <array>
#include <map>

#include "common/text.h"
#include "gateway/data/keys/key_edits.h"
#include "gateway/objects/names.h"
#include "server/admin/admin_json.h"
#include "server/admin/json_texts.h"
#include "server/admin/paths.h"
#include "server/admin/receipts.h"

namespace gabion::serve {
namespace {

namespace data = gateway::data;
using boost::json::object;

constexpr std::string_view kFolder = "/admin/v1/kms/";

struct KeysCall {
  const KeysApiOptions& options;
  Context ctx;
  std::vector<std::string> names;  // the parts of the path that the route leaves open
  object body;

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

object key_json(const data::KnownKey& key) {
  object out;
  out["id"] = key.id.to_hex();
  out["name"] = name_of(key.record);
  out["tenant"] = key.record.tenant();
  out["state"] = state_text(key.record.state());
  out["created"] = iso_date(key.record.created_us());
  if (key.record.delete_at_us() != 0) out["deletion"] = iso_date(key.record.delete_at_us());
  out["version"] = key.newest();
  if (key.record.bucket() != 0) out["bucketNumber"] = key.record.bucket();
  auto& older = out["olderVersions"].emplace_array();  // under which data may still be
  for (const auto& version : key.record.versions()) {
    if (!version.material().empty() && version.number() != key.newest()) older.push_back(version.number());
  }
  return out;
}

object shown(const data::KnownKey& key) {
  object out = document("EncryptionKey");
  for (auto& member : key_json(key)) out[member.key()] = std::move(member.value());
  return out;
}

object destruction_json(const data::Destruction& what) {
  object out = document("Destruction");
  out["id"] = data::KeyId::from_raw(what.id())->to_hex();
  out["objects"] = what.objects();
  out["bytes"] = what.bytes();
  out["done"] = what.removed_us() != 0;
  if (!what.problem().empty()) out["problem"] = what.problem();
  return out;
}

// --- Keys ---

task<Result<object>> list_keys(KeysCall& call) {
  CO_CHECK(co_await call.options.keys->catch_up(call.ctx));
  const auto known = call.options.keys->known();
  object out = document("EncryptionKeyList");
  auto& items = out["items"].emplace_array();
  std::map<std::string, std::uint64_t> buckets;  // that have a key of their own, by the one above it
  for (const auto& [id, key] : known->keys) {
    if (key->record.bucket() != 0 && key->record.state() != data::KEY_DESTROYED) ++buckets[key->record.above()];
  }
  for (const auto& [id, key] : known->keys) {
    if (key->record.bucket() != 0) continue;
    object shown = key_json(*key);
    shown["buckets"] = buckets[key->record.id()];
    items.push_back(std::move(shown));
  }
  const data::Rewrapping& rewrapping = known->rewrapping;
  if (rewrapping.begun_us() == 0) co_return out;
  object& progress = out["rewrapping"].emplace_object();
  progress["begun"] = iso_date(rewrapping.begun_us());
  progress["seen"] = rewrapping.seen();
  progress["rewrapped"] = rewrapping.rewrapped();
  progress["ended"] = rewrapping.ended();
  co_return out;
}

task<Result<object>> show_key(KeysCall& call) {
  CO_TRY(const auto key, co_await call.key());
  co_return shown(*key);
}

task<Result<object>> create_key(KeysCall& call) {
  CO_TRY(const std::string tenant, text_in(call.body, "tenant"));
  CO_TRY(const std::string name, text_in(call.body, "name"));
  CO_CHECK(co_await call.options.accounts->tenant(call.ctx, tenant));
  CO_TRY(const auto key, co_await call.options.keys->create(call.ctx, tenant, name));
  co_return shown(*key);
}

task<Result<object>> rotate_key(KeysCall& call) {
  CO_TRY(const auto key, co_await call.key());
  CO_TRY(const auto rotated, co_await call.options.keys->rotate(call.ctx, key->id));
  co_return shown(*rotated);
}

task<Result<object>> change_key(KeysCall& call, data::KeyStore::Edit edit) {
  CO_TRY(const auto key, co_await call.key());
  CO_TRY(const auto changed, co_await call.options.keys->change(call.ctx, key->id, std::move(edit)));
  co_return shown(*changed);
}
task<Result<object>> enable_key(KeysCall& call) { return change_key(call, data::enable); }
task<Result<object>> disable_key(KeysCall& call) { return change_key(call, data::disable); }
task<Result<object>> cancel_deletion(KeysCall& call) { return change_key(call, data::cancel_deletion); }

task<Result<object>> schedule_deletion(KeysCall& call) {
  const auto* days = call.body.if_contains("days");
  if (days == nullptr || !days->is_int64()) co_return Error(Errc::invalid, "\"days\" must be a number");
  const auto wanted = static_cast<std::uint32_t>(std::clamp<std::int64_t>(days->get_int64(), 0, 1000));
  CO_TRY(const auto key, co_await call.key());
  CO_CHECK(co_await data::check_locks(call.ctx, *call.options.metadata, key->record.tenant()));
  const WallMicros now = call.options.clock->wall();
  co_return co_await change_key(call, [now, wanted](data::KeyRecord& record) {
    return data::schedule_deletion(record, now, wanted);
  });
}

// --- Destruction ---

Result<data::Destruction> order_in(const gateway::iam::CredentialSource& tenants, const object& body) {
  data::Destruction what;
  TRY(const std::string tenant, text_in(body, "tenant"));
  TRY(const std::string bucket, text_in(body, "bucket"));
  TRY(const std::string name, text_in(body, "object"));
  if (tenant.empty() || (bucket.empty() && !name.empty())) {
    return Error(Errc::invalid, "specify \"tenant\", \"tenant\" and \"bucket\", or \"tenant\", \"bucket\" and \"object\"");
  }
  what.set_tenant(tenant);
  if (!bucket.empty()) what.set_bucket(gateway::objects::bucket_record(tenants, bucket, tenant));
  what.set_object(name);
  what.set_by(gateway::iam::root_of(std::string(gateway::iam::kDefaultTenant))->arn);
  return what;
}

// What an order would destroy, or why it would be refused.
task<Result<object>> rehearse(KeysCall& call, data::Destruction what) {
  CO_CHECK(co_await call.options.destroyer->check(call.ctx, what));
  object out = document("DestructionPlan");
  boost::json::array keys, buckets;
  if (!what.bucket().empty()) {
    buckets.push_back(boost::json::string(what.bucket()));
    out["buckets"] = std::move(buckets);
    co_return out;
  }
  const auto known = call.options.keys->known();
  for (const auto& [id, key] : known->keys) {
    const bool its_own = key->record.tenant() == what.tenant() && key->record.bucket() == 0 &&
                         key->record.state() != data::KEY_DESTROYED;
    if (its_own) keys.push_back(boost::json::string(name_of(key->record)));
  }
  CO_TRY(const auto all, co_await call.options.metadata->buckets(call.ctx));
  for (const metadata::Bucket& bucket : all) {
    if (bucket.owner() == what.tenant()) buckets.push_back(boost::json::string(bucket.name()));
  }
  out["keys"] = std::move(keys);
  out["buckets"] = std::move(buckets);
  co_return out;
}

task<Result<object>> destroy(KeysCall& call) {
  CO_TRY(data::Destruction what, order_in(*call.options.tenants, call.body));
  CO_CHECK(co_await call.options.accounts->tenant(call.ctx, what.tenant()));
  const auto* dry = call.body.if_contains("dryRun");
  if (dry != nullptr && dry->is_bool() && dry->get_bool()) co_return co_await rehearse(call, std::move(what));
  CO_TRY(const data::KeyId id, co_await call.options.destroyer->order(call.ctx, std::move(what)));
  co_return destruction_json(*call.options.keys->known()->destructions.at(id));
}

task<Result<object>> destroy_key(KeysCall& call) {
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

task<Result<object>> show_destruction(KeysCall& call) {
  CO_TRY(const auto what, co_await find_destruction(call));
  co_return destruction_json(*what);
}

task<Result<object>> show_receipt(KeysCall& call) {
  CO_TRY(const auto what, co_await find_destruction(call));
  CO_TRY(const auto current, co_await call.options.metadata->cluster_state(call.ctx));
  CO_TRY(object backups, co_await call.options.backups(call.ctx, *what));
  const auto known = call.options.keys->known();
  ReceiptFacts facts{*known, {}, call.options.grace, call.options.erase_within, call.options.clock->wall(), std::move(backups)};
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (node.metadata() && !node.out()) facts.metadata_nodes.push_back(NodeId{node.id()});
  }
  object out = document("SignedReceipt");
  out["receipt"] = make_receipt(*what, facts, *call.options.receipts);
  co_return out;
}

task<Result<object>> show_receipt_key(KeysCall& call) {
  object out = document("ReceiptKey");
  out["publicKey"] = call.options.receipts->public_key();
  co_return out;
}

// --- Which request is which operation ---

struct KeysRoute {
  std::string_view method;
  std::string_view path;  // after the folder; '*' stands for one part
  task<Result<object>> (*run)(KeysCall&);
};

constexpr std::array kKeysRoutes = {
    KeysRoute{"GET", "keys", list_keys},
    KeysRoute{"POST", "keys", create_key},
    KeysRoute{"GET", "keys/*", show_key},
    KeysRoute{"POST", "keys/*/rotate", rotate_key},
    KeysRoute{"POST", "keys/*/enable", enable_key},
    KeysRoute{"POST", "keys/*/disable", disable_key},
    KeysRoute{"POST", "keys/*/delete", schedule_deletion},
    KeysRoute{"POST", "keys/*/cancel-deletion", cancel_deletion},
    KeysRoute{"POST", "keys/*/destroy", destroy_key},
    KeysRoute{"POST", "destructions", destroy},
    KeysRoute{"GET", "destructions/*", show_destruction},
    KeysRoute{"GET", "receipts/*", show_receipt},
    KeysRoute{"GET", "receipt-key", show_receipt_key},
};

}  // namespace

bool KeysApi::serves(std::string_view path) { return path.starts_with(kFolder); }

task<Result<object>> KeysApi::answer(Context ctx, std::string method, std::string path, object body) {
  bool other_method = false;
  for (const KeysRoute& route : kKeysRoutes) {
    auto names = match_path(route.path, std::string_view(path).substr(kFolder.size()));
    if (!names) continue;
    other_method = route.method != method;
    if (other_method) continue;
    KeysCall call{options_, ctx, *std::move(names), std::move(body)};
    co_return co_await route.run(call);
  }
  if (other_method) co_return Error(Errc::invalid, fmt::format("method {} is not allowed for {}", method, path));
  co_return Error(Errc::not_found, fmt::format("there is no {}", path));
}

}  // namespace gabion::serve
