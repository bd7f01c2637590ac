// Lets a script play the engine of the sync client: each line of the input is a JSON command for a remote::Session, and gets one
// line of JSON as its answer. Ids and digests are in hexadecimal. Local files are in the root of the folder.
//
//   sync_driver '{"origin": ..., "disk": ..., "folder": ..., "state": ..., "access_key": ..., "secret_key": ...}'
#include <fmt/format.h>

#include <atomic>
#include <boost/json.hpp>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <map>
#include <string>

#include "client/sync/platform/linux/linux_files.h"
#include "client/sync/platform/marker.h"
#include "client/sync/remote/responses.h"
#include "client/sync/remote/session.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

std::string text(const json::object& object, std::string_view name) {
  return object.contains(name) ? json::value_to<std::string>(object.at(name)) : std::string();
}

std::string raw(const json::object& object, std::string_view name) {
  const std::string digits = text(object, name);
  return hex_decode(digits).value_or(digits);
}

std::uint64_t number(const json::object& object, std::string_view name, std::uint64_t otherwise = 0) {
  return object.contains(name) ? object.at(name).to_number<std::uint64_t>() : otherwise;
}

json::object error_json(const Error& error) { return {{"error", to_string(error.code)}, {"message", error.message}}; }

json::array nodes_json(const std::vector<RemoteNode>& nodes) {
  json::array out;
  for (const RemoteNode& node : nodes) {
    out.push_back({{"node", id_text(node.id)},
                   {"parent", id_text(node.parent)},
                   {"name", node.name},
                   {"deleted", node.deleted},
                   {"revision", node.revision},
                   {"content", node.content},
                   {"digest", hex_encode(as_bytes(node.digest))},
                   {"size", node.size},
                   {"mtime_ns", node.attributes.mtime_ns},
                   {"executable", node.attributes.executable}});
  }
  return out;
}

class Driver {
 public:
  explicit Driver(const json::object& settings)
      : files_(make_linux_files({text(settings, "folder"), "marker", "test"}, clock_)),
        session_(options_of(settings), *files_, traffic_, clock_, rng_) {
    create_marker(text(settings, "folder"), "marker").value();
    files_->check_root().value();
  }

  json::value answer(const json::object& command) {
    const std::string verb = text(command, "do");
    if (verb == "list") return list(text(command, "page"));
    if (verb == "changes") return changes(text(command, "cursor"));
    if (verb == "has_news") return session_.feed().has_news(text(command, "cursor"));
    if (verb == "new_id") return json::string(id_text(session_.feed().new_id()));
    if (verb == "take_finished") return take_finished();
    if (verb == "start") start(command.at("jobs").as_array());
    if (verb == "cancel") session_.jobs().cancel(command.at("key").as_int64());
    if (verb == "limit") traffic_.set_limit(Direction::up, number(command, "up"));
    if (verb == "limit") traffic_.set_limit(Direction::down, number(command, "down"));
    json::array transfers;
    for (const Transfer& each : session_.transfers()) transfers.push_back({{"path", each.path}, {"done", each.done}});
    return {{"up", traffic_.bytes(Direction::up)},
            {"down", traffic_.bytes(Direction::down)},
            {"wakes", wakes_.load()},
            {"transfers", transfers}};
  }

 private:
  SessionOptions options_of(const json::object& settings) {
    SessionOptions options;
    options.server = {text(settings, "origin"),        text(settings, "access_key"), text(settings, "secret_key"),
                      text(settings, "session_token"), text(settings, "ca_file"),    text(settings, "proxy")};
    options.disk = text(settings, "disk");
    options.state_folder = text(settings, "state");
    options.wake = [this] { ++wakes_; };
    options.abandon_after = std::chrono::milliseconds(number(settings, "abandon_ms", 600'000));
    return options;
  }

  json::object list(const std::string& token) {
    const auto page = session_.feed().list(token);
    if (!page) return error_json(page.error());
    return {{"nodes", nodes_json(page->nodes)}, {"next", page->next}, {"cursor", page->cursor}};
  }

  json::object changes(const std::string& cursor) {
    const auto page = session_.feed().changes(cursor);
    if (!page) return error_json(page.error());
    const bool is_foreign = page->refusal == FeedPage::Refusal::foreign;
    return {{"nodes", nodes_json(page->changes)}, {"more", page->more}, {"cursor", page->cursor}, {"foreign", is_foreign}};
  }

  void start(const json::array& described) {
    using enum Job::Action;
    const std::map<std::string, Job::Action> actions{{"hash", hash},     {"download", download}, {"make_folder", make_folder},
                                                     {"upload", upload}, {"move", move},         {"remove", remove}};
    const std::vector<Entry> entries = files_->list(root_, 1).value();
    std::map<std::string, Stamp> stamps;
    for (const Entry& entry : entries) stamps[entry.name] = entry.stamp;
    std::vector<Job> jobs(described.size());
    for (std::size_t i = 0; i < jobs.size(); ++i) {
      const json::object& given = described[i].as_object();
      Job& job = jobs[i];
      job.action = actions.at(text(given, "action"));
      job.key = given.at("key").as_int64();
      job.file = {text(given, "file"), Kind::file, stamps[text(given, "file")]};
      job.node = raw(given, "node");
      job.revision = text(given, "revision");
      job.content = text(given, "content");
      job.digest = raw(given, "digest");
      job.replaced_digest = raw(given, "replaced_digest");
      job.size = number(given, "size");
      job.parent = raw(given, "parent");
      job.name = text(given, "name");
      job.path = text(given, "path");
      job.deletion = text(given, "deletion");
    }
    session_.jobs().start(std::move(jobs));
  }

  // A download appears in the folder with a name of its own.
  json::object take_finished() {
    json::object out;
    for (const FinishedJob& job : session_.jobs().take_finished()) {
      json::object& result = out[std::to_string(job.key)].emplace_object();
      if (!job.result) {
        result = error_json(job.result.error());
        continue;
      }
      result["digest"] = hex_encode(as_bytes(job.result->digest));
      if (job.result->staged.name.empty()) continue;
      const std::string name = fmt::format("download-{}", job.key);
      files_->place(job.result->staged, {}, root_, name).value();
      result["file"] = name;
    }
    return out;
  }

  const Seen root_{"", Kind::folder, {}};
  RealClock clock_;
  SystemRng rng_;
  Traffic traffic_{clock_};
  std::atomic<std::uint64_t> wakes_ = 0;
  std::unique_ptr<LocalFiles> files_;
  Session session_;
};

}  // namespace
}  // namespace gabion::sync::remote

// NOLINTNEXTLINE(bugprone-exception-escape): a wrong command ends the test
int main(int count, char** arguments) {
  namespace json = boost::json;
  if (count != 2) return 2;
  std::signal(SIGPIPE, SIG_IGN);
  gabion::sync::remote::Driver driver(json::parse(arguments[1]).as_object());
  for (std::string line; std::getline(std::cin, line);) {
    fmt::print("{}\n", json::serialize(driver.answer(json::parse(line).as_object())));
    std::fflush(stdout);
  }
  return 0;
}
