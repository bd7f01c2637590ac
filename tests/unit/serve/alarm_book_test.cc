#include "server/notices/alarm_book.h"

#include <boost/asio/thread_pool.hpp>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "common/async.h"
#include "common/encoding.h"
#include "metadata/level.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/health/checklist.h"
#include "server/admin/health/cluster_health.h"
#include "server/notices/alarms.h"
#include "server/notices/announcer.h"
#include "server/notices/mail.h"
#include "server/notices/webhook.h"
#include "tests/unit/admin/fake_control.h"

namespace gabion::serve {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

Problem drive_down(Health severity = Health::warn, const std::string& name = "n1/a") {
  return {severity, "DRIVE_DOWN", name + " is down", "replace it", name};
}

// Two nodes in each of three zones, each node in a rack of its own: n1 and n4 are in zone-a.
ClusterView zoned_view(std::initializer_list<int> down = {}, std::initializer_list<int> awaited = {}) {
  ClusterView view = test::example_view();
  view.jobs.clear();
  view.repair.waiting_blocks = down.size() + awaited.size();
  for (int i = 0; i < 6; ++i) {
    NodeView& node = view.nodes[i];
    DriveView& drive = view.drives[i];
    node.domain = {std::string("zone-") + "abc"[i % 3], fmt::format("rack-{}", i + 1)};
    node.out = node.awaited = drive.out = drive.awaited = std::ranges::count(awaited, i + 1) != 0;
    node.up = drive.up = !node.out && std::ranges::count(down, i + 1) == 0;
  }
  view.data_shards = 2;  // so that writes continue without a zone
  return view;
}

Observation zones(std::initializer_list<int> down = {}, std::initializer_list<int> awaited = {}) {
  return observe_health(zoned_view(down, awaited));
}

class WatchedCluster {
 public:
  // The news of each message while this is seen for so long.
  std::vector<std::string> sees(const Observation& seen, Duration span) {
    constexpr std::chrono::seconds kStep(15);
    std::vector<std::string> out;
    for (const TimePoint end = now_ + span; now_ < end; now_ += kStep, wall += 15'000'000) {
      const AlarmMessage message = book.update(reported, seen, std::chrono::seconds(kAlarmDelayDefault), now_, wall);
      if (!message.items().empty()) {
        out.emplace_back();
        subject = alarm_mail(message).subject;
      }
      for (const AlarmMessage::Item& item : message.items()) {
        out.back() += (out.back().empty() ? "" : ", ") + AlarmMessage::State_Name(item.state()) + " " + item.code();
      }
    }
    return out;
  }

  AlarmBook book;
  AlarmBook::Alarms reported;
  std::string subject;  // of the latest message
  WallMicros wall = 1'800'000'000'000'000;

 private:
  TimePoint now_;
};

using Messages = std::vector<std::string>;

}  // namespace

TEST_CASE("a problem is reported when it has lasted, when it gets worse, daily as an error, and when it ends") {
  WatchedCluster cluster;
  CHECK(cluster.sees({{drive_down()}}, minutes(2)).empty());
  CHECK(cluster.sees({}, minutes(1)).empty());
  CHECK(cluster.sees({{drive_down()}}, minutes(4)) == Messages{"BEGAN DRIVE_DOWN"});
  cluster.book = AlarmBook();  // another leader
  CHECK(cluster.sees({{drive_down()}}, hours(50)).empty());
  const Problem other = drive_down(Health::warn, "n1/b");
  CHECK(cluster.sees({{other}}, minutes(4)) == Messages{"BEGAN DRIVE_DOWN, ENDED DRIVE_DOWN"});
  CHECK(cluster.sees({{drive_down()}}, minutes(4)) == Messages{"BEGAN DRIVE_DOWN, ENDED DRIVE_DOWN"});
  CHECK(cluster.sees({{drive_down(Health::error)}}, hours(49)) ==
        Messages{"WORSE DRIVE_DOWN", "REMINDER DRIVE_DOWN", "REMINDER DRIVE_DOWN"});
  cluster.wall -= 400 * 86'400'000'000ULL;
  CHECK(cluster.sees({{drive_down(Health::error)}}, hours(23)).size() == 1);
  CHECK(cluster.sees({{}, {"DRIVE_"}}, hours(1)).empty());
  CHECK(cluster.sees({}, minutes(15)) == Messages{"ENDED DRIVE_DOWN"});
}

