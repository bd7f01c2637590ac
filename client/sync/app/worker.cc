#include "client/sync/app/worker.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <tuple>
#include <utility>

#include "client/sync/app/disk_title.h"
#include "client/sync/app/typed.h"
#include "client/sync/file_path.h"
#include "client/sync/mount/conversion.h"
#include "client/sync/names.h"
#include "client/sync/platform/local_files.h"
#include "client/sync/platform/system.h"
#include "client/sync/remote/session.h"
#include "client/sync/state/database.h"

namespace gabion::sync::app {
namespace {

constexpr Duration kReportInterval = std::chrono::seconds(1);
constexpr Duration kRetryDelay = std::chrono::seconds(2);
constexpr Duration kRetryDelayMax = std::chrono::minutes(1);
// While an editor saves an ignore file, it is empty or absent for a moment. Nothing must be uploaded by those rules.
constexpr Duration kRulesSettle = std::chrono::seconds(1);
constexpr Duration kChoreInterval = std::chrono::hours(1);
constexpr Duration kChoreRetry = std::chrono::seconds(30);
constexpr WallMicros kFileTimeLag = 20'000;
constexpr std::size_t kRecentEvents = 20;

bool is_at_rest(Phase phase) { return phase == Phase::idle || phase == Phase::stopped; }

// Children come in the order of their names.
std::vector<std::string> conflicting_rules(Store& store) {
  std::vector<std::string> names;
  store.for_children(Side::local, kRoot, [&](const ItemPtr& child) {
    const std::string& name = child->local->place.name;
    const bool is_related = name.starts_with(kSharedIgnoreFile);
    if (is_related && child->kind == Kind::file && is_conflict_name(name)) names.push_back(name);
    return is_related || name < kSharedIgnoreFile;
  });
  return names;
}

bool is_same_server(const Result<remote::Server>& a, const Result<remote::Server>& b) {
  if (!a || !b) return !a && !b;
  const auto members = [](const remote::Server& s) { return std::tie(s.origin, s.access_key, s.secret_key, s.ca_file, s.proxy); };
  return members(*a) == members(*b);
}

}  // namespace

struct Worker::OpenFolder {
  std::unique_ptr<Store> store;
  std::unique_ptr<Store> tracking_store;
  std::unique_ptr<LocalFiles> files;
  RuleFilter filter;
  bool has_rules = false;
  std::optional<std::string> withheld;  // as its file has it
  TimePoint rules_settle_at;
  std::optional<WallMicros> excludes_since;  // until the copies of excluded files have left the trash too
  std::optional<remote::Session> session;
  std::unique_ptr<Jobs> placeholder_jobs;
  std::optional<Engine> engine;
};

Worker::Worker(const Surroundings& surroundings, const Settings& settings, FolderSettings folder,
               std::unique_ptr<mount::OnDemand>& on_demand)
    : surroundings_(surroundings),
      folder_(std::move(folder)),
      server_(settings.server(folder_)),
      device_(device_name(settings)),
      is_active_(surroundings.is_daemon && !folder_.paused),
      member_(
          surroundings.siblings, {server_ ? server_->origin : "", folder_.disk}, [this] { waker_.wake(); },
          surroundings.clock.now()),
      on_demand_(on_demand),
      disk_(known_title(surroundings.profile, folder_)),
      thread_([this] { run(); }) {}

Worker::~Worker() {
  stop();
  thread_.join();
  for (const Task& task : take_tasks()) task.reply(Error(Errc::cancelled, "The folder was closed meanwhile. Try again."));
}

FolderSettings Worker::folder() const {
  const std::lock_guard lock(mutex_);
  return folder_;
}

bool Worker::fits(const Settings& settings, const FolderSettings& folder) const {
  return folder == this->folder() && is_same_server(settings.server(folder), server_) && device_name(settings) == device_;
}

void Worker::stop() {
  const std::lock_guard lock(mutex_);
  is_stopping_ = true;
  if (open_) open_->session->stop();
  waker_.wake();
}

void Worker::post(Action action, Reply reply) {
  const std::lock_guard lock(mutex_);
  tasks_.push_back({std::move(action), std::move(reply)});
  waker_.wake();
}

Report Worker::report() const {
  const std::lock_guard lock(mutex_);
  Report out = report_;
  out.disk = disk_;
  if (!open_) return out;
  std::uint64_t& bytes = out.status.remaining.bytes;
  for (const remote::Transfer& transfer : open_->session->transfers()) bytes -= std::min(bytes, transfer.done);
  return out;
}

std::vector<Worker::Task> Worker::take_tasks() {
  const std::lock_guard lock(mutex_);
  return std::exchange(tasks_, {});
}

bool Worker::is_stopping() const {
  const std::lock_guard lock(mutex_);
  return is_stopping_;
}

std::string Worker::database_path() const { return surroundings_.profile.directory_of(folder_) + "/state.db"; }

void Worker::run() {
  constexpr std::size_t kLastRunBytesMax = 16 * MiB;
  const std::string path = surroundings_.profile.directory_of(folder_) + "/last-run.json";
  if (const auto text = read_whole_file(path, kLastRunBytesMax, path); text && !is_active_) {
    const std::lock_guard lock(mutex_);
    report_.last_run = parse_last_run(*text);
  }
  std::error_code ignored;
  if (is_active_) std::filesystem::remove(file_path(path), ignored);
  keep_open();
  // It only adds to a later status, so it may be lost.
  if (is_active_) std::ignore = replace_whole_file(path, render_last_run(report(), surroundings_.clock.wall()));
}

void Worker::keep_open() {
  Duration delay = kRetryDelay;
  bool was_just_set_aside = false;
  while (!is_stopping()) {
    const TimePoint started = surroundings_.clock.now();
    Result<> result = open();
    if (result) result = serve();
    close();
    if (on_demand_ && !on_demand_->check()) on_demand_.reset();
    if (result) return;
    if (surroundings_.clock.now() - started > kRetryDelayMax) delay = kRetryDelay;

    if (result.error().code == Errc::corrupt && !is_active_) {
      result = Error(Errc::corrupt, "The database is damaged. The next sync sets it aside and merges both sides.");
    } else if (result.error().code == Errc::corrupt && !std::exchange(was_just_set_aside, true)) {
      result = set_database_aside(database_path());
      const std::lock_guard lock(mutex_);
      report_ = {};
      report_.lost_database = result.has_value();
      if (result) continue;
    }
    was_just_set_aside = false;
    wait_after(result.error(), delay);
    delay = std::min(2 * delay, kRetryDelayMax);
  }
}

Result<> Worker::open() {
  const std::string directory = surroundings_.profile.directory_of(folder_);
  TRY_OK(make_private_directory(directory));
  TRY_OK(open_on_demand());  // first, as it makes room on a full drive
  if (is_active_) surroundings_.profile.keep_spare_room();
  auto opened = std::make_unique<OpenFolder>();
  TRY(opened->store, open_database(database_path()));
  TRY(mount::OnDemand::Ports mounted, on_demand_ ? on_demand_->attach(*opened->store) : mount::OnDemand::Ports());
  opened->tracking_store = std::move(mounted.store);
  opened->files = on_demand_ ? std::move(mounted.files)
                             : make_local_files({.path = folder_.path, .id = folder_.id, .device = device_}, surroundings_.clock);
  opened->filter.set_exclusions(folder_.excluded);
  // File times lag behind the clock by a tick.
  if (!folder_.excluded.empty()) opened->excludes_since = surroundings_.clock.wall() - kFileTimeLag;

  remote::SessionOptions options;
  if (server_) options.server = *server_;
  options.disk = folder_.disk;
  options.is_on_demand = folder_.is_on_demand();
  options.state_folder = file_path(directory + "/transfers");
  options.wake = [this] { waker_.wake(); };
  remote::Session& session =
      opened->session.emplace(std::move(options), *opened->files, surroundings_.traffic, surroundings_.clock, surroundings_.rng);
  if (!is_active_ || !server_) session.stop();
  EngineOptions engine{.device = device_, .flow = folder_.flow};
  if (!folder_.subfolder_id.empty()) engine.top_id = folder_.subfolder_id;
  if (on_demand_) opened->placeholder_jobs = mounted.make_jobs(session.jobs(), [this] { waker_.wake(); });
  Store& store = on_demand_ ? *opened->tracking_store : *opened->store;
  Jobs& jobs = on_demand_ ? *opened->placeholder_jobs : session.jobs();
  opened->engine.emplace(Ports{store, *opened->files, session.feed(), jobs, opened->filter, surroundings_.clock,
                               surroundings_.is_daemon ? &member_ : nullptr},
                         engine);
  awaits_first_rest_ = true;
  const std::lock_guard lock(mutex_);
  report_.cursor = opened->store->setting(Setting::cursor);
  open_ = std::move(opened);
  return {};
}

Result<> Worker::open_on_demand() {
  if constexpr (!kIsWindows) {
    if (!folder_.is_on_demand()) on_demand_.reset();
    if (!on_demand_) {
      const mount::Conversion conversion{surroundings_.profile.directory_of(folder_),
                                         folder_.path,
                                         folder_.id,
                                         folder_.disk,
                                         server_,
                                         [this] { return is_stopping(); }};
      TRY_OK(mount::convert(conversion, folder_.is_on_demand()));
    }
    if (folder_.is_on_demand() && !on_demand_) {
      const mount::OnDemand::Options options{surroundings_.profile.directory_of(folder_),
                                             surroundings_.mounts ? folder_.path : "", folder_.disk, folder_.cache_bytes};
      TRY(on_demand_, mount::open_on_demand(options, surroundings_.traffic, surroundings_.clock, surroundings_.rng));
    }
  }
  if (on_demand_) on_demand_->configure(server_, folder_.subfolder, folder_.cache_bytes, is_active_);
  return {};
}

Phase Worker::phase() const { return on_demand_ ? on_demand_->amend(open_->engine->phase()) : open_->engine->phase(); }

std::uint64_t Worker::generation() const { return open_->engine->generation() + (on_demand_ ? on_demand_->generation() : 0); }

void Worker::close() {
  if (on_demand_) on_demand_->set_engine_phase(Phase::stopped);
  std::unique_ptr<OpenFolder> closing;  // is destroyed after the lock is released
  const std::lock_guard lock(mutex_);
  closing = std::move(open_);
}

Result<> Worker::serve() {
  while (!is_stopping()) {
    if (on_demand_) TRY_OK(on_demand_->check());
    const Result<> readiness = load_rules();
    run_tasks(readiness);
    if (readiness) save_withheld();
    Duration limit = readiness ? Duration::max() : kRetryDelay;
    if (const Duration unsettled = open_->rules_settle_at - surroundings_.clock.now(); unsettled > Duration::zero()) {
      limit = unsettled;
    } else if (readiness && is_active_) {
      TRY(limit, open_->engine->step());
      TRY_OK(follow_renames());
      save_withheld();
      if (open_->excludes_since && open_->engine->phase() == Phase::idle) {
        open_->files->erase_from_trash(folder_.excluded, *open_->excludes_since);
        open_->excludes_since.reset();
      }
      do_chores_if_due();
      if (const TimePoint now = surroundings_.clock.now(); now < chores_at_) limit = std::min<Duration>(limit, chores_at_ - now);
    }
    if (!readiness || !is_active_) open_->engine->stand_by();
    if (is_stopping()) break;  // the step may have failed for no other reason
    const remote::ServerFacts::Known facts = open_->session->server_facts();
    open_->files->set_server_time(facts.time);
    if (on_demand_) on_demand_->set_engine_phase(readiness && is_active_ ? open_->engine->phase() : Phase::stopped);
    if (on_demand_ && facts.is_read_only) on_demand_->set_read_only(*facts.is_read_only);
    limit = std::min(limit, publish_if_due(readiness));
    const FolderWait folder = open_->files->tend();
    waker_.wait(std::min(limit, folder.limit), {folder.descriptor, kNoHandle});
  }
  return {};
}

// Without its rules the engine must not run, as it would upload what the user has left out.
Result<> Worker::load_rules() {
  if (!server_) return server_.error();
  const auto files = open_->files->read_ignore_files(conflicting_rules(*open_->store));
  if (!files && files.error().code == Errc::not_found) {
    return Error(Errc::not_found,
                 fmt::format("{} Bring it back, or run \"gabion-sync add\" again: with its new path if it was moved, or with "
                             "this one to merge the disk into it.",
                             files.error().message));
  }
  if (!files) return Error(Errc::unavailable, files.error().message);
  TRY_OK(load_withheld());
  TRY(const bool changed, open_->filter.load(*files));
  if (changed) open_->engine->refresh();
  if (changed && open_->has_rules) open_->rules_settle_at = surroundings_.clock.now() + kRulesSettle;
  open_->has_rules = true;
  return surroundings_.profile.check_left_out(folder_.path, open_->filter);
}

// The list is kept with the files too, where it outlives the database and the folder's settings.
std::string Worker::withheld_path() const {
  return (on_demand_ ? surroundings_.profile.directory_of(folder_) : join_path(folder_.path, kPrivateFolder)) + "/withheld";
}

Result<> Worker::load_withheld() {
  if (open_->withheld) return {};
  auto text = read_whole_file(withheld_path(), kWithheldBytesMax, withheld_path());
  if (!text && text.error().code != Errc::not_found) return Error(Errc::unavailable, text.error().message);
  open_->withheld = text ? *std::move(text) : std::string();
  open_->engine->withhold(*open_->withheld);
  return {};
}

// After a failure, the next step tries again.
void Worker::save_withheld() {
  const std::string& text = open_->engine->withheld();
  if (text != open_->withheld && replace_whole_file(withheld_path(), text)) open_->withheld = text;
}

Result<> Worker::follow_renames() {
  const auto& renamed = open_->engine->renamed_exclusions();
  const std::string& subfolder = open_->engine->subfolder();
  if (renamed.empty() && (subfolder.empty() || subfolder == folder_.subfolder)) return {};
  const auto follow = [&](FolderSettings& folder) {
    if (!subfolder.empty() && parse_relative_path(subfolder)) folder.subfolder = subfolder;
    for (const auto& [former, path] : renamed) {
      if (std::ranges::count(folder.excluded, former) == 0 || !parse_relative_path(path)) continue;
      folder.excluded.push_back(path);
      // What the user has there must not be uploaded.
      const bool exists = on_demand_ ? on_demand_->has(former) : path_exists(join_path(folder.path, local_spelling(former)));
      if (!exists) std::erase(folder.excluded, former);
    }
    std::ranges::sort(folder.excluded);
    folder.excluded.erase(std::ranges::unique(folder.excluded).begin(), folder.excluded.end());
  };
  TRY_OK(surroundings_.profile.update([&](Settings& settings) -> Result<> {
    const auto folder = std::ranges::find(settings.folders, folder_.id, &FolderSettings::id);
    if (folder != settings.folders.end()) follow(*folder);
    return {};
  }));
  {
    const std::lock_guard lock(mutex_);
    follow(folder_);
  }
  open_->filter.set_exclusions(folder_.excluded);
  return open_->engine->accept_renames();
}

// At rest, the server has just answered, and nothing waits for this thread.
void Worker::do_chores_if_due() {
  const TimePoint now = surroundings_.clock.now();
  if (now < chores_at_ || open_->engine->phase() != Phase::idle || is_stopping()) return;
  chores_at_ = now + kChoreInterval;
  surroundings_.profile.keep_spare_room();
  auto disk = renew_title(surroundings_.profile, folder_, {*server_, surroundings_.clock});
  if (!disk) {
    if (disk.error().code != Errc::not_found && disk.error().code != Errc::denied) chores_at_ = now + kChoreRetry;
    return;
  }
  const std::lock_guard lock(mutex_);
  disk_ = *std::move(disk);
}

void Worker::run_tasks(const Result<>& readiness) {
  for (const Task& task : take_tasks()) {
    Response response = task.action(*open_->engine, on_demand_.get());
    publish(readiness);
    awaits_first_rest_ = true;
    task.reply(std::move(response));
  }
}

Duration Worker::publish_if_due(const Result<>& readiness) {
  const Phase phase = readiness ? this->phase() : Phase::stopped;
  {
    const std::lock_guard lock(mutex_);
    const bool is_same_obstacle = readiness || readiness.error().message == report_.status.obstacle.message;
    if (phase == report_.status.phase && is_same_obstacle && generation() == published_generation_) {
      return Duration::max();
    }
    // Nobody is told that all is done while it is not.
    if (is_at_rest(report_.status.phase) && !is_at_rest(phase)) report_.status.phase = phase;
  }
  const Duration rest = published_at_ + kReportInterval - surroundings_.clock.now();
  const bool is_awaited = is_at_rest(phase) && std::exchange(awaits_first_rest_, false);  // by `run --once`
  if (rest > Duration::zero() && !is_awaited) return rest;
  publish(readiness);
  return Duration::max();
}

void Worker::publish(const Result<>& readiness) {
  published_generation_ = generation();
  Status status = open_->engine->status();
  if (on_demand_) on_demand_->amend(status);
  if (!readiness) {
    status.phase = Phase::stopped;
    status.obstacle = readiness.error();
  }
  std::vector<Event> recent = open_->store->events("", kRecentEvents);
  mount::Usage usage = on_demand_ ? on_demand_->usage() : mount::Usage();
  const DriveSpace drive = drive_space(on_demand_ ? surroundings_.profile.state_directory() : folder_.path);
  published_at_ = surroundings_.clock.now();
  const std::lock_guard lock(mutex_);
  report_.status = std::move(status);
  report_.cursor = open_->store->setting(Setting::cursor);
  report_.usage = std::move(usage);
  report_.drive = drive;
  report_.recent = std::move(recent);
  report_.polled_folders = open_->files->polled_folders();
  surroundings_.wake();
}

void Worker::wait_after(const Error& error, Duration delay) {
  {
    const std::lock_guard lock(mutex_);
    report_.status.phase = Phase::stopped;
    report_.status.obstacle = error;
  }
  surroundings_.wake();
  const TimePoint end = surroundings_.clock.now() + delay;
  while (!is_stopping() && surroundings_.clock.now() < end) {
    const std::vector<Task> tasks = take_tasks();
    for (const Task& task : tasks) task.reply(error);
    if (!tasks.empty()) return;  // the user is at work, and may have removed the cause
    member_.publish({.checked_at = surroundings_.clock.now()});
    waker_.wait(end - surroundings_.clock.now());
  }
}

}  // namespace gabion::sync::app
