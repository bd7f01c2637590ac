// What status says can be lost, over real rings and a real metadata state.
#include "server/admin/health/redundancy.h"

#include <boost/json.hpp>
#include <catch2/catch_test_macros.hpp>

#include "control_rig.h"
#include "maintenance/health/health_records.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/cluster/lost_json.h"
#include "server/admin/health/cluster_health.h"

namespace gabion::test {
namespace {

// Six nodes of two drives with 4+2, so each block has one shard on every node.
class RedundancyRig : public ControlRig {
 public:
  RedundancyRig() {
    metadata::Command command;
    command.mutable_create_bucket()->set_name("data");
    bucket_ = metadata.apply(std::move(command)).bucket().id();
  }

  // `missing` shards wait for repair.
  void put(erasure::Profile profile, const std::string& storage_class = "", const std::vector<unsigned>& missing = {}) {
    constexpr std::uint32_t kSize = 1 * MiB;
    metadata::Command command;
    metadata::PutObject& put = *command.mutable_put_object();
    put.set_bucket(bucket_);
    put.set_key(std::to_string(++objects_));
    put.mutable_version()->set_size(kSize);
    put.mutable_version()->set_storage_class(storage_class);
    metadata::Manifest& manifest = *put.mutable_manifest();
    manifest.set_size(kSize);
    manifest.set_wrapped_key("key");
    manifest.set_storage_class(storage_class);
    manifest.set_data_shards(profile.data);
    manifest.set_parity_shards(profile.parity);
    manifest.set_ring_epoch(state().state.ring_epoch());
    metadata::Block& block = *manifest.add_blocks();
    block.set_id(std::string(BlockId::random(rng).raw()));
    block.set_length(kSize);
    if (!missing.empty()) put.add_intents()->set_block(block.id());
    for (const unsigned shard : missing) put.mutable_intents(0)->add_shards(shard);
    REQUIRE(metadata.apply(std::move(command)).outcome() == metadata::APPLIED);
  }

  // The rig has no Raft groups: n1 to n3 vote, each with three copies of the log.
  serve::ClusterView status() {
    serve::ClusterView out = view();
    out.groups.assign(1, {});
    for (std::uint32_t n = 1; n <= 3; ++n) {
      out.groups[0].members.push_back({NodeId{n}, serve::RaftRole::voter, 1});
      out.nodes[n - 1].metadata_copies = 3;
    }
    return out;
  }
  std::string sentence() {
    const serve::ClusterView now = status();
    return serve::redundancy_text(now, serve::redundancy_of(now));
  }
  std::optional<serve::Problem> problem(std::string_view code) {
    for (const serve::Problem& found : serve::problems(status())) {
      if (found.code.name() == code) return found;
    }
    return std::nullopt;
  }
  serve::Readable without(std::vector<NodeId> nodes) { return serve::readable_without(status(), nodes); }

