// OwnFavorites is the caller's record in the disk that a call has open. Only node ids are stored, and each is looked up with the
// caller's rights of the moment. It belongs to the call's task, and what it is given must outlive it.
#pragma once

#include <string>
#include <vector>

#include "gateway/favorites/store.h"
#include "gateway/objects/layer.h"

namespace gabion::gateway::favorites {

// Each operation fails with AccessDenied for a caller that is no user, or has no role on the disk.
class OwnFavorites {
 public:
  OwnFavorites(const objects::Layer& layer, Store& store, const objects::Call& call)
      : layer_(layer), store_(store), call_(call) {}

  task<objects::Outcome<Record>> read() const;
  // Without those that are deleted or hidden from the caller.
  task<objects::Outcome<std::vector<objects::Entry>>> list() const;

  task<objects::Outcome<>> update(Store::Edit edit) const;
  // The caller has found the node, which is not the root.
  task<objects::Outcome<>> add(std::string node) const;
  task<objects::Outcome<>> remove(std::string node) const;

 private:
  objects::Outcome<Record> empty_record() const;
  task<objects::Outcome<std::vector<objects::Entry>>> find_all(const Record& record) const;

  const objects::Layer& layer_;
  Store& store_;
  const objects::Call& call_;
};

}  // namespace gabion::gateway::favorites
