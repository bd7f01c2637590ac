// How operators change nodes, drives and storage classes: by a plan, which is applied.
#include <catch2/catch_test_macros.hpp>

#include "metadata/cluster/jobs.h"
#include "server/admin/admin_rpc.h"
#include "server/admin/health/cluster_health.h"
#include "server/admin/cluster/view_of_state.h"
#include "tests/support/helpers/loopback.h"
#include "tests/unit/admin/cluster_only_api.h"
#include "tests/unit/admin/control_rig.h"

namespace gabion::test {

TEST_CASE("a new drive adds its size, unless it may share a file system with drives of its own node") {
  const auto added_if_shared_on = [](std::size_t report) {
    ControlRig rig;
    for (auto& drive : rig.reports[report].drives) {
      drive.size = 50 * GiB;
      drive.capacity = 25 * GiB;
    }
    Change add = of_node(ChangeKind::add_drive, 1);
    add.path = "/mnt/new";
    const serve::Plan plan = rig.plan(add).value();
    return plan.after.capacity - plan.before.capacity;
  };
  CHECK(added_if_shared_on(0) == 0);
  CHECK(added_if_shared_on(3) == 50 * GiB);
}

TEST_CASE("a plan asks a node again that is not connected yet") {
  ControlRig rig;
  int asked = 0;
  rig.ask = [&](Context, NodeId, serve::AdminRequest request) -> task<Result<serve::AdminAnswer>> {
    const bool is_connected = request.path.ends_with("self/drives") && ++asked > 2;
    co_return Error(is_connected ? Errc::invalid : Errc::unavailable, "no such drive");
  };
  Change add = of_node(ChangeKind::add_drive, 4);
  add.path = "/mnt/new";
  CHECK(rig.plan(add).error().code == Errc::invalid);
}

TEST_CASE("a node is drained by plan, once") {
  ControlRig rig;
  const auto plan = rig.plan(of_node(ChangeKind::drain_node, 6));
  REQUIRE(plan.has_value());
  CHECK(plan->before.drives == 12);
  CHECK(plan->after.drives == 10);
  CHECK(plan->after.capacity == 10 * kDriveBytes);
  CHECK(plan->places_moved >= plan->places_minimum);
  CHECK(plan->bytes_to_move > 15 * GiB);  // of 120 GiB a sixth
  CHECK(plan->bytes_to_move < 30 * GiB);
  CHECK(plan->seconds > 0);
  CHECK_FALSE(plan->changes_nothing);
  // Whoever else changes the cluster makes the plan stale.
  rig.store(rig.state().state, rig.state().version);
  const auto stale = rig.apply(of_node(ChangeKind::drain_node, 6), plan->id);
  REQUIRE(stale.has_error());
  CHECK(stale.error().code == Errc::conflict);
  const auto again = rig.plan(of_node(ChangeKind::drain_node, 6));
  CHECK(again->id != plan->id);
  // An id is of one change alone.
  CHECK(rig.apply(of_node(ChangeKind::drain_node, 5), again->id).error().code == Errc::conflict);
  const auto applied = rig.apply(of_node(ChangeKind::drain_node, 6), again->id);
  REQUIRE(applied.has_value());
  REQUIRE(applied->job.has_value());
  const serve::ClusterView view = rig.view();
  CHECK(view.nodes[5].draining);
  CHECK(view.drives[10].draining);
  CHECK(view.jobs.back().id == *applied->job);
  CHECK(view.jobs.back().workers.size() == 6);
  CHECK(rig.plan(of_node(ChangeKind::drain_node, 6))->changes_nothing);
  const auto refused = rig.plan(of_node(ChangeKind::remove_node, 6));
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == Errc::denied);
}

TEST_CASE("a node that held metadata is removed when it has left the group") {
  ControlRig rig;
  auto current = rig.state();
  for (auto& node : *current.state.mutable_nodes()) {
    if (node.id() == 3) node.set_out(true);
  }
  current.state.clear_previous_rings();
  auto lost = metadata::cluster::mark_node_out(current.state, NodeId{3}, {});
  REQUIRE(lost.has_value());
  lost->state.clear_previous_rings();  // what was on it is elsewhere
  serve::PlanFacts facts;
  facts.members = {NodeId{1}, NodeId{2}, NodeId{3}};
  const auto early = serve::plan_change(lost->state, of_node(ChangeKind::remove_node, 3), std::nullopt, facts);
  REQUIRE(early.has_error());
  CHECK(early.error().code == Errc::denied);
  facts.members = {NodeId{1}, NodeId{2}};
  const auto planned = serve::plan_change(lost->state, of_node(ChangeKind::remove_node, 3), std::nullopt, facts);
  REQUIRE(planned.has_value());
  CHECK(planned->state.nodes_size() == 5);
}