TEST_CASE("problems that come together or follow each other share a message") {
  WatchedCluster cluster;
  const Problem backup{Health::warn, "BACKUP_FAILING", "it waits", "look"},
      repair{Health::warn, "REPAIR_WAITING", "9 blocks", "", "", Ends::by_itself};
  CHECK(cluster.sees({{drive_down()}}, minutes(1)).empty());
  CHECK(cluster.sees({{repair, drive_down(), backup}}, minutes(30)) ==
        Messages{"BEGAN DRIVE_DOWN, BEGAN BACKUP_FAILING, OPEN REPAIR_WAITING"});
  const Problem out{Health::warn, "DRIVE_OUT", "n1/a was marked out", "replace it", "n1/a"};
  CHECK(cluster.sees({{repair, out, backup}}, minutes(10)) ==
        Messages{"WORSE DRIVE_OUT, OPEN REPAIR_WAITING, OPEN BACKUP_FAILING"});
  CHECK(cluster.sees({{repair, out, backup}}, minutes(30)).at(0).starts_with("BEGAN REPAIR_WAITING"));
}

TEST_CASE("a problem that keeps coming back does not flood") {
  for (const int period : {1, 4, 10, 30, 60, 120}) {
    WatchedCluster cluster;
    std::size_t messages = 0;
    for (int passed = 0; passed < 48 * 60; passed += 2 * period) {
      messages += cluster.sees({{drive_down()}}, minutes(period)).size() + cluster.sees({}, minutes(period)).size();
    }
    INFO(period);
    CHECK(messages <= 7);
    CHECK((messages == 0) == (period == 1));
  }
}

TEST_CASE("a problem that is there most of the time is reported") {
  WatchedCluster cluster;
  std::size_t messages = 0;
  for (int i = 0; i < 100; ++i)
    messages += cluster.sees({{drive_down()}}, minutes(2)).size() + cluster.sees({}, minutes(1)).size();
  CHECK(messages == 1);
}

TEST_CASE("health names the widest domain whose nodes are all down, first, and each node with its address") {
  const auto lines = [](const ClusterView& view) {
    Messages out;
    for (const Problem& problem : problems(view)) {
      if (problem.code.name().ends_with("_DOWN")) out.push_back(problem.message);
    }
    return out;
  };
  CHECK(lines(zoned_view({5})) ==
        Messages{"zone-b/rack-5 is down: n5 (10.0.0.5:9002)", "n5 is down for 12m (10.0.0.5:9002 in zone-b/rack-5)"});
  CHECK(lines(zoned_view({}, {2, 5})) == Messages{"zone-b is down: n2 (10.0.0.2:9002), n5 (10.0.0.5:9002)"});
  CHECK(problems(zoned_view({2, 5})).front().subject == "zone-b");
  const std::vector<Problem> unreadable = problems(zoned_view({2, 5, 6}));
  CHECK((unreadable[0].subject == "zone-b" && unreadable[1].subject == "zone-c/rack-6" && health(unreadable) == Health::error));

  ClusterView view = zoned_view({5}, {2});
  view.nodes[1].awaited = false;  // an operator has given it up
  view.nodes[1].domain[0] = view.nodes[4].domain[0] = "\x1b[2J";
  CHECK(lines(view).front() == "\\x1b[2J is down: n5 (10.0.0.5:9002)");
  for (NodeView& node : view.nodes) node.domain.clear();
  CHECK(lines(view) == Messages{"n5 is down for 12m (10.0.0.5:9002)"});
}

TEST_CASE("nodes that the cluster has marked out and awaits stay in the counts") {
  ClusterView view = zoned_view({}, {2, 5});
  view.nodes[1].awaited = view.drives[1].awaited = false;
  const boost::json::object status = cluster_json(view);
  for (const auto& [name, count] :
       {std::pair("nodes", 5), {"nodesUp", 4}, {"awaitedNodes", 1}, {"drives", 5}, {"drivesUp", 4}, {"awaitedDrives", 1}}) {
    INFO(name);
    CHECK(status.at(name) == count);
  }
}

TEST_CASE("the doctor has one finding for the nodes that share it") {
  ClusterSurvey survey{zoned_view({2, 5}), {}, {}};
  for (const NodeView& node : survey.view.nodes) {
    survey.nodes.push_back({.id = node.id, .setup = {}});
    if (node.up) survey.nodes.back().setup.emplace().open_files_needed = 1000;
  }
  std::map<std::string, std::string> messages;
  for (const doc::Check& check : evaluate_checklist(survey)) {
    for (const doc::CheckFinding& finding : check.findings)
      CHECK(messages.emplace(check.name + " " + finding.code, finding.message).second);
  }
  CHECK(messages["tls NODE_SILENT"] == "n2, n5 do not answer");
  CHECK(messages["open-files OPEN_FILE_LIMIT"].starts_with("n1, n3, n4, n6 may open"));
  CHECK(messages["health NODE_DOWN"].find("; n5 is down") != std::string::npos);
}

