// One computer: the real engine between a simulated folder, store and network. Requests fail, lose their response, or arrive
// late.
#pragma once

#include <fmt/format.h>

#include "client/sync/engine/engine.h"
#include "tests/sim/sync/memory_store.h"
#include "tests/sim/sync/sim_folder.h"
#include "tests/sim/sync/sim_server.h"

namespace gabion::sync::sim {

class SimClient final : public Feed, public Jobs, public Filter {
 public:
  SimClient(Environment& environment, SimServer& server, EngineOptions options)
      : folder(environment), store(environment), environment_(environment), server_(server), options_(std::move(options)) {}

  Engine& engine() {
    if (!engine_)
      engine_.emplace(Ports{store, folder, *this, *this, *this, environment_, member_ ? &*member_ : nullptr}, options_);
    return *engine_;
  }

  void step() {
    is_called_ = false;
    try {
      due_at = environment_.now() + engine().step().value();
      follow_renames();
      require(engine_->phase() != Phase::idle || watched_ == cursor_, "an idle client waits for changes");
    } catch (const Crash&) {
      kill();
      if (environment_.chance(40)) folder.cut_power();
    }
  }

  void restart_with(Flow flow) {
    kill();
    options_.flow = flow;
  }

  // As one of several folders of a process that starts.
  void join(Siblings& siblings, const std::string& disk) {
    kill();
    member_.emplace(siblings, DiskAddress{"server", disk}, [this] { is_called_ = true; }, environment_.now());
  }

  bool is_running() const { return engine_.has_value(); }
  // Whether it has stopped because the disk seems to be another one.
  bool doubts_disk() { return engine().phase() == Phase::stopped && engine().status().obstacle.code == Errc::conflict; }
  // What the user does then.
  void remove_and_add() {
    kill();
    store.lose();
  }

  // What the user is advised to do if two sides have chosen names that differ only in case.
  void resolve_namesakes(const Status& status, Token& unique) {
    const auto is_clash = [](const Problem& problem) { return problem.reason.ends_with("differs in case"); };
    if (std::ranges::none_of(status.failures.first, is_clash)) return;
    for (const Node& node : std::vector(server_.nodes.all)) {
      const auto collides = [&](const auto& local) {
        return local.first != server_.nodes.path(node) && equals_ignoring_case(local.first, server_.nodes.path(node));
      };
      if (server_.nodes.namesake(node.parent, node.name, node.number) ||
          (options_.flow == Flow::download && std::ranges::any_of(folder.nodes.picture(), collides))) {
        server_.move(node.number, node.parent, fmt::format("{} {}", ++unique, node.name));
      }
    }
  }

  void kill() {
    if (environment_.trace) environment_.trace(options_.device + " ends");
    for (Job& job : std::exchange(queued_, {})) {
      if (environment_.chance(50)) send_late(std::move(job));
    }
    engine_.reset();
    slow_.clear();
    store.roll_back();
    folder.end_process();
    due_at = {};
  }

  // A request whose sender has given up reaches the server now, or never.
  void deliver_late_requests() {
    for (const auto& [job, token] : std::exchange(late_, {})) {
      if (environment_.chance(70)) trace(job, server_.apply(job, token), "late ");
    }
  }

  // Whether a port would wake the engine.
  bool is_woken() const {
    return !engine_ || is_called_ || !queued_.empty() ||
           (engine_->phase() != Phase::stopped && (folder.has_events() || cursor_ != server_.head()));
  }

  Result<ListingPage> list(const std::string& page) override {
    TRY_OK(connect());
    return server_.list(page);
  }
  Result<FeedPage> changes(const std::string& cursor) override {
    TRY_OK(connect());
    FeedPage page = server_.changes(cursor);
    cursor_ = page.cursor;
    return page;
  }
  Result<FeedPage> states_before(const std::string& cursor) override {
    TRY_OK(connect());
    return server_.states_before(cursor);
  }
  Result<std::optional<RestorePoint>> restore_point(const std::string& cursor) override { return server_.restore_point(cursor); }
  Result<std::vector<RemoteNode>> history(const std::string& path) override {
    TRY_OK(connect());
    return server_.history(path);
  }
  bool has_news(const std::string& cursor) override {
    watched_ = cursor;
    return !environment_.chance(2 * environment_.faults.network) && cursor != server_.head();
  }
  Result<std::string> read_version(const std::string&, const std::string&) override {
    return Error(Errc::invalid, "The simulated files have no bytes.");
  }
  Result<std::vector<std::string>> approvals() override {
    TRY_OK(connect());
    return server_.approvals;
  }
  Result<> send_approval(const std::string& approval) override {
    TRY_OK(connect());
    server_.approvals.push_back(approval);
    return {};
  }
  Result<> keep_folder(const std::string&) override { return connect(); }
  bool is_read_only() const override { return is_reader; }
  std::string new_id() override { return server_.new_id(); }

