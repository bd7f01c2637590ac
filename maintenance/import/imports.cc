// How Imports carries out the orders.
#include "maintenance/import/imports.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/log.h"
#include "maintenance/import/pass.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::importer {
namespace {

constexpr Duration kTendingInterval = std::chrono::seconds(1);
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
  if (order.step() == STEP_VERIFY) progress.clear_verification();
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

}  // namespace

struct Imports::Running {
  Running(const Services& services, const Import& import)
      : job(services, import.order, progress_for(import.order, import.progress)) {}
  Job job;
  std::string saved;  // the progress as it was written last
  bool has_ended = false;
};

Imports::Imports(Services services, remotes::Remotes& remotes, std::uint32_t node)
    : services_(std::move(services)), remotes_(remotes), node_(node), records_(services_.metadata, "import/") {}

Imports::~Imports() = default;

void Imports::start(const Executor& executor) { spawn(executor, gate_, "tend the imports", work()); }

task<void> Imports::stop() {
  stopping_.set();
  co_await gate_.close();
}

// For each pass, as the operator may have changed the remote's credentials.
task<Result<void>> Imports::connect(Job& job) {
  CO_TRY(auto client, co_await remotes_.client(job.soon(), job.order.remote()));
  job.source = s3client::with_stopping(std::move(client), [stopping = job.stopping] { return stopping->load(); });
  co_return Result<void>();
}

task<void> Imports::run(Running& running) {
  Job& job = running.job;
  Progress& progress = job.progress;
  Duration backoff = kBackoffMin;
  for (;;) {
    auto passed = co_await connect(job);
    if (passed) passed = co_await run_pass(job);
    if (*job.stopping) break;
    if (passed) passed = end_pass(job);
    if (passed && job.order.follow_seconds() == 0) break;
    if (!passed) {
      const bool is_first = progress.error().empty();
      if (is_first) {
        progress.set_failing_since_us(services_.clock.wall());
        LOG(warn, "import", "the import waits", field("remote", job.order.remote()), field("error", passed.error().message));
      }
      backoff = is_first ? kBackoffMin : std::min(2 * backoff, kBackoffMax);
      progress.set_error(passed.error().message.substr(0, 2 * KiB));
    }
    stopping_.wake();
    const Duration rest = passed ? Duration(std::chrono::seconds(job.order.follow_seconds())) : backoff;
    const auto rested = co_await job.pause(rest);
    if (!rested) break;
  }
  running.has_ended = true;
  stopping_.wake();
}

task<Result<void>> Imports::save(Running& running) {
  std::string value = running.job.progress.SerializeAsString();
  if (value == running.saved) co_return Result<void>();
  std::string key = std::string(kProgressRecords) + running.job.order.remote();
  CO_CHECK(co_await records_.write(import_context(services_.clock), std::move(key), value));
  running.saved = std::move(value);
  co_return Result<void>();
}

// A job is started only from records that were read after its predecessor was saved for the last time.
task<Result<void>> Imports::tend(gateway::upkeep::Claims& claims, gateway::upkeep::Post& post) {
  const Context ctx = import_context(services_.clock);
  CO_TRY(const std::vector<Import> imports, co_await list(lagging(ctx)));
  bool is_mine = false;
  if (std::ranges::any_of(imports, &Import::has_work)) {
    CO_CHECK(co_await claims.catch_up(ctx));
    CO_TRY(is_mine, co_await post.is_mine(ctx));
  }
  const Executor executor = co_await asio::this_coro::executor;
  for (const Import& import : imports) {
    if (!is_mine || !import.has_work() || running_.contains(import.order.remote())) continue;
    auto& running = running_[import.order.remote()] = std::make_unique<Running>(services_, import);
    spawn(executor, jobs_, "import", run(*running));
  }
  for (auto it = running_.begin(); it != running_.end();) {
    Running& running = *it->second;
    const Order& order = running.job.order;
    const auto now = std::ranges::find_if(imports, [&](const Import& import) {
      return import.order.remote() == order.remote() && import.order.started_us() == order.started_us();
    });
    const bool is_ours = is_mine && now != imports.end();
    if (!is_ours || now->order.serial() != order.serial()) *running.job.stopping = true;
    const bool has_ended = running.has_ended;
    if (is_ours) CO_CHECK(co_await save(running));
    if (has_ended) stopping_.wake();
    it = has_ended ? running_.erase(it) : std::next(it);
  }
  co_return Result<void>();
}

task<void> Imports::work() {
  gateway::upkeep::Claims claims(services_.metadata, services_.clock, "import/post/");
  gateway::upkeep::Post post(claims, services_.clock, node_, "worker");
  for (; !stopping_; co_await stopping_.sleep(services_.clock, kTendingInterval)) {
    const auto tended = co_await tend(claims, post);
    if (!tended) LOG(debug, "import", "cannot read or write the records of imports", field("error", tended.error().message));
  }
  for (const auto& [remote, running] : running_) *running->job.stopping = true;
  co_await jobs_.close();
  co_await post.leave();
}

}  // namespace gabion::importer