TEST_CASE("the doctor warns of an unfinished upgrade only once every node has the new program") {
  ClusterSurvey survey{zoned_view({}, {2}), {}, {}};
  survey.view.upgrade_unfinished = true;
  for (const NodeView& node : survey.view.nodes) {
    survey.nodes.push_back({.id = node.id, .setup = {}});
    if (!node.out) survey.nodes.back().setup.emplace().level_max = metadata::kNewestLevel;
  }
  const auto state = [&] {
    const std::vector<doc::Check> checks = evaluate_checklist(survey);
    return std::ranges::find(checks, "upgrade", &doc::Check::name)->state;
  };
  CHECK(state() == doc::CheckState::warn);
  survey.nodes.back().setup->level_max.reset();
  CHECK(state() == doc::CheckState::ok);
  survey.nodes.back().setup.reset();
  CHECK(state() == doc::CheckState::ok);
}

TEST_CASE("the outage of a zone makes one message when it begins and one when it ends") {
  WatchedCluster cluster;
  if (GENERATE(false, true)) {  // one of its nodes keeps failing, so its alarms take longer to end
    cluster.sees(zones({2}), minutes(5));
    cluster.sees(zones(), minutes(5));
  }
  CHECK(cluster.sees(zones({2}), minutes(2)).empty());
  CHECK(cluster.sees(zones({2, 5}), minutes(8)) == Messages{"BEGAN DOMAIN_DOWN, BEGAN NODE_DOWN, BEGAN NODE_DOWN"});
  CHECK(cluster.subject.ends_with("New warning: zone-b is down: n2 (10.0.0.2:9002), n5 (10.0.0.5:9002)"));
  CHECK(cluster.sees(zones({5}, {2}), minutes(5)).empty());
  cluster.book = AlarmBook();  // another leader
  CHECK(cluster.sees(zones({}, {2, 5}), hours(3)).empty());
  CHECK(cluster.sees(zones({}, {2}), minutes(2)).empty());
  CHECK(cluster.sees(zones(), hours(3)) == Messages{"ENDED DOMAIN_DOWN, ENDED NODE_DOWN, ENDED NODE_DOWN"});
  CHECK(cluster.subject.ends_with("] Resolved: zone-b is up again: n2 (10.0.0.2:9002), n5 (10.0.0.5:9002)"));
}

TEST_CASE("a second failure during the outage of a zone is reported") {
  WatchedCluster cluster;
  CHECK(cluster.sees(zones({2, 5}), minutes(5)).size() == 1);
  ClusterView view = zoned_view({2, 5});
  view.drives[5].used = view.drives[5].capacity;
  CHECK(cluster.sees(observe_health(view), minutes(4)) ==
        Messages{"BEGAN DRIVE_NEARLY_FULL, OPEN DOMAIN_DOWN, OPEN NODE_DOWN, OPEN NODE_DOWN"});
  CHECK(cluster.sees(zones({2, 5}), minutes(4)).at(0).starts_with("ENDED DRIVE_NEARLY_FULL"));
  CHECK(cluster.subject.find("] DATA AT RISK. Still open: zone-b is down") != std::string::npos);
  CHECK(cluster.sees(zones({2, 5, 6}), minutes(4)).size() == 1);
  CHECK(cluster.subject.find("New error: zone-c/rack-6 is down") != std::string::npos);
}

TEST_CASE("the alarm of a drive does not end because its node is off") {
  WatchedCluster cluster;
  ClusterView view = zoned_view();
  view.drives[4].up = false;
  CHECK(cluster.sees(observe_health(view), minutes(4)) == Messages{"BEGAN DRIVE_DOWN"});
  CHECK(cluster.sees(zones({}, {5}), hours(1)) == Messages{"BEGAN DOMAIN_DOWN, BEGAN NODE_OUT"});
}

TEST_CASE("a node that keeps restarting delays other alarms only for a while") {
  WatchedCluster cluster;
  Observation restarting = zones({2});
  restarting.problems.push_back(drive_down());
  std::size_t messages = 0;
  for (int i = 0; i < 10; ++i) {
    messages += cluster.sees(restarting, std::chrono::seconds(15)).size();
    messages += cluster.sees({{drive_down()}}, std::chrono::seconds(45)).size();
  }
  CHECK(messages == 1);
}

