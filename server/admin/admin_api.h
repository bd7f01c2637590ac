// The admin API, /admin/v1/...: JSON for `gabion admin` and whatever else operates a cluster. AdminApi answers requests that
// are authenticated already (admin_front.h does that), by the routes of an AdminParts.
//
// Any node answers: a request about the cluster goes on to the leader as it is, and its answer is passed on.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <string>

#include "common/context.h"
#include "common/result.h"
#include "common/task.h"
#include "gateway/iam/identity.h"
#include "server/admin/cluster_view.h"
#include "server/admin/item_stream.h"
#include "server/admin/range_view.h"

namespace gabion::gateway::http {
struct RequestHead;
}

namespace gabion::serve {

// Thread-safe; a call resumes on the caller's executor. Errors: not_found for what is not there, denied when a safety check
// refuses (the text says what to do), conflict for a stale plan or another change under way, invalid for a wrong request.
class ClusterControl {
 public:
  virtual ~ClusterControl() = default;
  virtual NodeId self() const = 0;
  virtual NodeId leader() const = 0;  // as far as this node knows; 0: nobody

  // Only the leader knows who is up and how far jobs are; the rest is answered by it as well.
  virtual task<Result<ClusterView>> view(Context ctx) = 0;
  // A node counts as up for some seconds after it has stopped. This waits briefly for a new heartbeat of each node, and marks
  // those that send none as silent.
  virtual task<Result<ClusterView>> confirmed_view(Context ctx) = 0;
  // Begins a maintenance window and returns its end; denied if the node may not stop. 0 seconds end the window, and return 0.
  virtual task<Result<WallMicros>> set_maintenance(Context ctx, std::vector<NodeId> nodes, std::uint64_t seconds) = 0;
  virtual task<Result<std::vector<RaftGroupView>>> raft(Context ctx) = 0;

  // Makes a cluster of a node that is alone. `listen` is the address of its cluster port; empty: as configured.
  // already_exists: it is one.
  virtual task<Result<void>> init(Context ctx, std::string listen) = 0;
  virtual task<Result<JoinGrant>> grant_join(Context ctx, Duration valid) = 0;
  // Begins it; the view tells how far it is. conflict: one is under way.
  virtual task<Result<void>> replace_authority(Context ctx) = 0;
  virtual task<Result<Plan>> plan(Context ctx, Change change) = 0;
  virtual task<Result<Applied>> apply(Context ctx, Change change, std::string plan_id) = 0;
  // A scrub, or the removal of orphans; gives the job. conflict: one is under way.
  virtual task<Result<std::uint64_t>> start_job(Context ctx, JobKind kind) = 0;
  // The same for a scrub that also verifies every object. denied: the feature level does not allow it.
  virtual task<Result<std::uint64_t>> start_deep_scrub(Context ctx) = 0;
  virtual task<Result<boost::json::object>> lost_objects(Context ctx, std::string cursor) = 0;  // see lost_json.h
  virtual task<Result<void>> act_on_job(Context ctx, std::uint64_t job, JobAction action) = 0;
  virtual task<Result<void>> set_repair(Context ctx, RepairWish wish) = 0;
  virtual task<Result<void>> transfer(Context ctx, std::uint32_t group, NodeId to) = 0;

  virtual task<Result<RangesView>> ranges(Context ctx) = 0;
  virtual task<Result<SplitView>> split(Context ctx, std::uint32_t child) = 0;
  virtual task<Result<SplitPlan>> plan_split(Context ctx, SplitWish wish) = 0;
  // Decides it: it is carried out from then on.
  virtual task<Result<SplitView>> begin_split(Context ctx, SplitWish wish, std::string plan_id) = 0;
  virtual task<Result<RangePolicyView>> set_range_policy(Context ctx, RangePolicyView wish) = 0;
  virtual task<Result<MoveView>> begin_move(Context ctx, std::uint32_t group, NodeId from, NodeId to) = 0;
  virtual task<Result<MoveView>> move(Context ctx, std::uint32_t group) = 0;

  // What this node can tell while nobody leads.
  virtual task<std::string> why_no_leader(Context ctx) = 0;
  virtual task<bool> has_quorum(Context ctx) = 0;  // this node can read the current metadata
  virtual WallMicros started() const = 0;          // this node's process

  // Of this node itself, for the leader: hands a group over that this node leads.
  virtual task<Result<void>> hand_over(Context ctx, std::uint32_t group, NodeId to) = 0;
  // Of this node itself, for the leader: looks whether the directory can become a drive, or makes it one and opens it. One that
  // was made before and is in no ring yet is as good.
  enum class Drive { look, make };
  virtual task<Result<LocalDriveView>> local_drive(Context ctx, std::string path, Drive what) = 0;

  // Of the audit log of a node, in the words of NodeAudit::answer().
  virtual task<Result<boost::json::object>> audit(Context ctx, NodeId node, boost::json::object question) = 0;

  // conflict: keys are just going from one group to another, so that nobody can tell what is stored.
  virtual task<Result<std::vector<ClassView>>> classes(Context ctx) = 0;
  // How far the lifecycle rules of buckets are carried out.
  virtual task<Result<boost::json::object>> lifecycle(Context ctx) = 0;
  // Of the master key, in the words of MasterKeyRotation::answer().
  virtual task<Result<boost::json::object>> master_key(Context, boost::json::object) {
    co_return Error(Errc::not_found, "there is no master key here");
  }
};

struct AdminRequest {
  AdminRequest() = default;
  std::string method;
  std::string path;  // "/admin/v1/nodes"
  std::string body;  // JSON, or empty
  gateway::iam::IdentityPtr by;  // an administrator of a tenant; nullptr: who operates the cluster
  // With `by`, for the conditions of policies. The head outlives the answer.
  const gateway::http::RequestHead* head = nullptr;
  std::string access_key;
  gateway::iam::IdentityPtr admin_key;  // nullptr: no admin key has signed. It is not passed on to the leader
};

struct AdminAnswer {
  AdminAnswer() = default;
  int status = 200;
  std::string body;  // JSON
  std::shared_ptr<StreamedBody> rest;  // nullptr: the body is whole
};

// How another node is asked the same; an error when it cannot be.
using AskNode = std::function<task<Result<AdminAnswer>>(Context, NodeId, AdminRequest)>;

inline constexpr std::size_t kAdminBodyMax = 64 * 1024;

// An error as every path of the API tells it: {"apiVersion":..., "error":{"code":..., "message":...}}.
AdminAnswer admin_error(const Error& error);

// The body of another node's answer, or the error that it names.
Result<boost::json::object> answered_body(const AdminAnswer& answer);

class AdminParts;

// Whoever answers operators. Thread-safe.
class AdminAnswers {
 public:
  virtual ~AdminAnswers() = default;
  virtual task<AdminAnswer> answer(Context ctx, AdminRequest request) = 0;
};

// Thread-safe. What it is made from must outlive it.
class AdminApi final : public AdminAnswers {
 public:
  // Long lists are written on `reports`, if there is such an executor.
  AdminApi(ClusterControl& control, AskNode ask, const AdminParts& parts, Executor reports = {})
      : control_(control), ask_(std::move(ask)), parts_(parts), reports_(std::move(reports)) {}

  task<AdminAnswer> answer(Context ctx, AdminRequest request) override;
  // For a request that another node has sent here: it is not sent on, and may be one that only nodes ask each other.
  task<AdminAnswer> answer_here(Context ctx, AdminRequest request);

 private:
  ClusterControl& control_;
  const AskNode ask_;
  const AdminParts& parts_;
  const Executor reports_;
};

}  // namespace gabion::serve
