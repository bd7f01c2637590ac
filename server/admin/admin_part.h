// An AdminPart is how a service such as backup or replication shows itself to operators: its routes, its findings in `cluster
// status`, its names in destruction receipts, and its sealed secrets. Every node has every part, and any node may be asked, so a
// part answers from the records of group 0. Only operators reach its routes, and changes are audited. Thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/operation.h"

namespace gabion::gateway::data {
class Destruction;
}

namespace gabion::serve {

struct ClusterView;

class AdminPart {
 public:
  virtual ~AdminPart() = default;

  // Called once, when the part is added.
  virtual AdminRoutes routes() { return {}; }
  // Adds to ClusterView::reported, and to its own members of the view.
  virtual task<Result<void>> report(Context, ClusterView&) { co_return Result<void>(); }
  // Ends its problems with this code that tell of something past. Returns whether there was one.
  virtual task<Result<bool>> acknowledge(Context, std::string) { co_return false; }
  // Adds members to the receipt, for the copies that the destruction does not reach by itself.
  virtual task<Result<void>> add_to_receipt(Context, const gateway::data::Destruction&, boost::json::object&) {
    co_return Result<void>();
  }
  // Seals all its secrets by the current master key. The old key is dropped once this has succeeded.
  virtual task<Result<void>> reseal(Context) { co_return Result<void>(); }
};

// Parts are added before the services start, and live until they have stopped. Other nodes may ask before that.
class AdminParts {
 public:
  void add(AdminPart& part);
  void add(AdminRoutes routes);

  struct Found {
    const AdminRoute* route = nullptr;
    AdminCall call;
  };
  // `caller` is `clients` or `nodes`. not_found: no such path for that caller; invalid: another method, or a malformed body.
  Result<Found> find(Context ctx, const AdminRequest& request, Callers caller) const;
  std::vector<AdminOperation> operations() const;

  // A part that fails is a finding itself, as a cluster in trouble must still show its status.
  task<void> report(Context ctx, ClusterView& view) const;
  task<Result<boost::json::object>> receipt_members(Context ctx, const gateway::data::Destruction& what) const;
  task<Result<bool>> acknowledge(Context ctx, std::string code) const;
  task<Result<void>> reseal(Context ctx) const;

 private:
  std::vector<AdminPart*> all() const;

  mutable std::mutex mutex_;
  std::vector<AdminPart*> parts_;  // guarded by mutex_
  // The same. By each subject's first path, so that the description does not depend on the order of the start.
  std::multimap<std::string_view, AdminRoutes> routes_;
};

}  // namespace gabion::serve
