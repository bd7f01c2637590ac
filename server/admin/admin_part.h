// An AdminPart is how a service such as backup or replication shows itself to operators: its routes, its findings in `cluster
// status`, its names in destruction receipts, and its sealed secrets. Every node has every part, and any node may be asked, so a
// part answers from the records of group 0. Only operators reach its routes, and changes are audited. Thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "common/context.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::gateway::data {
class Destruction;
}

namespace gabion::serve {

struct ClusterView;

class AdminPart {
 public:
  virtual ~AdminPart() = default;

  virtual bool serves(std::string_view path) const = 0;
  // At the node that got the request, or that another node sent it to. `body` is empty where there was none.
  virtual task<Result<boost::json::object>> answer(Context ctx, std::string method, std::string path,
                                                   boost::json::object body) = 0;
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

// Parts are added before Storage::start(), and live until Storage::stop() has returned. Other nodes may ask before that.
class AdminParts {
 public:
  void add(AdminPart& part);
  AdminPart* serving(std::string_view path) const;  // nullptr: none does

  // A part that fails is a finding itself, as a cluster in trouble must still show its status.
  task<void> report(Context ctx, ClusterView& view) const;
  task<Result<boost::json::object>> receipt_members(Context ctx, const gateway::data::Destruction& what) const;
  task<Result<bool>> acknowledge(Context ctx, std::string code) const;
  task<Result<void>> reseal(Context ctx) const;

 private:
  std::vector<AdminPart*> all() const;

  mutable std::mutex mutex_;
  std::vector<AdminPart*> parts_;  // guarded by mutex_
};

}  // namespace gabion::serve
