#include "gateway/links/name_repair.h"

#include <chrono>

#include "common/encoding.h"
#include "gateway/files/steps.h"
#include "gateway/links/creator.h"
#include "gateway/links/names.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kRepairedLinksAtOnce = 1000;
constexpr Duration kRepairRetry = std::chrono::minutes(1);
constexpr Duration kRepairStepMax = std::chrono::seconds(10);

// It comes from no client.
class RepairCall final : public objects::Call {
 public:
  using Call::Call;

  objects::Transport transport() const override {
    objects::Transport out;
    out.encrypted = true;
    return out;
  }
  objects::Summary summary() const override { return {}; }
  objects::AccessDetails access_details() const override { return {}; }
};

bool is_server_fault(const Failure& failure) { return failure.code->status >= 500; }

// The new name has a part of the node's id, so it is free, and the same at every gateway.
task<Outcome<>> rename_arrival(const objects::Layer& layer, const objects::Call& call, const objects::Entry& file) {
  const std::string tag = hex_encode(as_bytes(file.state().node()).first(4));
  objects::Move move;
  move.from = file.path();
  move.to = std::string(objects::folder_of(file.path())) + tagged_name(visitor_name(file.state().name()), tag);
  move.source.set_if_sequence(file.version().sequence());
  move.target.set_if_none_match_any(true);
  const auto rename = [&](const objects::Call& step) { return layer.trees.move(step, move); };
  const auto moved =
      co_await files::run_step(layer, call, files::disk_of(call), objects::Step("RenameObject", "PUT", {}, move.to), rename);
  if (!moved && is_server_fault(moved.error())) co_return moved.error();
  co_return Outcome<>();
}

}  // namespace

NameRepair::NameRepair(const Service& service, Clock& clock)
    : Periodic(clock, {"link-names", "cannot check the names of visitors' files", kRepairRetry}),
      service_(service),
      clock_(clock) {}

task<Result<void>> NameRepair::step(Context ctx) {
  while (!is_done_) {
    ctx.deadline = clock_.now() + kRepairStepMax;
    CO_TRY(const auto entries, co_await service_.store.list(ctx, index_prefix(), done_until_, kRepairedLinksAtOnce));
    for (const IndexEntry& entry : entries) {
      ctx.deadline = clock_.now() + kRepairStepMax;
      CO_CHECK(co_await repair_link(ctx, entry));
      if (stopping()) co_return skipped();
      done_until_ = entry.name;
    }
    is_done_ = entries.size() < kRepairedLinksAtOnce;
  }
  co_return Result<void>();
}

task<Result<void>> NameRepair::repair_link(Context ctx, const IndexEntry& entry) {
  const auto link = co_await service_.store.read(ctx, entry.id);
  if (!link && link.error().code != Errc::not_found) co_return link.error();
  if (!link || link->right() != Record::UPLOAD || link->uploaded_files() == 0) co_return Result<void>();
  RepairCall call(ctx);
  const files::Visitor check_entry = [&](const objects::Entry& file, std::string) -> task<Outcome<>> {
    if (stopping()) co_return Failure(s3::kAccessDenied);  // ends the walk
    call.context.deadline = clock_.now() + kRepairStepMax;
    if (!file.version().has_arrived_in() || file.state().is_folder() || !steers_sync_clients(file.state().name()))
      co_return Outcome<>();
    co_return co_await rename_arrival(service_.layer, call, file);
  };
  const auto verdict = co_await act_as_creator(service_, call, *link);
  Outcome<> walked;
  if (!verdict) walked = verdict.error();
  if (verdict && !verdict->death) walked = co_await files::walk(service_.layer, call, verdict->top, check_entry);
  if (!walked && is_server_fault(walked.error())) co_return Error(Errc::unavailable, walked.error().message);
  co_return Result<void>();
}

}  // namespace gabion::gateway::links
