// How Imports carries out the orders.
#include "maintenance/import/imports.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "common/backoff.h"
#include "common/log.h"
#include "maintenance/import/pass.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::importer {
namespace {

constexpr Duration kReconcileInterval = std::chrono::seconds(1);
constexpr Duration kChangeDelay = std::chrono::milliseconds(100);
constexpr Duration kBackoffMin = std::chrono::seconds(1);
constexpr Duration kBackoffMax = std::chrono::seconds(60);

Context import_context(const Clock& clock) {
  Context ctx;
  ctx.deadline = clock.now() + std::chrono::seconds(5);
  return ctx;
}

void rewind(Progress& progress) {
  progress.clear_bucket();
  progress.clear_after();
  progress.clear_pass();
}

// What is kept of the progress under an earlier order.
Progress progress_for(const Order& order, Progress progress) {
  if (progress.serial() == order.serial()) return progress;
  progress.set_started_us(order.started_us());
  progress.set_serial(order.serial());
  progress.clear_done();
  progress.clear_error();
  rewind(progress);
  if (order.step() == STEP_VERIFY) {
    progress.clear_verification();
    return progress;
  }
  auto& notes = *progress.mutable_notes()->mutable_named();
  const auto ended = std::remove_if(notes.begin(), notes.end(), std::mem_fn(&Finding::is_rechecked));
  progress.mutable_notes()->set_count(progress.notes().count() - static_cast<std::uint64_t>(notes.end() - ended));
  notes.erase(ended, notes.end());
  return progress;
}

Result<void> end_pass(Job& job) {
  Progress& progress = job.progress;
  Tally tally = progress.pass();
  rewind(progress);
  if (job.step() == STEP_FINISH && tally.changing() != 0) {
    return Error(Errc::conflict, "objects changed at the source during the last pass: stop its writers");
  }
  tally.set_ended_us(job.services.clock.wall());
  *(job.step() == STEP_VERIFY ? progress.mutable_verification() : progress.mutable_last_copy()) = std::move(tally);
  progress.set_passes(progress.passes() + 1);
  progress.set_done(true);
  progress.clear_error();
  return {};
}

struct RunningImport {
  RunningImport(const Services& services, const Import& import)
      : job(services, import.order, progress_for(import.order, import.progress)) {}
  Job job;
  std::string saved;  // the progress as it was written last
  bool has_ended = false;
};

}  // namespace

// All imports have one lease.
class Imports::Worker final : public jobs::PostJob {
 public:
  Worker(Imports& imports, std::string name)
      : PostJob(imports.services_.metadata, imports.services_.clock, imports.node_, "import/post/", std::move(name)),
        imports_(imports),
        clock_(imports.services_.clock) {}

  task<void> run(SharedStopFlag stopping) override;

 private:
  task<Result<void>> reconcile(Gate& gate);
  task<Result<void>> save(RunningImport& running);
  task<void> run_import(RunningImport& running);
  task<Result<void>> connect(Job& job);

  Imports& imports_;
  Clock& clock_;
  std::map<std::string, std::unique_ptr<RunningImport>> running_;  // by remote
};

Imports::Imports(Services services, remotes::Remotes& remotes, std::uint32_t node)
    : services_(std::move(services)),
      remotes_(remotes),
      node_(node),
      records_(services_.metadata.follower()),
      runner_(services_.clock, {"import", [this](Context ctx) { return list_work(ctx); },
                                [this](const std::string& name) { return std::make_unique<Worker>(*this, name); }}) {}

void Imports::wake() {
  runner_.wake();
  changed_ = true;
}

task<Result<jobs::JobRunner::Names>> Imports::list_work(Context ctx) {
  CO_TRY(const std::vector<Import> imports, co_await list(lagging(ctx)));
  jobs::JobRunner::Names names;
  if (std::ranges::any_of(imports, &Import::has_work)) names.emplace_back("worker");
  co_return names;
}