TEST_CASE("the wording of a problem changes no alarm's key or delay") {
  ClusterView view = zoned_view({}, {2, 5});
  view.drives[0].name = "n1/Data 1";
  view.drives[0].incomplete = true;
  view.drives[2].up = false;
  view.stored.counted = false;
  const auto alarms_with = [&view](const std::string& before, const std::string& after) {
    Observation seen{problems(view)};
    for (Problem& problem : seen.problems) {
      problem.message.insert(0, before).append(after);
      problem.action.insert(0, before).append(after);
    }
    WatchedCluster cluster;
    cluster.sees(seen, hours(2));
    std::map<std::string, WallMicros> out;
    for (const Alarm& alarm : cluster.reported) out[alarm.key()] = alarm.reported_us();
    return out;
  };
  const auto plain = alarms_with("", "");
  CHECK(plain.at("DRIVE_INCOMPLETE n1/Data 1") > plain.at("NODE_DOWN n2"));
  CHECK(alarms_with("", "; see the manual") == plain);
  CHECK(alarms_with("wait, ", "") == plain);
}

TEST_CASE("what release 0.5.0 has reported is neither resolved nor repeated") {
  WatchedCluster cluster;
  const auto store = [&cluster](const char* key, std::uint32_t count, const char* message) {
    Alarm& alarm = *cluster.reported.Add();
    alarm.set_key(key);
    alarm.set_count(count);
    alarm.set_message(message);
  };
  store("NODE_DOWN n2", 2, "n2 was marked out");
  store("NODE_DOWN n5", 1, "n5 is down for 3m");
  store("DRIVE_DOWN n1/Data", 1, "n1/Data 5 (/media/Data 5) is down");
  Observation seen = zones({5}, {2});
  seen.problems.push_back(drive_down(Health::warn, "n1/Data 5"));
  CHECK(cluster.sees(seen, hours(2)).empty());
  seen.problems.push_back(drive_down(Health::warn, "n1/Data"));
  CHECK(cluster.sees(seen, minutes(4)).size() == 1);
  seen.problems.back() = drive_down(Health::warn, "n1/Data 6");
  CHECK(cluster.sees(seen, minutes(4)).at(0).starts_with("BEGAN DRIVE_DOWN, ENDED DRIVE_DOWN"));
}

TEST_CASE("a lost quorum is reported by the node that has run the longest, unless another has a quorum") {
  RealClock clock;
  test::FakeControl control;
  control.self_node = NodeId{2};
  asio::thread_pool thread(1);
  const auto reports = [&](std::uint32_t peer, int started_later, bool has_quorum) {
    AdminAnswer answer;
    answer.body = fmt::format(R"({{"hasQuorum":{},"startedMicros":{}}})", has_quorum, control.started() + started_later);
    const AskNode ask = [&answer](Context, NodeId, AdminRequest) -> task<Result<AdminAnswer>> { co_return answer; };
    return block_on(thread.get_executor(), reports_outage(AlarmState(), control, ask, clock, {NodeId{peer}}));
  };
  CHECK(reports(1, 1, false));
  CHECK(!reports(3, -1, false));
  CHECK(reports(1, 0, false) != reports(3, 0, false));
  CHECK(!reports(3, 1, true));
}

TEST_CASE("both of DingTalk's hosts are recognized") {
  CHECK(webhook_format_at("oapi.dingtalk.com") == "dingtalk");
  CHECK(webhook_format_at("oapi.dingtalk.io") == "dingtalk");
}

TEST_CASE("names stay text in chat messages, which fit the service") {
  AlarmMessage message;
  for (int i = 0; i < 30; ++i) {
    message.add_items()->set_message("<!channel> <at user_id=\"all\"> & \r\n\xff" + std::string(100, 'x') + "硬盘硬盘硬盘硬盘");
  }
  for (const std::string_view format : kWebhookFormats) {
    AlarmSettings::Webhook webhook;
    webhook.set_format(std::string(format));
    const curl::Request request = webhook_request(webhook, message, 0);
    INFO(format);
    CHECK(is_valid_utf8(request.body));
    for (const curl::Header& header : request.headers) CHECK(header.value.find_first_of("\r\n") == std::string::npos);
    if (format != "json" && format != "ntfy") CHECK(request.body.find('<') == std::string::npos);
    if (format == "ntfy") CHECK(request.body.size() <= 4096);
    if (format == "wecom") CHECK(request.body.size() <= 2048 + 200);  // with the JSON around the text
  }
}

}  // namespace gabion::serve
