#include "client/sync/app/folders.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <set>
#include <thread>
#include <utility>

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

Response decide_on_deletions(Engine& engine, bool approve) {
  const Status before = engine.status();
  TRY_OK(approve ? engine.approve_deletes() : engine.reject_deletes());
  json::object out{{"count", before.held_on_server.count + before.held_locally.count}};
  if (holds_older_versions(before)) out["has_older_versions"] = true;
  return out;
}

Response keep_path(mount::OnDemand* folder, const std::string& path, mount::Keep how) {
  if (folder == nullptr) return Error(Errc::invalid, "The folder keeps all its files, as it was added without --on-demand.");
  TRY(const QueueSize staying, folder->keep(path, how));
  return json::object{{"items", staying.items}, {"bytes", staying.bytes}};
}

Response act_on_folder(const Request& request, Engine& engine, mount::OnDemand* on_demand) {
  if (request.command == Request::Command::pin) return keep_path(on_demand, request.path, mount::Keep::pin);
  if (request.command == Request::Command::unpin) return keep_path(on_demand, request.path, mount::Keep::unpin);
  if (request.command == Request::Command::free) return keep_path(on_demand, request.path, mount::Keep::free);
  if (request.command == Request::Command::release) {
    TRY(const bool has_released, engine.release(request.path));
    return json::object{{"released", has_released}};
  }
  if (request.command != Request::Command::why) return decide_on_deletions(engine, request.command == Request::Command::approve);
  Explanation explanation = engine.explain(request.path);
  const std::string presence = on_demand != nullptr ? on_demand->describe(request.path) : "";
  if (!presence.empty()) explanation.state += " " + presence;
  return json::object{{"state", explanation.state}, {"events", events_json(explanation.events)}};
}

json::object progress_json(const Progress& progress) {
  json::object out{{"done_bytes", progress.done_bytes},           {"remaining_bytes", progress.remaining.bytes},
                   {"remaining_items", progress.remaining.items}, {"upload_rate", progress.upload_rate},
                   {"download_rate", progress.download_rate},     {"seconds_left", nullptr}};
  if (progress.seconds_left) out["seconds_left"] = *progress.seconds_left;
  return out;
}

json::array servers_json(const Settings& settings) {
  std::set<std::string> origins;
  for (const AccessKey& key : settings.keys) origins.insert(key.origin);
  json::array servers;
  for (const std::string& origin : origins) {
    const AccessKey* login = settings.login_at(origin);
    servers.push_back(json::object{{"url", origin}, {"user", login != nullptr ? login->user : ""}});
  }
  return servers;
}

}  // namespace

Folders::Folders(const Profile& profile, bool is_daemon, std::function<void()> wake, bool mounts)
    : surroundings_{profile, clock_, rng_, traffic_, siblings_, is_daemon, std::move(wake), mounts} {}

Folders::~Folders() {
  for (const auto& worker : workers_) worker->stop();
}

Result<> Folders::reload() {
  TRY(settings_, surroundings_.profile.load());
  meter_ = {};  // what a paused folder has left to do is not progress
  traffic_.set_limit(remote::Direction::up, settings_.upload_limit);
  traffic_.set_limit(remote::Direction::down, settings_.download_limit);
  const Siblings::Member coming(siblings_, {}, [] {}, clock_.now());  // the workers wait for it, and so for each other
  std::vector<std::unique_ptr<Worker>> kept(settings_.folders.size());
  for (auto& worker : workers_) {
    const auto fitting = std::ranges::find_if(settings_.folders, [&](const auto& each) { return worker->fits(settings_, each); });
    if (fitting == settings_.folders.end()) {
      worker->stop();
    } else {
      kept[static_cast<std::size_t>(fitting - settings_.folders.begin())] = std::move(worker);
    }
  }
  workers_ = std::move(kept);
  std::erase_if(on_demand_,
                [&](const auto& each) { return std::ranges::count(settings_.folders, each.first, &FolderSettings::id) == 0; });
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    const FolderSettings& folder = settings_.folders[i];
    if (!workers_[i]) workers_[i] = std::make_unique<Worker>(surroundings_, settings_, folder, on_demand_[folder.id]);
  }
  return {};
}