 private:
  metadata::BucketId bucket_ = 0;
  unsigned objects_ = 0;
};

}  // namespace

TEST_CASE("redundancy: the metadata quorum limits what the data would survive") {
  RedundancyRig rig;
  rig.put({4, 2});
  CHECK(serve::redundancy_of(rig.status()).data == ring::Tolerance{2, 2});
  CHECK(rig.sentence() == "every object survives 1 node or 2 drives (limited by the metadata)");
  rig.reports[0].up = false;
  CHECK(rig.sentence() == "every object survives 1 drive, but not the loss of a node (limited by the metadata)");
}

TEST_CASE("redundancy: the sentence counts devices where drives share them") {
  RedundancyRig rig;
  rig.put({4, 2});
  serve::ClusterView view = rig.status();
  // `device_of` takes the position of the drive: 0 and 1 are on n1, and so on.
  const auto sentence = [&view](const std::function<int(int)>& device_of) {
    for (int i = 0; serve::DriveView & drive : view.drives) {
      drive.machine = "one";
      drive.device = "sd" + std::to_string(device_of(i++));
    }
    return serve::redundancy_text(view, serve::redundancy_of(view));
  };
  std::ranges::stable_sort(view.drives, {}, &serve::DriveView::node);
  for (serve::DriveView& drive : view.drives) drive.holds_log = true;
  const std::string separate = "every object survives 1 node or 2 drives (limited by the metadata)";
  const std::string one = "every object survives 1 node or 1 device; drives on one device fail together";
  CHECK(sentence([](int i) { return i; }) == separate);
  CHECK(sentence([](int i) { return i < 6 ? i : i / 2 * 2; }) == separate);  // a block has one shard on a node
  CHECK(sentence([](int i) { return i / 2; }) == one);                       // two devices end the quorum
  CHECK(sentence([](int i) { return i < 8 ? i : 8; }) == one);               // two shards are on one device
  const std::string none = "some objects may not survive the loss of 1 device; on separate devices, every object would survive";
  CHECK(sentence([](int i) { return i < 6 ? i : 6; }).starts_with(none));  // three shards
  CHECK(sentence([](int i) { return i < 4 ? 0 : i; }).starts_with(none));  // two voters
}

TEST_CASE("redundancy: drives that are down count by the shards that they hold") {
  RedundancyRig rig;
  rig.put({4, 2});
  rig.reports[4].up = rig.reports[5].up = false;  // four drives, two shards of each block
  CHECK_FALSE(rig.problem("DATA_UNAVAILABLE"));
  CHECK(rig.sentence() == "some objects may not survive the loss of 1 drive");
  CHECK(rig.without({}) == serve::Readable::yes);
  CHECK(rig.without({NodeId{5}}) == serve::Readable::yes);
  CHECK(rig.without({NodeId{4}}) == serve::Readable::no);
  rig.reports[3].drives[0].up = false;
  CHECK(rig.problem("DATA_UNAVAILABLE"));
  CHECK(rig.sentence() == "some objects may be unreadable now");
  CHECK(!serve::nothing_unreadable(serve::redundancy_of(rig.view())));
}

TEST_CASE("redundancy: data of an older profile is reported with its size and its risk") {
  RedundancyRig rig;
  rig.put({4, 2});
  rig.put({1, 0});
  rig.put({1, 0});
  const auto problem = rig.problem("DATA_UNDERPROTECTED");
  REQUIRE(problem);
  CHECK(problem->message == "2.0 MiB of STANDARD (4+2) is still stored as 1+0 and may not survive the loss of 1 drive");
  CHECK(problem->ends == serve::Ends::by_itself);
  CHECK(rig.without({NodeId{6}}) == serve::Readable::no);
  rig.reports[5].drives[1].up = false;
  CHECK(rig.problem("DATA_UNAVAILABLE"));
}

TEST_CASE("redundancy: a weaker class counts only once it is in use") {
  RedundancyRig rig;
  CHECK(serve::redundancy_of(rig.status()).data.drives == 2);
  rig.put({4, 1}, "REDUCED_REDUNDANCY");
  CHECK(serve::redundancy_of(rig.status()).data.drives == 1);
  CHECK_FALSE(rig.problem("DATA_UNDERPROTECTED"));
}

TEST_CASE("redundancy: pending repairs lower the figure and raise no false alarm") {
  RedundancyRig rig;
  rig.put({4, 2}, "", {0});
  CHECK(rig.sentence() == "every object survives 1 node or 1 drive");
  CHECK(serve::nothing_unreadable(serve::redundancy_of(rig.view())));
  rig.put({4, 2}, "", {0, 1, 2});
  CHECK(!serve::nothing_unreadable(serve::redundancy_of(rig.view())));
  CHECK(rig.sentence() == "some objects may be unreadable until their blocks are repaired");
  CHECK(rig.without({}) == serve::Readable::no);
  CHECK_FALSE(rig.problem("DATA_UNAVAILABLE"));
}

TEST_CASE("redundancy: a node that was marked out counts as lost until the rebuild is done") {
  RedundancyRig rig;
  rig.put({4, 2});
  const auto current = rig.state();
  rig.store(metadata::cluster::mark_node_out(current.state, NodeId{6}, {})->state, current.version);
  CHECK(serve::redundancy_of(rig.status()).data.drives == 1);
  auto rebuilt = rig.state();
  rebuilt.state.clear_previous_rings();
  rig.store(rebuilt.state, rebuilt.version);
  CHECK(serve::redundancy_of(rig.status()).data.drives == 2);
}

TEST_CASE("redundancy: a store too large to count on the spot is unknown until the census has a record") {
  RedundancyRig rig;
  for (int i = 0; i < 1100; ++i) rig.put({4, 2});
  CHECK(rig.sentence() == "not known: the stored data is being counted");
  CHECK(rig.problem("REDUNDANCY_UNKNOWN"));
  CHECK(rig.without({NodeId{6}}) == serve::Readable::unknown);
  const auto census = run(gateway::data::take_census(
      rig.metadata, {}, rig.state().state, [](std::string_view) { return false; }, [](std::size_t) { return true; }));
  metadata::RecordFollower& records = rig.metadata.follower();
  REQUIRE(run(records.write({}, std::string(gateway::data::kCensusRecord), census->SerializeAsString())));
  CHECK(rig.without({NodeId{6}}) == serve::Readable::yes);
  rig.reports[2].drives.clear();  // as after a leader change
  CHECK(rig.sentence() == "not known: n3 has not reported its drives yet");
}

TEST_CASE("lost objects come in sorted pages, and make the health an error") {
  RedundancyRig rig;
  metadata::RecordFollower& records = rig.metadata.follower();
  const std::size_t count = serve::kLostObjectsPerPage + 1;
  for (std::size_t i = 0; i < count; ++i) {
    gateway::data::LostObject lost;
    lost.set_tenant("acme");
    lost.set_bucket("acme:photos");
    lost.set_key(fmt::format("{:05}", count - i));
    lost.set_damage(gateway::data::DAMAGE_CORRUPT);
    REQUIRE(run(records.write({}, fmt::format("{}{}", gateway::data::kLostRecords, i), lost.SerializeAsString())));
  }
  const auto first = run(rig.control.lost_objects({}, "")).value();
  CHECK(first.at("items").as_array().size() == serve::kLostObjectsPerPage);
  CHECK(first.at("items").at(0).at("key") == "00001");
  CHECK(first.at("items").at(0).at("bucket") == "photos");
  const auto second = run(rig.control.lost_objects({}, std::string(first.at("next").as_string()))).value();
  CHECK(second.at("items").at(0).at("key") == "01001");
  CHECK_FALSE(second.contains("next"));
  CHECK(run(rig.control.lost_objects({}, "zz")).error().code == Errc::invalid);
  CHECK(serve::problems(rig.status()).front().message == "1001 objects are damaged");
  CHECK(serve::health(serve::problems(rig.status())) == serve::Health::error);
}

TEST_CASE("objects on nodes that are only off are not reported as lost") {
  RedundancyRig rig;
  gateway::data::LostObject listed;
  listed.set_key("key");
  listed.set_damage(gateway::data::DAMAGE_UNAVAILABLE);
  metadata::RecordFollower& records = rig.metadata.follower();
  REQUIRE(run(records.write({}, std::string(gateway::data::kLostRecords) + "1", listed.SerializeAsString())));
  rig.reports[5].up = false;
  CHECK(rig.problem("DATA_UNAVAILABLE"));
  CHECK_FALSE(rig.problem("OBJECTS_LOST"));
  rig.reports[0].drives[0].up = false;
  CHECK(rig.problem("OBJECTS_LOST"));
}

TEST_CASE("a deep scrub is shown as one") {
  RedundancyRig rig;
  REQUIRE(run(rig.control.start_deep_scrub({})));
  CHECK(rig.view().jobs.back().deep);
}

TEST_CASE("a plan shows the present as status does, also while a node is down") {
  RedundancyRig rig;
  rig.put({4, 2});
  serve::RaftGroupView& group = rig.reports[0].groups.emplace_back();
  group.leader = NodeId{1};
  group.term = 1;
  for (std::uint32_t n = 1; n <= 3; ++n) {
    group.members.push_back({NodeId{n}, serve::RaftRole::voter, 1});
    rig.reports[n - 1].metadata_copies = 2;
  }
  rig.reports[5].up = false;
  rig.reports[5].drives.clear();
  Change change;
  change.kind = ChangeKind::rebalance;
  const serve::Plan plan = rig.plan(change).value();
  const serve::ClusterView seen = rig.view();
  CHECK(serve::redundancy_text(seen, serve::redundancy_of(seen)) == "every object survives 1 node or 1 drive");
  CHECK(plan.before.survives == "1 node or 1 drive");
  CHECK(plan.after.survives == "1 node or 2 drives");
  CHECK(plan.before.usable == serve::cluster_json(seen).at("capacity").at("usableBytes").to_number<std::uint64_t>());
  CHECK(plan.after.usable == plan.before.usable);
}

}  // namespace gabion::test
