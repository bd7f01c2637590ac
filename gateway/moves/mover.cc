#include "gateway/moves/mover.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "gateway/files/steps.h"
#include "metadata/move_deletion.h"

namespace gabion::gateway::moves {
namespace {

// A page is named STATE/BUCKET/USER/ID.
constexpr std::string_view kRunning = "running/", kStopped = "stopped/";
constexpr Duration kRenewal = std::chrono::seconds(2);
constexpr Duration kCycle = std::chrono::seconds(10);  // a record that is unchanged for so long is abandoned
constexpr Duration kRetryPause = std::chrono::seconds(1);
constexpr std::uint64_t kCyclesPerDay = std::chrono::hours(24) / kCycle;
constexpr WallMicros kReportLifetime = 30 * 24 * usage::kHour;
constexpr std::uint32_t kAttemptsPerRun = 30, kAttemptsMax = 100'000;
constexpr std::size_t kMovesListedMax = 100;

std::string short_hash(const std::string& text) { return hex_encode(as_bytes(sha256(as_bytes(text)))).substr(0, 32); }

// A share has its own, as its members must not see the paths of the whole disk.
std::string folder_of_caller(const objects::Call& call) {
  return fmt::format("{:016x}/{}/", call.bucket.record.id(),
                     short_hash(fmt::format("{}/{}", call.bucket.name(), call.identity->id)));
}

// The same for a repeated request.
std::string id_of(const Order& order) {
  std::string text = order.disk + "/" + order.folder;
  for (const Item& item : order.items) text += "/" + item.node() + item.name();
  return short_hash(text);
}

Record record_of(const objects::Layer& layer, const objects::Call& call, const Order& order) {
  Record record;
  *record.mutable_requester() = requester_of(call);
  record.mutable_from()->set_name(std::string(call.bucket.name()));
  record.mutable_from()->set_id(call.bucket.record.id());
  record.mutable_to()->set_name(order.disk);
  record.set_folder(order.folder);
  record.mutable_items()->Add(order.items.begin(), order.items.end());
  record.set_deletion(*hex_decode(id_of(order)));
  record.mutable_deletion()->replace(0, metadata::kMoveDeletionPrefix.size(), metadata::kMoveDeletionPrefix);
  record.set_began_us(layer.clock().believed());
  return record;
}

}  // namespace

// The right to work on a move, held by rewriting its page.
class Mover::Lease {
 public:
  Lease(Mover& mover, std::string name, const Record& record) : mover_(mover), name_(std::move(name)), record_(record) {}

  const std::string& name() const { return name_; }

  // conflict if the page no longer has this sequence.
  task<Result<void>> take(std::uint64_t sequence) {
    const TimePoint began = mover_.layer_.clock().now();
    is_writing_ = true;
    const auto written =
        co_await mover_.books_.write(mover_.step_context(), std::string(kRunning) + name_, record_.SerializeAsString(), sequence);
    is_writing_ = false;
    is_lost_ = !written;
    CO_TRY(sequence_, written);
    renewed_ = began;
    co_return Result<void>();
  }

  // Steps wait for a renewal that is due, so that a gateway which was paused learns of its successor first.
  task<Result<void>> keep() {
    Clock& clock = mover_.layer_.clock();
    while (is_writing_) co_await clock.sleep(std::chrono::milliseconds(5));
    if (!is_lost_ && sequence_ != 0 && clock.now() - renewed_ >= kRenewal) co_await take(sequence_);
    if (is_lost_ || mover_.stopping()) co_return Error(Errc::unavailable, "a move between disks was interrupted");
    co_return Result<void>();
  }

