// Compares two states of a tenant's entities in one pass. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "gateway/iam/tenant_data.h"

namespace gabion::gateway::iam {

// Points into both states. nullptr: that state has no entity of the name.
template <class T>
struct ChangedEntity {
  std::string_view name;
  const T *before, *after;
};

template <class T>
std::vector<ChangedEntity<T>> changed_entities(const Named<T>& before, const Named<T>& after) {
  std::vector<ChangedEntity<T>> out;
  auto old = before.all().begin();
  const auto end = before.all().end();
  for (const auto& [name, entity] : after.all()) {
    for (; old != end && old->first < name; ++old) out.push_back({old->first, old->second.get(), nullptr});
    const T* const former = old != end && old->first == name ? (old++)->second.get() : nullptr;
    if (former != entity.get()) out.push_back({name, former, entity.get()});
  }
  for (; old != end; ++old) out.push_back({old->first, old->second.get(), nullptr});
  return out;
}

}  // namespace gabion::gateway::iam
