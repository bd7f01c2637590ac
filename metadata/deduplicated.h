// What deduplication saves, of several groups together. Pure.
#pragma once

#include <algorithm>

#include "metadata/metadata.h"

namespace gabion::metadata {

// Both ascending by domain, as Statistics has them.
inline void add_deduplicated(std::vector<DeduplicatedBytes>& to, const std::vector<DeduplicatedBytes>& more) {
  for (const DeduplicatedBytes& bytes : more) {
    const auto before = [](const DeduplicatedBytes& one, const std::string& domain) { return one.domain() < domain; };
    auto known = std::lower_bound(to.begin(), to.end(), bytes.domain(), before);
    if (known == to.end() || known->domain() != bytes.domain()) {
      to.insert(known, bytes);
      continue;
    }
    known->set_stored(known->stored() + bytes.stored());
    known->set_saved(known->saved() + bytes.saved());
  }
}

}  // namespace gabion::metadata