 private:
  Mover& mover_;
  const std::string name_;
  const Record& record_;
  std::uint64_t sequence_ = 0;  // 0: there is no page yet
  TimePoint renewed_;
  bool is_writing_ = false, is_lost_ = false;
};

Remainder remainder_of(const Leftovers& leftovers) {
  Remainder out;
  out.set_count(leftovers.count);
  out.set_path(leftovers.path);
  out.set_code(std::string(leftovers.reason->code->name));
  out.set_status(static_cast<std::uint32_t>(leftovers.reason->code->status));
  out.set_message(leftovers.reason->message);
  return out;
}

Mover::Mover(const objects::Layer& layer, metadata::Metadata& metadata, data::DataStore& data)
    : Periodic(layer.clock(), {"moves", "", kCycle}), layer_(layer), books_(metadata, data, "$moves") {}

Context Mover::step_context() const {
  Context ctx;
  ctx.deadline = layer_.clock().now() + kCycle;
  return ctx;
}

task<Result<Record>> Mover::read(std::string page) {
  CO_TRY(const std::string content, co_await books_.read(step_context(), std::move(page)));
  Record record;
  if (!record.ParseFromString(content) || record.items().empty())
    co_return Error(Errc::corrupt, "the record of a move is damaged");
  co_return record;
}

task<Result<std::vector<std::string>>> Mover::pages_below(std::string prefix) {
  return books_.list(step_context(), prefix, prefix + '~');
}

task<Result<void>> Mover::erase(std::string page) { return books_.erase(step_context(), {std::move(page)}); }

task<Outcome<Plan>> Mover::preview(const objects::Call& call, const Order& order, Inspector inspect) const {
  Record record = record_of(layer_, call, order);
  const Heartbeat heartbeat = [&] { return call.keep_alive(); };
  Job job(layer_, record, heartbeat);
  CO_CHECK(co_await job.open());
  co_return co_await make_plan(job, std::move(inspect));
}

task<Outcome<Leftovers>> Mover::move(const objects::Call& call, const Order& order) {
  Record record = record_of(layer_, call, order);
  const objects::Standby standby(call);
  Lease lease(*this, folder_of_caller(call) + id_of(order), record);
  const auto earlier = co_await books_.sequence_of(step_context(), std::string(kRunning) + lease.name());
  if (earlier && *earlier != 0) co_return Failure(kMoveRunning);
  const Heartbeat heartbeat = [&]() -> task<Result<void>> {
    co_await call.keep_alive();
    co_return co_await lease.keep();
  };
  Job job(layer_, record, heartbeat);
  CO_CHECK(co_await job.open());
  CO_TRY(const Plan plan, co_await make_plan(job, nullptr));
  CO_CHECK(co_await check_room(job, plan));
  const auto taken = co_await lease.take(0);
  if (!taken) co_return taken.error().code == Errc::conflict ? Failure(kMoveRunning) : objects::failure(call, taken.error());
  const auto leftovers = co_await run(job, lease);
  if (!leftovers) co_return Failure(kMoveRunning, "The move was interrupted. The server will finish it.");
  co_await finish(lease, record, *leftovers);  // if this fails, a later run does it
  co_return leftovers;
}

// An election, or a limit on the caller's requests, only slows the move down.
task<Outcome<Leftovers>> Mover::run(const Job& job, Lease& lease) {
  for (std::uint32_t attempt = 1;; ++attempt) {
    auto leftovers = co_await move_items(job);
    if (leftovers || attempt == kAttemptsPerRun) co_return leftovers;
    if (const auto kept = co_await lease.keep(); !kept) co_return leftovers;
    job.record.set_attempts(job.record.attempts() + 1);
    co_await layer_.clock().sleep(kRetryPause);
  }
}

task<Result<void>> Mover::finish(Lease& lease, Record record, const Leftovers& leftovers) {
  CO_CHECK(co_await lease.keep());
  const std::string report = std::string(kStopped) + lease.name();
  CO_TRY(const std::uint64_t earlier, co_await books_.sequence_of(step_context(), report));
  if (leftovers.count != 0) {
    record.clear_requester();
    *record.mutable_remainder() = remainder_of(leftovers);
    CO_CHECK(co_await books_.write(step_context(), report, record.SerializeAsString(), earlier));
  } else if (earlier != 0) {
    CO_CHECK(co_await erase(report));
  }
  co_return co_await erase(std::string(kRunning) + lease.name());
}

task<Outcome<std::map<std::string, Record>>> Mover::list(const objects::Call& call) {
  std::map<std::string, Record> out;
  for (const std::string_view state : {kRunning, kStopped}) {
    const std::string prefix = std::string(state) + folder_of_caller(call);
    const auto pages = co_await books_.list(call.context, prefix, prefix + '~', kMovesListedMax);
    if (!pages) co_return objects::failure(call, pages.error());
    for (const std::string& page : *pages) {
      auto record = co_await read(page);
      if (!record && record.error().code != Errc::not_found) co_return objects::failure(call, record.error());
      if (record) out.emplace(page.substr(prefix.size()), *std::move(record));
    }
  }
  co_return out;
}

task<Outcome<>> Mover::dismiss(const objects::Call& call, std::string id) {
  const auto erased = co_await erase(std::string(kStopped) + folder_of_caller(call) + id);
  if (!erased && erased.error().code != Errc::not_found) co_return objects::failure(call, erased.error());
  co_return Outcome<>();
}

task<Result<void>> Mover::resume(std::string page, std::uint64_t sequence) {
  CO_TRY(Record record, co_await read(page));
  record.set_attempts(record.attempts() + 1);
  Lease lease(*this, page.substr(kRunning.size()), record);
  CO_CHECK(co_await lease.take(sequence));
  LOG(info, "disk", "continuing a move between disks", field("from", record.from().name()), field("to", record.to().name()));
  const Heartbeat heartbeat = [&] { return lease.keep(); };
  Job job(layer_, record, heartbeat);
  const Outcome<> opened = co_await job.open();
  Outcome<Leftovers> moved = Leftovers();
  if (opened) moved = co_await run(job, lease);
  if (opened && moved) co_return co_await finish(lease, record, *moved);
  Leftovers all;
  all.count = static_cast<std::uint64_t>(record.items_size());
  all.path = record.items(0).name();
  all.reason = opened ? moved.error() : opened.error();
  if (job.is_transient(*all.reason) && record.attempts() < kAttemptsMax) co_return Error(Errc::unavailable, all.reason->message);
  co_return co_await finish(lease, record, all);
}

task<Result<void>> Mover::resume_abandoned() {
  const auto before = std::exchange(seen_, {});
  CO_TRY(const auto pages, co_await pages_below(std::string(kRunning)));
  for (const std::string& page : pages) {
    CO_TRY(const std::uint64_t sequence, co_await books_.sequence_of(step_context(), page));
    seen_[page] = sequence;
    const auto earlier = before.find(page);
    if (sequence == 0 || earlier == before.end() || earlier->second != sequence || stopping()) continue;
    const auto resumed = co_await resume(page, sequence);
    if (resumed || resumed.error().code == Errc::conflict || stopping()) continue;
    LOG(warn, "disk", "cannot finish a move between disks yet", field("error", resumed.error().message));
  }
  co_return Result<void>();
}

task<Result<void>> Mover::erase_old_reports() {
  CO_TRY(const auto pages, co_await pages_below(std::string(kStopped)));
  for (const std::string& page : pages) {
    if (stopping()) break;
    CO_TRY(const Record record, co_await read(page));
    if (record.began_us() + kReportLifetime < layer_.clock().believed()) CO_CHECK(co_await erase(page));
  }
  co_return Result<void>();
}

// If the metadata is unavailable, a later cycle does the work.
task<Result<void>> Mover::step(Context) {
  CO_CHECK(co_await resume_abandoned());
  if (cycles_++ % kCyclesPerDay == 0) co_await erase_old_reports();
  co_return Result<void>();
}

}  // namespace gabion::gateway::moves