// For each pass, as the operator may have changed the remote's credentials.
task<Result<void>> Imports::Worker::connect(Job& job) {
  CO_TRY(auto client, co_await imports_.remotes_.client(job.soon(), job.order.remote()));
  CO_TRY(const remotes::Remote remote, co_await imports_.remotes_.find(job.soon(), job.order.remote()));
  job.source_url = remote.settings.url;
  job.source = s3client::with_stopping(std::move(client), is_set_function(job.stopping));
  co_return Result<void>();
}

task<void> Imports::Worker::run_import(RunningImport& running) {
  Job& job = running.job;
  Progress& progress = job.progress;
  Backoff backoff(kBackoffMin, kBackoffMax);
  for (;;) {
    auto passed = co_await connect(job);
    if (passed) passed = co_await run_pass(job);
    if (job.stopping->is_set()) break;
    if (passed) passed = end_pass(job);
    if (passed && job.order.follow_seconds() == 0) break;
    if (!passed) {
      const bool is_first = progress.error().empty();
      if (is_first) {
        progress.set_failing_since_us(clock_.wall());
        backoff.reset();
        LOG(warn, "import", "the import waits", field("remote", job.order.remote()), field("error", passed.error().message));
      }
      progress.set_error(passed.error().message.substr(0, 2 * KiB));
    }
    imports_.changed_ = true;
    const Duration rest = passed ? Duration(std::chrono::seconds(job.order.follow_seconds())) : backoff.next(clock_.now());
    const auto rested = co_await job.pause(rest);
    if (!rested) break;
  }
  running.has_ended = true;
  imports_.changed_ = true;
}

task<Result<void>> Imports::Worker::save(RunningImport& running) {
  std::string value = running.job.progress.SerializeAsString();
  if (value == running.saved) co_return Result<void>();
  std::string key = std::string(kProgressRecords) + running.job.order.remote();
  CO_CHECK(co_await imports_.records_.write(import_context(clock_), std::move(key), value));
  running.saved = std::move(value);
  co_return Result<void>();
}

// A job is started only from records that were read after its predecessor was saved for the last time.
task<Result<void>> Imports::Worker::reconcile(Gate& gate) {
  CO_TRY(const std::vector<Import> imports, co_await imports_.list(lagging(import_context(clock_))));
  const Executor executor = co_await asio::this_coro::executor;
  for (const Import& import : imports) {
    if (!import.has_work() || running_.contains(import.order.remote())) continue;
    auto& running = running_[import.order.remote()] = std::make_unique<RunningImport>(imports_.services_, import);
    spawn(executor, gate, "import", run_import(*running));
  }
  for (auto it = running_.begin(); it != running_.end();) {
    RunningImport& running = *it->second;
    const Order& order = running.job.order;
    const auto now = std::ranges::find_if(imports, [&](const Import& import) {
      return import.order.remote() == order.remote() && import.order.started_us() == order.started_us();
    });
    if (now == imports.end() || now->order.serial() != order.serial()) running.job.stopping->set();
    const bool has_ended = running.has_ended;
    if (now != imports.end()) CO_CHECK(co_await save(running));
    if (has_ended) imports_.changed_ = true;
    it = has_ended ? running_.erase(it) : std::next(it);
  }
  co_return Result<void>();
}

task<void> Imports::Worker::run(SharedStopFlag stopping) {
  Gate gate;
  for (TimePoint due = clock_.now(); !stopping->is_set(); co_await stopping->sleep(clock_, kChangeDelay)) {
    if (!imports_.changed_.exchange(false) && clock_.now() < due) continue;
    due = clock_.now() + kReconcileInterval;
    const auto done = co_await reconcile(gate);
    if (!done) LOG(debug, "import", "cannot read or write the records of imports", field("error", done.error().message));
  }
  for (const auto& [remote, running] : running_) running->job.stopping->set();
  co_await gate.close();
  running_.clear();
}

}  // namespace gabion::importer