TEST_CASE("a change between plan and commit is a stale plan") {
  ControlRig rig;
  const auto plan = rig.plan(of_drive(ChangeKind::drain_drive, "n2/disk1"));
  REQUIRE(plan.has_value());
  const auto current = rig.state();
  rig.metadata.before_commit([](const metadata::Command&) { return true; }, [&] { rig.store(current.state, current.version); });
  CHECK(rig.apply(of_drive(ChangeKind::drain_drive, "n2/disk1"), plan->id).error().code == Errc::conflict);
}

TEST_CASE("a storage class is defined as planned, shown with what it holds, and removed when it holds nothing") {
  ControlRig rig;
  Change define;
  define.kind = ChangeKind::set_class;
  define.storage_class = "STANDARD_IA";
  define.profile = "9+3";
  const auto plan = rig.plan(define);
  REQUIRE(plan.has_value());
  CHECK(plan->summary == "set storage class STANDARD_IA to 9+3");
  REQUIRE(plan->warnings.size() == 1);  // every drive is needed
  REQUIRE(rig.apply(define, plan->id).has_value());
  CHECK(rig.plan(define)->changes_nothing);
  metadata::Command bucket, object;
  bucket.mutable_create_bucket()->set_name("b");
  bucket.mutable_create_bucket()->set_owner("tenant");
  object.mutable_put_object()->set_bucket(rig.metadata.apply(std::move(bucket)).bucket().id());
  object.mutable_put_object()->set_key("k");
  object.mutable_put_object()->mutable_version()->set_owner("tenant");
  object.mutable_put_object()->mutable_version()->set_storage_class("STANDARD_IA");
  const metadata::BucketId id = object.put_object().bucket();
  rig.metadata.apply(std::move(object));
  const auto classes = run(rig.control.classes({}));
  REQUIRE(classes.has_value());
  REQUIRE(classes->size() == 3);
  CHECK(classes->at(0).name == "STANDARD");
  CHECK(classes->at(2).name == "STANDARD_IA");
  CHECK(classes->at(2).objects == 1);
  CHECK(classes->at(2).available == 12 * 90 * GiB / 12 * 9);
  Change remove;
  remove.kind = ChangeKind::remove_class;
  remove.storage_class = "STANDARD_IA";
  CHECK(rig.plan(remove).error().code == Errc::denied);
  metadata::Command deletion;
  deletion.mutable_delete_object()->set_bucket(id);
  deletion.mutable_delete_object()->set_key("k");
  rig.metadata.apply(std::move(deletion));
  const auto removal = rig.plan(remove);
  REQUIRE(removal.has_value());
  REQUIRE(rig.apply(remove, removal->id).has_value());
  CHECK(run(rig.control.classes({}))->size() == 2);
}

TEST_CASE("what would not fit, or what is not there, is refused") {
  ControlRig rig;
  for (auto& report : rig.reports) {
    for (auto& drive : report.drives) drive.used = 85 * GiB;
  }
  const auto full = rig.plan(of_node(ChangeKind::drain_node, 6));
  REQUIRE(full.has_error());
  CHECK(full.error().code == Errc::denied);
  CHECK(full.error().message == "1020.0 GiB would be stored, but the remaining drives have 1000.0 GiB: add drives first");
  CHECK(rig.plan(of_node(ChangeKind::drain_node, 9)).error().code == Errc::not_found);
  CHECK(rig.plan(of_drive(ChangeKind::drain_drive, "n9/disk1")).error().code == Errc::not_found);
  CHECK(rig.plan(of_drive(ChangeKind::drain_drive, drive_id(3, 1).to_hex())).error().code == Errc::denied);
}

