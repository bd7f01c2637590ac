// A receipt says what was destroyed, and how far that is, in one line of JSON that the cluster has signed (Ed25519). Whoever has
// the public key can verify it without asking anybody: gateway/audit/chain.h, is_signed(). Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "gateway/audit/chain.h"
#include "gateway/data/keys/known_keys.h"

namespace gabion::serve {

struct ReceiptFacts {
  const gateway::data::KnownKeys& known;
  std::vector<NodeId> metadata_nodes;  // that have, or had, the wrapped keys
  Duration grace;                      // before the collector has drives remove what is not referred to
  Duration erase_within;               // after that
  WallMicros now = 0;
  boost::json::object backups;  // see master_key_history.h
  boost::json::object copies = {};  // further members: see AdminPart::add_to_receipt()
};

std::string make_receipt(const gateway::data::Destruction& what, const ReceiptFacts& facts,
                         const gateway::audit::SigningKey& key);

}  // namespace gabion::serve