json::object Folders::status() {
  json::array folders;
  State overall = State::empty;
  bool is_all_synced = !workers_.empty();
  Sample sample{clock_.now(), {}, traffic_.bytes(remote::Direction::up), traffic_.bytes(remote::Direction::down)};
  for (const auto& worker : workers_) {
    const Report report = worker->report();
    const FolderSettings folder = worker->folder();
    const State state = state_of(report, folder.paused, surroundings_.is_daemon);
    overall = std::min(overall, state);
    is_all_synced &= is_up_to_date(report.status, state);
    folders.push_back(folder_json(folder, report, state));
    if (const AccessKey* key = settings_.key_of(folder)) folders.back().as_object()["user"] = key->user;
    if (state != State::scanning && state != State::syncing) continue;
    sample.remaining.items += report.status.remaining.items;
    sample.remaining.bytes += report.status.remaining.bytes;
  }
  json::object out;
  out["running"] = surroundings_.is_daemon;
  out["state"] = name_of(overall);
  out["up_to_date"] = is_all_synced;
  out["servers"] = servers_json(settings_);
  out["progress"] = progress_json(meter_.measure(sample));
  out["upload_limit"] = settings_.upload_limit;
  out["download_limit"] = settings_.download_limit;
  out["sent_bytes"] = sample.sent;
  out["received_bytes"] = sample.received;
  out["folders"] = std::move(folders);
  return out;
}

void Folders::answer(const Request& request, Reply reply) {
  if (request.command == Request::Command::status) return reply(status());
  if (request.command == Request::Command::reload) {
    if (const auto reloaded = reload(); !reloaded) return reply(reloaded.error());
    return reply(json::object());
  }
  if (request.command == Request::Command::report || request.command == Request::Command::refresh) {
    const auto action = [command = request.command](Engine& engine, mount::OnDemand* on_demand) {
      if (command == Request::Command::refresh) engine.refresh();
      if (command == Request::Command::refresh && on_demand != nullptr) on_demand->retry_pins();
      return json::object();
    };
    return on_all(action, std::move(reply));
  }
  const auto worker = std::ranges::find(workers_, request.folder, [](const auto& each) { return each->folder().id; });
  if (worker == workers_.end()) return reply(Error(Errc::not_found, "The daemon does not know the folder. Restart it."));
  if (request.command == Request::Command::cursor) return reply(json::object{{"cursor", (*worker)->report().cursor}});
  (*worker)->post([request](Engine& engine, mount::OnDemand* on_demand) { return act_on_folder(request, engine, on_demand); },
                  std::move(reply));
}

// A folder's own error shows in its status.
void Folders::on_all(const Worker::Action& action, Reply reply) {
  const Reply count_down = [left = std::make_shared<std::atomic<std::size_t>>(workers_.size() + 1),
                            reply = std::move(reply)](const Response&) {
    if (--*left == 0) reply(json::object());
  };
  for (const auto& worker : workers_) worker->post(action, count_down);
  count_down(json::object());
}

Response Folders::await(const Request& request) {
  const auto promise = std::make_shared<std::promise<Response>>();
  answer(request, [promise](Response response) { promise->set_value(std::move(response)); });
  return promise->get_future().get();
}

Response ask(const Profile& profile, const Request& request) {
  constexpr std::chrono::milliseconds kPause(20);
  constexpr auto kAttempts = std::chrono::minutes(1) / kPause;
  // The holder of the lock is another command, or a daemon that is starting or stopping.
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (auto response = ask_daemon(profile, request)) return *std::move(response);
    const auto lock = profile.try_lock_state();
    if (!lock && lock.error().code != Errc::would_block) return lock.error();
    if (!lock) {
      std::this_thread::sleep_for(kPause);
      continue;
    }
    if (request.command == Request::Command::reload) return json::object();
    Folders folders(profile, false, [] {});
    TRY_OK(folders.reload());
    TRY_OK(folders.await({Request::Command::report}));
    return folders.await(request);
  }
  return Error(Errc::unavailable, "Another gabion-sync has been using the databases for a minute, and does not respond.");
}

}  // namespace gabion::sync::app