TEST_CASE("a drive of this node and of another is added and replaces one") {
  ControlRig rig;
  Change add = of_node(ChangeKind::add_drive, 1);
  add.path = "/mnt/other";
  CHECK(rig.plan(add).error().code == Errc::invalid);
  add.path = "/mnt/new";
  const auto plan = rig.plan(add);
  REQUIRE(plan.has_value());
  CHECK(rig.made.empty());  // a plan only looks
  REQUIRE(rig.apply(add, plan->id).has_value());
  CHECK(rig.made.size() == 1);
  CHECK(rig.state().state.drives_size() == 13);

  // n4 is another process; here it is a second control behind an RPC channel.
  ControlRig other;
  ClusterOnlyApi api(other.control, other.ask);
  class Service final : public rpc::Handler {
   public:
    explicit Service(serve::AdminApi& api) : api_(api) {}
    task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes) override {
      CHECK(method == rpc::Method::admin);
      co_return co_await serve::answer_node(api_, ctx, peer, std::move(header));
    }

   private:
    serve::AdminApi& api_;
  } service(api.inner);
  class OneChannel final : public rpc::Peers {
   public:
    rpc::Channel* channel = nullptr;
    rpc::Channel* find(NodeId node) override { return node == NodeId{4} ? channel : nullptr; }
  } peers;
  const auto asked_by = [&](NodeId caller, Change change) -> Result<serve::Plan> {
    rig.ask = [&, caller](Context, NodeId node, serve::AdminRequest request) -> task<Result<serve::AdminAnswer>> {
      auto executor = co_await asio::this_coro::executor;
      rpc::LoopbackChannel channel(executor, rig.clock, service, rpc::Peer{caller});
      peers.channel = &channel;
      Context ctx;
      ctx.deadline = rig.clock.now() + std::chrono::seconds(10);
      auto answer = co_await serve::ask_node(peers, ctx, node, std::move(request));
      co_await channel.stop();
      co_return answer;
    };
    return rig.plan(std::move(change));
  };
  rig.reports[3].drives[1].up = false;
  Change replace = of_drive(ChangeKind::replace_drive, "n4/disk2", "/mnt/new");
  CHECK(asked_by(NodeId{1}, replace).error().code == Errc::already_exists);  // that drive is n1's: the rigs are twins
  replace.path = "/mnt/missing";
  const auto missing = asked_by(NodeId{1}, replace);
  CHECK(missing.error().code == Errc::invalid);
  CHECK(missing.error().message == "n4: /mnt/missing is not an empty directory");
  CHECK(asked_by(NodeId{}, replace).error().code == Errc::denied);  // a stranger
}

TEST_CASE("a node that is lost for good is given up at once, and one that is up is not") {
  ControlRig rig;
  const Change give_up = of_node(ChangeKind::give_up_node, 5);
  const auto refused = rig.plan(give_up);
  REQUIRE(refused.has_error());
  CHECK(refused.error().message == "n5 is up, or was a moment ago; drain it instead: gabion admin node drain n5");
  rig.reports[4].up = false;
  const auto plan = rig.plan(give_up);
  REQUIRE(plan.has_value());
  const auto applied = rig.apply(give_up, plan->id);
  REQUIRE(applied.has_value());
  CHECK(applied->job.has_value());
  CHECK(rig.view().nodes[4].out);
}

TEST_CASE("a drive that works is drained when it is replaced, and one that is down is given up") {
  for (const bool works : {true, false}) {
    ControlRig rig;
    rig.reports[0].drives[0].up = works;
    const Change replace = of_drive(ChangeKind::replace_drive, "n1/disk1", "/mnt/new");
    REQUIRE(rig.apply(replace, rig.plan(replace).value().id).has_value());
    const metadata::DriveInfo old = rig.state().state.drives(0);
    CHECK(old.draining() == works);
    CHECK(old.out() != works);
    CHECK(rig.state().state.drives_size() == 13);
  }
}

TEST_CASE("a drive at the path of a lost one has its name, and the lost one none") {
  ControlRig rig;
  auto current = rig.state();
  metadata::DriveInfo& lost = *current.state.mutable_drives(0);
  const std::string name = metadata::cluster::drive_name(lost);
  const auto old = *DriveId::from_raw(lost.id());
  metadata::DriveInfo fresh = lost;
  fresh.set_id(std::string(DriveId::random(rig.rng).raw()));
  const auto id = *DriveId::from_raw(fresh.id());
  lost.set_out(true);
  *current.state.add_drives() = fresh;
  CHECK(*serve::find_drive_named(current.state, name) == id);
  CHECK(*serve::find_drive_named(current.state, old.to_hex()) == old);
  rig.store(std::move(current.state), current.version);
  for (const serve::DriveView& drive : rig.view().drives) {
    if (drive.id == id) CHECK(drive.name == name);
    if (drive.id == old) CHECK(drive.name == old.to_hex());
  }
}

}  // namespace gabion::test
