#include <catch2/catch_test_macros.hpp>

#include "client/sync/app/display.h"
#include "client/sync/app/progress.h"
#include "client/sync/app/report.h"
#include "client/sync/app/settings.h"
#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "common/bytes.h"

using namespace gabion;
using namespace gabion::sync;
using namespace gabion::sync::app;

TEST_CASE("speeds and times are read as people type them") {
  CHECK(*parse_rate("1.5MB") == 1'500'000);
  CHECK(*parse_rate(" 500 kib/s ") == 512'000);
  CHECK(*parse_rate("2M") == 2 * MiB);
  CHECK(*parse_rate("20 Mbit/s") == 2'500'000);
  CHECK(*parse_rate("8Mbps") == 1'000'000);
  CHECK(*parse_rate("40960") == 40960);
  for (const char* none : {"0", "Off", "", "0MB"}) CHECK(*parse_rate(none) == 0);
  for (const char* bad : {"MB", "-1MB", "1,5MB", "1.2.3MB", "5", "0.0001kB", "1e9", "9999999PB", "1 MB each"})
    CHECK(!parse_rate(bad));

  CHECK(*parse_expiry("30") == 30 * 86'400);
  CHECK(*parse_expiry("1.5 Hours") == 5400);
  CHECK(*parse_expiry("2w") == 14 * 86'400);
  for (const char* bad : {"", "0", "soon", "3 months", "101y"}) CHECK(!parse_expiry(bad));
}

TEST_CASE("paths are compared by whole names") {
  CHECK(path_below("/a/b", "/a/b/c/d") == "c/d");
  CHECK(path_below("/a/b", "/a/b") == "");
  CHECK(path_below("/", "/a") == "a");
  CHECK(!path_below("/a/b", "/a/bc"));
  CHECK(!path_below("a/b", "a"));
  CHECK(expand_home("~/x", "/home/me") == "/home/me/x");
  CHECK(expand_home("~$report.doc", "/home/me") == "~$report.doc");
  CHECK(*parse_relative_path("./Photos//2026/") == "Photos/2026");
  for (const char* bad : {"", "/", "a/../..", "\xff"}) CHECK(!parse_relative_path(bad));
}

TEST_CASE("no name can control a terminal or break JSON") {
  CHECK(printable("报告 🎉 é") == "报告 🎉 é");
  CHECK(printable("a\x1b[2J\n\x7f\xe9\xf0\x9f") == R"(a\x1b[2J\x0a\x7f\xe9\xf0\x9f)");
  CHECK(printable("\xc2\x9b\xe2\x80\xa8") == R"(\u009b\u2028)");
  CHECK(json_text("\"\xe9\x7f\n报") == R"("\"\ufffd\u007f\n报")");
}

TEST_CASE("settings and keys survive being saved") {
  Settings settings;
  REQUIRE(settings.set_option("upload-limit", "1.5MB"));
  REQUIRE(settings.set_option("proxy", "http://proxy:3128"));
  const std::string id(32, 'a');
  settings.folders.push_back({id, "/home/me/\"报告\"\n'\\", "https://host:9000", "team", true, {"a\tb", "c/[d]"}});
  settings.keys.push_back({"https://host:9000", "", "acme/me", "LOGIN", "one"});
  settings.keys.push_back({"https://host:9000", id, "", "OWN", "two"});
  Settings loaded;
  REQUIRE(parse_settings(render_settings(settings), loaded));
  REQUIRE(parse_keys(render_keys(settings), loaded));
  CHECK((loaded == settings));
  CHECK(loaded.server(loaded.folders[0])->access_key == "OWN");
  CHECK(render_settings(settings).find("LOGIN") == std::string::npos);
}

TEST_CASE("settings that were edited by hand are checked") {
  const auto error_of = [](const std::string& text) {
    Settings settings;
    const Result<> parsed = parse_settings(text, settings);
    return parsed ? "" : parsed.error().message;
  };
  const auto folder = [](char id, const std::string& path) {
    return "[[folder]]\nid = '" + std::string(32, id) + "'\nurl = 'host/disk'\npath = '" + path + "'\n";
  };
  CHECK(error_of("\xef\xbb\xbfupload-limit = 50000\r\n" + folder('a', "/a") + folder('b', "/ab")).empty());
  CHECK(error_of("\nproxy = ").starts_with("Line 2"));
  CHECK(error_of("uplaod-limit = '1MB'").starts_with("There is no setting"));
  CHECK(error_of(folder('a', "/a") + "pasued = true").ends_with("\"pasued\"."));
  CHECK(error_of(folder('.', "/a")).starts_with("The id"));
  CHECK(error_of(folder('a', "/a") + folder('b', "/a/b")).starts_with("The folders /a and /a/b overlap"));
}

TEST_CASE("the time left follows the recent speed") {
  ProgressMeter meter;
  const auto at = [](int seconds) { return TimePoint(std::chrono::seconds(seconds)); };
  CHECK(!meter.measure({at(0), {1, 10'000}, 0, 0}).seconds_left);
  Progress progress;
  for (int second = 1; second <= 20; ++second)
    progress = meter.measure({at(second), {1, 10'000 - 100U * second}, 100U * second, 0});
  CHECK(progress.upload_rate == 100);
  CHECK(progress.done_bytes == 2000);
  CHECK(progress.seconds_left == 80);
  for (int second = 21; second <= 40; ++second) progress = meter.measure({at(second), {1, 8000}, 2000, 0});
  CHECK(!progress.seconds_left);

  CHECK(meter.measure({at(41), {}, 2000, 0}).done_bytes == 0);
  meter.measure({at(50), {300, 0}, 0, 0});
  CHECK(meter.measure({at(51), {200, 0}, 0, 0}).seconds_left == 2);
}

TEST_CASE("the part that a transfer had done before a pause does not shorten the time left") {
  ProgressMeter meter;
  const auto at = [](int seconds) { return TimePoint(std::chrono::seconds(seconds)); };
  meter.measure({at(0), {1, 100'000}, 0, 0});
  meter.measure({at(1), {1, 9'900}, 0, 100});
  CHECK(meter.measure({at(2), {1, 9'800}, 0, 200}).seconds_left == 98);
}

TEST_CASE("only a missing or refused key counts as being signed out") {
  const auto kind = [](Error obstacle) {
    Report report;
    report.status.phase = Phase::stopped;
    report.status.obstacle = std::move(obstacle);
    const auto folder = folder_json({}, report, State::stopped);
    return folder.contains("obstacle") ? std::string(text_of(folder, "obstacle")) : std::string();
  };
  CHECK(kind({Errc::denied, "the drive is read-only"}).empty());
  CHECK(kind({Errc::denied, "revoked", {.reason = "InvalidAccessKeyId"}}) == "signed_out");
  CHECK(kind(Settings().server(FolderSettings()).error()) == "signed_out");
}

TEST_CASE("the status says what a folder waits for, and shows each item once") {
  Report report;
  Status& status = report.status;
  const auto folder = [&] { return folder_json({}, report, state_of(report, false, true)); };
  const auto summary = [&] { return text_of(folder(), "state") + ": " + text_of(folder(), "message"); };
  status.phase = Phase::idle;
  status.waiting = {1, {{"db", "open"}}};
  CHECK(summary() == "waiting: Waiting to sync 1 item.");

  const Problem moved{"a", "moved", Hold::moved_away}, unignored{"b", "ignored", Hold::unignored};
  status.withheld = {301, {moved}};
  status.failures = {300, {moved}};
  status.unsyncable = {2, {unignored, {"c", "link"}}};
  CHECK(summary() == "failed: Waiting for your decision on 301 items.");
  status.failures = {301, {moved, {"d", "unreadable"}}};
  CHECK(summary() == "failed: 1 item could not be synced.");
  CHECK(number_of(folder().at("failures"), "count") == 301);
  const std::vector<std::string> lines = {"  Waiting for your decision (301):",
                                          "    a: moved",
                                          "    and 300 more",
                                          "  Failed (1):",
                                          "    d: unreadable",
                                          "  Waiting (1):",
                                          "    db: open",
                                          "  Cannot be synced (1):",
                                          "    c: link"};
  CHECK(detail_lines(folder(), 10) == lines);

  Report later;
  later.last_run = parse_last_run(render_last_run(report, 0));
  const boost::json::object recorded = folder_json({}, later, State::off);
  CHECK(detail_lines(recorded, 10) == lines);
  CHECK(text_of(recorded.at("withheld").at("first").at(0), "cause") == "moved_away");

  status.held_on_server = {200, {{"e", ""}}};
  CHECK(summary() == "held: Waiting for your decision on 200 deletions.");
  status.held_on_server.first.push_back({"f", "older"});
  CHECK(summary() == "held: Waiting for your decision on 200 changes.");
}

TEST_CASE("a stored last run without the lists of withheld and waiting items is understood") {
  Report report;
  report.last_run = parse_last_run(R"({"ended": 1, "message": "", "unsyncable": {"count": 0, "first": []},
                                      "failures": {"count": 1, "first": [{"path": "a", "reason": "b"}]}})");
  const boost::json::object folder = folder_json({}, report, State::off);
  CHECK(detail_lines(folder, 10) == std::vector<std::string>{"  Failed (1):", "    a: b"});
}
