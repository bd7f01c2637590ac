#include "client/sync/remote/job_pool.h"

#include <algorithm>

#include "client/sync/source.h"

namespace gabion::sync::remote {
namespace {

constexpr int kJobRetries = 3;
constexpr std::size_t kBatchJobsMax = 500;
constexpr std::size_t kMovedTogetherMax = 100;  // the server moves them one after the other
constexpr std::uint64_t kBatchBytesMax = 2 * MiB;
// A smaller file whose attributes alone have changed is cheaper to send again in a batch than to copy with a request of its own.
constexpr std::uint64_t kResentBytesMax = 16 * KiB;
// The limit of the server's `contents` route.
constexpr std::size_t kBatchDownloadsMax = 200;
constexpr Duration kIdleConnection = std::chrono::seconds(30);

std::uint64_t bytes_of(const Job& job) {
  if (job.action == Job::Action::download) return job.size;
  return job.action == Job::Action::upload || job.action == Job::Action::hash ? job.file.stamp.size : 0;
}

bool can_share_request(const Job& a, const Job& b) {
  return a.action != Job::Action::move_in || (a.source_disk == b.source_disk && a.parent == b.parent);
}

Error stopped_in_time() { return {Errc::conflict, "The job was stopped."}; }

FinishedJob finished_job(Key key, Outcome<JobOutput> outcome) {
  if (outcome) return {key, *std::move(outcome)};
  const Failure& failure = outcome.error();
  if (failure.code == Errc::cancelled) return {key, stopped_in_time()};
  return {key, Error(failure.code, failure.message), failure.is_forbidden, false, failure.reason == "NodeIdTaken"};
}

}  // namespace

JobPool::Worker::Worker(Upstream& upstream) : caller(upstream, kJobRetries) {}

JobPool::JobPool(JobContext& context, std::function<void()> wake, Duration abandon_after)
    : context_(context),
      wake_(std::move(wake)),
      abandon_after_(abandon_after),
      uploads_wanted_at_(context.upstream.clock.now()),
      janitor_(context.upstream) {
  janitor_.thread = std::thread([this] { abort_abandoned_uploads(); });
}

JobPool::~JobPool() {
  stop();
  janitor_.thread.join();
  for (Lane& each : lanes_) {
    for (Worker& worker : each.workers) worker.thread.join();
  }
}

JobPool::LaneKind JobPool::lane_for(const Job& job) {
  const bool is_large = bytes_of(job) > kSmallFileMax;
  switch (job.action) {
    case Job::Action::hash: return is_large ? LaneKind::large_hash : LaneKind::small_hash;
    case Job::Action::download:
      if (job.size <= kBatchDownloadBytesMax && !job.digest.empty()) return LaneKind::batch_download;
      return is_large ? LaneKind::large_download : LaneKind::small_transfer;
    case Job::Action::upload:
      if (is_stand_in(job.digest)) return LaneKind::small_transfer;
      if (job.digest == job.replaced_digest && bytes_of(job) > kResentBytesMax && !is_large) return LaneKind::small_transfer;
      return is_large ? LaneKind::large_upload : LaneKind::batch;
    case Job::Action::move_in: return LaneKind::move_in;
    default: return LaneKind::batch;
  }
}

std::size_t JobPool::threads_max(LaneKind kind) {
  switch (kind) {
    case LaneKind::small_hash:
    case LaneKind::large_hash: return 2;
    case LaneKind::small_transfer: return 12;
    default: return 4;
  }
}

void JobPool::start(std::vector<Job> jobs) {
  const std::lock_guard lock(mutex_);
  for (Job& job : jobs) {
    const LaneKind kind = lane_for(job);
    Lane& chosen = lane(kind);
    chosen.queue.push_back(std::move(job));
    chosen.has_work.notify_one();
    if (is_stopped_ || chosen.workers.size() == threads_max(kind)) continue;
    const auto idle = std::ranges::count_if(chosen.workers, [](const Worker& worker) { return worker.jobs.empty(); });
    if (chosen.queue.size() <= static_cast<std::size_t>(idle)) continue;
    Worker& worker = chosen.workers.emplace_back(context_.upstream);
    worker.thread = std::thread([this, kind, &worker] { serve(kind, worker); });
  }
}

void JobPool::cancel(Key key) {
  std::unique_lock lock(mutex_);
  for (Lane& each : lanes_) {
    if (const auto queued = std::ranges::find(each.queue, key, &Job::key); queued != each.queue.end()) {
      each.queue.erase(queued);
      report(lock, {{key, stopped_in_time()}});
      return;
    }
    // A batch goes on for the sake of its other jobs.
    for (Worker& worker : each.workers) {
      if (worker.jobs.size() == 1 && worker.jobs.front().key == key) worker.caller.connection().interrupt();
    }
  }
}

std::vector<FinishedJob> JobPool::take_finished() {
  const std::lock_guard lock(mutex_);
  return std::exchange(finished_, {});
}

void JobPool::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  janitor_.caller.connection().interrupt();
  for (Lane& each : lanes_) {
    for (Worker& worker : each.workers) worker.caller.connection().interrupt();
    each.has_work.notify_all();
  }
}

std::vector<Transfer> JobPool::transfers() const {
  const std::lock_guard lock(mutex_);
  std::vector<Transfer> out;
  for (const LaneKind kind : {LaneKind::large_upload, LaneKind::large_download}) {
    const Direction direction = kind == LaneKind::large_upload ? Direction::up : Direction::down;
    for (const Worker& worker : lanes_[static_cast<std::size_t>(kind)].workers) {
      if (!worker.jobs.empty()) out.push_back({direction, worker.jobs.front().path, bytes_of(worker.jobs.front()), worker.done});
    }
  }
  return out;
}