  void start(std::vector<Job> jobs) override {
    for (Job& job : jobs) {
      require(std::ranges::find(queued_, job.key, &Job::key) == queued_.end(), "an item has one job at a time");
      queued_.push_back(std::move(job));
      std::swap(queued_.back(), queued_[environment_.below(queued_.size())]);
    }
    environment_.interrupt();
  }
  void cancel(Key) override {}
  std::vector<FinishedJob> take_finished() override {
    std::vector<FinishedJob> finished;
    if (slow_until_ <= environment_.now()) finished.swap(slow_);
    while (!queued_.empty() && !environment_.chance(10)) {
      environment_.interrupt();
      const Job job = std::move(queued_.back());
      queued_.pop_back();
      const bool is_change = job.action != Job::Action::hash && job.action != Job::Action::download;
      requested_changes += is_change ? 1 : 0;
      if (is_change && (is_reader || (!forbidden_path.empty() && job.path == forbidden_path))) {
        finished.push_back({job.key, Error(Errc::denied, "read-only"), true});
      } else {
        finished.push_back({job.key, run(job)});
        finished.back().is_forbidden =
            job.action == Job::Action::move_in && !finished.back().result && finished.back().result.error().code == Errc::denied;
      }
      trace(job, finished.back().result, "");
      if (job.action != Job::Action::move_in) continue;
      // The feed shows a moved file long before the request ends that moves many.
      slow_.push_back(std::move(finished.back()));
      finished.pop_back();
      slow_until_ = environment_.now() + std::chrono::seconds(environment_.below(10));
    }
    return finished;
  }

  Verdict judge(std::string_view path, bool) const override {
    if (path.ends_with(".DS_Store")) return Verdict::clutter;
    if (!ignored_name.empty() && path.substr(path.rfind('/') + 1) == ignored_name) return Verdict::ignored;
    return std::ranges::find(excluded, path) == excluded.end() ? Verdict::included : Verdict::excluded;
  }
  const std::vector<std::string>& exclusions() const override { return excluded; }
  Result<std::unique_ptr<Filter>> of_subfolder(const std::vector<std::string>&) const override {
    return Error(Errc::invalid, "The simulated folders have no ignore files.");
  }

  SimFolder folder;
  MemoryStore store;
  std::string ignored_name;
  std::vector<std::string> excluded;
  bool is_reader = false;
  std::string forbidden_path;  // by a policy
  int requested_changes = 0;
  TimePoint due_at;

 private:
  void follow_renames() {
    const auto& renamed = engine_->renamed_exclusions();
    if (renamed.empty()) return;
    for (std::string& path : excluded) path = renamed.contains(path) ? renamed.at(path) : path;
    engine_->accept_renames().value();
  }

  Result<> connect() {
    environment_.interrupt();
    if (environment_.chance(environment_.faults.network / 2)) return Error(Errc::unavailable, "no connection");
    return {};
  }

  Result<Token> read(const Job& job) {
    if (job.action != Job::Action::upload && job.action != Job::Action::hash) return 0;
    TRY(const Token token, folder.read(job.file));
    if (job.action == Job::Action::upload && std::to_string(token) != job.digest) return Error(Errc::conflict, "other content");
    return token;
  }

  void send_late(Job job) {
    if (job.action == Job::Action::hash || job.action == Job::Action::download || is_reader) return;
    if (const Result<Token> token = read(job)) late_.emplace_back(std::move(job), *token);
  }

  Result<JobOutput> run(const Job& job) {
    TRY(const Token token, read(job));
    if (job.action == Job::Action::hash) return JobOutput{std::to_string(token), {}};
    Error lost(Errc::unknown_outcome, "no response");
    if (environment_.chance(environment_.faults.network)) {
      send_late(job);
      return lost;
    }
    if (job.action == Job::Action::download) {
      const Node* node = server_.download(job);
      if (node == nullptr) return Error(Errc::conflict, "gone");
      TRY(Staged staged, folder.download(*node));
      return JobOutput{std::to_string(node->token), std::move(staged)};
    }
    if (job.action == Job::Action::upload && environment_.chance(environment_.faults.full))
      return Error(Errc::exhausted, "quota");
    deliver_late_requests();
    Result<JobOutput> result = server_.apply(job, token);
    if (environment_.chance(environment_.faults.network)) return lost;
    return result;
  }

  void trace(const Job& job, const Result<JobOutput>& result, std::string_view note) const {
    if (!environment_.trace) return;
    constexpr std::array kActions = {"hash", "download", "make folder", "upload", "move", "move in", "remove"};
    environment_.trace(fmt::format("{} {}{} {} [{}] {} {}: {}", options_.device, note,
                                   kActions.at(static_cast<std::size_t>(job.action)), job.file.path, job.node, job.path,
                                   job.digest, result ? "done" : result.error().message));
  }

  Environment& environment_;
  SimServer& server_;
  EngineOptions options_;
  bool is_called_ = false;  // by a sibling
  std::optional<Siblings::Member> member_;
  std::optional<Engine> engine_;
  std::vector<Job> queued_;
  std::vector<FinishedJob> slow_;
  TimePoint slow_until_;
  std::vector<std::pair<Job, Token>> late_;
  std::string cursor_;
  std::string watched_;
};

}  // namespace gabion::sync::sim
