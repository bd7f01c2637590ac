#include "server/admin/accounts/receipts.h"

#include <algorithm>
#include <boost/json.hpp>

#include "common/text.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

using boost::json::object;
using gateway::data::Destruction;
using gateway::data::KeyVersion;
using gateway::data::KnownKeys;

WallMicros later_by(WallMicros time, Duration by) { return time + static_cast<WallMicros>(by / std::chrono::microseconds(1)); }

// Of the versions that the data was under; 0: not all of them are destroyed yet.
WallMicros add_keys(const Destruction& what, const KnownKeys& known, object& out) {
  WallMicros last = 0;
  bool all = what.bucket().empty() || what.removed_us() != 0;  // others may be met until then
  auto& keys = out["keys"].emplace_array();
  auto up_to_each = what.own();
  up_to_each.MergeFrom(what.keys());
  for (const auto& up_to : up_to_each) {
    const auto id = gateway::data::KeyId::from_raw(up_to.id());
    const auto key = id ? known.find(*id) : nullptr;
    if (!key) continue;
    object one;
    one["id"] = id->to_hex();
    one["name"] = name_of(key->record);
    auto& versions = one["versions"].emplace_array();
    for (const KeyVersion& version : key->record.versions()) {
      if (version.number() > up_to.version()) continue;
      object shown;
      shown["number"] = version.number();
      if (version.material().empty()) shown["destroyed"] = iso_date(version.destroyed_us());
      all = all && version.material().empty();
      last = std::max<WallMicros>(last, version.destroyed_us());
      versions.push_back(std::move(shown));
    }
    keys.push_back(std::move(one));
  }
  return all && !up_to_each.empty() ? last : 0;
}

void add_traces(const ReceiptFacts& facts, object& out) {
  boost::json::array gone, left;
  for (const NodeId node : facts.metadata_nodes) {
    const auto clean = facts.known.clean.find(node);
    const bool done = clean != facts.known.clean.end() && clean->second >= facts.known.erased;
    (done ? gone : left).push_back(boost::json::string(to_string(node)));
  }
  out["tracesErasedOn"] = std::move(gone);
  out["tracesLeftOn"] = std::move(left);
}

// The ciphertext, which is erased as the drives get to it.
void add_blocks(const Destruction& what, const ReceiptFacts& facts, object& out) {
  out["removed"] = iso_date(what.removed_us());
  const WallMicros released =
      what.released_us() != 0 ? what.released_us() : std::max(facts.now, later_by(what.removed_us(), facts.grace));
  if (what.erased_us() != 0) out["blocksErased"] = iso_date(what.erased_us());
  else out["blocksErasedBy"] = iso_date(later_by(released, facts.erase_within));
}

}  // namespace

std::string make_receipt(const Destruction& what, const ReceiptFacts& facts, const gateway::audit::SigningKey& key) {
  object out = document("DestructionReceipt");
  out["cluster"] = key.cluster();
  out["id"] = gateway::data::KeyId::from_raw(what.id())->to_hex();
  if (!what.tenant().empty()) out["tenant"] = what.tenant();
  if (!what.bucket().empty()) out["bucket"] = what.bucket();
  if (!what.object().empty()) out["object"] = what.object();
  out["ordered"] = iso_date(what.ordered_us());
  out["by"] = what.by();
  const WallMicros unreadable = add_keys(what, facts.known, out);
  if (unreadable != 0) out["unreadableSince"] = iso_date(unreadable);
  if (unreadable != 0 || what.own_size() != 0 || what.manifests_size() != 0) add_traces(facts, out);
  if (!what.tenant().empty()) {
    out["objects"] = what.objects();
    out["bytes"] = what.bytes();
    if (what.shared_bytes() != 0) out["bytesThatOthersShare"] = what.shared_bytes();
    if (what.removed_us() != 0) add_blocks(what, facts, out);
  }
  out["backups"] = facts.backups;
  for (const auto& member : facts.copies) out[member.key()] = member.value();
  if (out.contains("restored")) out.erase("unreadableSince");
  out["issued"] = iso_date(facts.now);
  out["publicKey"] = key.public_key();
  std::string text = boost::json::serialize(out);
  text.pop_back();  // the brace comes behind the signature
  key.sign(text, 0);
  return text;
}

}  // namespace gabion::serve