void JobPool::serve(LaneKind kind, Worker& worker) {
  Lane& own = lane(kind);
  const auto is_called = [&] { return is_stopped_ || !own.queue.empty(); };
  while (true) {
    std::unique_lock lock(mutex_);
    if (!own.has_work.wait_for(lock, kIdleConnection, is_called)) {
      worker.caller.connection().close();
      own.has_work.wait(lock, is_called);
    }
    if (is_stopped_) return;
    take_jobs(kind, worker);
    lock.unlock();
    std::vector<FinishedJob> finished = carry_out(kind, worker);
    lock.lock();
    worker.jobs.clear();
    if (kind == LaneKind::large_upload) uploads_wanted_at_ = context_.upstream.clock.now();
    report(lock, std::move(finished));
  }
}

void JobPool::take_jobs(LaneKind kind, Worker& worker) {
  std::deque<Job>& queue = lane(kind).queue;
  const std::size_t jobs_max = kind == LaneKind::batch            ? kBatchJobsMax
                               : kind == LaneKind::move_in        ? kMovedTogetherMax
                               : kind == LaneKind::batch_download ? kBatchDownloadsMax
                                                                  : 1;
  const Direction direction = kind == LaneKind::batch_download ? Direction::down : Direction::up;
  // Under a bandwidth limit, a batch has about two seconds' worth, so that files are finished steadily.
  const std::uint64_t bytes_max = std::min<std::uint64_t>(
      {kBatchBytesMax, context_.pace.bytes(), 40 * context_.upstream.traffic.portion(direction, kBatchBytesMax)});
  std::uint64_t bytes = 0;
  do {
    bytes += bytes_of(queue.front());
    worker.jobs.push_back(std::move(queue.front()));
    queue.pop_front();
  } while (!queue.empty() && worker.jobs.size() < jobs_max && bytes + bytes_of(queue.front()) <= bytes_max &&
           can_share_request(worker.jobs.front(), queue.front()));
  worker.done = 0;
  worker.caller.connection().resume();
}

std::vector<FinishedJob> JobPool::carry_out(LaneKind kind, Worker& worker) {
  const Job& first = worker.jobs.front();
  std::vector<FinishedJob> finished;
  finished.reserve(worker.jobs.size());
  if (const auto outage = first.action == Job::Action::hash ? std::nullopt : context_.upstream.reachability.outage()) {
    for (const Job& job : worker.jobs) finished.push_back({job.key, *outage});
  } else if (kind == LaneKind::batch || kind == LaneKind::move_in) {
    auto* const run = kind == LaneKind::batch ? run_batch : move_from_disk;
    const std::vector<Outcome<>> results = run(context_, worker.caller, worker.jobs);
    for (std::size_t i = 0; i < results.size(); ++i) {
      finished.push_back(finished_job(worker.jobs[i].key, results[i] ? Outcome<JobOutput>(JobOutput()) : results[i].error()));
    }
  } else if (worker.jobs.size() > 1) {
    finished = download_together(worker);
  } else {
    const Work work{context_, worker.caller, first, worker.done};
    auto* const run = first.action == Job::Action::hash     ? hash_file
                      : first.action == Job::Action::upload ? upload_file
                                                            : download_file;
    finished.push_back(finished_job(first.key, run(work)));
  }
  return finished;
}

std::vector<FinishedJob> JobPool::download_together(Worker& worker) {
  std::uint64_t bytes = 0;
  for (const Job& job : worker.jobs) bytes += job.size;
  // A single download asks for room before it asks the server.
  std::vector<std::optional<std::string>> contents(worker.jobs.size());
  if (context_.files.has_room_for(bytes)) contents = fetch_contents(context_.disk, worker.caller, worker.jobs);
  std::vector<FinishedJob> finished;
  finished.reserve(worker.jobs.size());
  for (std::size_t i = 0; i < worker.jobs.size(); ++i) {
    const Work work{context_, worker.caller, worker.jobs[i], worker.done};
    if (const auto outage = contents[i] ? std::nullopt : context_.upstream.reachability.outage()) {
      finished.push_back({work.job.key, *outage});
    } else {
      finished.push_back(finished_job(work.job.key, contents[i] ? stage_contents(work, *contents[i]) : download_file(work)));
    }
  }
  return finished;
}

void JobPool::report(std::unique_lock<std::mutex>& lock, std::vector<FinishedJob> finished) {
  const bool is_first = finished_.empty();
  std::ranges::move(finished, std::back_inserter(finished_));
  lock.unlock();
  if (is_first) wake_();
}

// The engine cancels and repeats jobs for many reasons, so only time tells that it no longer wants an upload.
void JobPool::abort_abandoned_uploads() {
  Upstream& upstream = context_.upstream;
  const auto are_abandoned = [&] {
    const std::lock_guard lock(mutex_);
    const Lane& uploads = lane(LaneKind::large_upload);
    const bool is_busy = std::ranges::any_of(uploads.workers, [](const Worker& worker) { return !worker.jobs.empty(); });
    const TimePoint wanted_at = std::max(uploads_wanted_at_, upstream.reachability.last_failure());
    return !is_busy && uploads.queue.empty() && upstream.clock.now() - wanted_at >= abandon_after_;
  };
  while (janitor_.caller.connection().sleep(abandon_after_ / 4)) {
    for (const PendingUpload& upload : context_.state.uploads()) {
      if (are_abandoned()) abort_upload(context_, janitor_.caller, upload);
    }
    janitor_.caller.connection().close();
  }
}

}  // namespace gabion::sync::remote
