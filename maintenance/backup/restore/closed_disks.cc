#include "maintenance/backup/restore/closed_disks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/disk_restore.h"
#include "maintenance/backup/restore/pass.h"
#include "maintenance/backup/restore/snapshot.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"
#include "metadata/tree.pb.h"

namespace gabion::backup::restore {
namespace {

using gateway::objects::DiskRestore;
using gateway::objects::FormerDisk;
using gateway::objects::UndoneSpan;

constexpr int kFormerDisksMax = 8;
constexpr int kUndoneSpansMax = 100;

struct DiskState {
  DiskState() = default;
  metadata::BucketId id = 0;
  std::uint64_t revision = 0;
  DiskRestore restore;
};

DiskRestore saved_state(const metadata::Bucket& saved) {
  const std::string* const content = find_document(saved, metadata::DOCUMENT_RESTORE);
  return content == nullptr ? DiskRestore() : *gateway::objects::decode_disk_restore(*content);
}

// What a bucket that was behind lacks was lost, and nobody chose to leave it out.
bool leaves_out(const Job& job, const SourceBucket& bucket) { return job.leaves_out() && !bucket.is_behind; }

// Going back to before another restore undoes that one too.
void add_span(const Job& job, const SourceBucket& bucket, DiskRestore& restore) {
  auto& spans = *restore.mutable_undone();
  const auto is_replaced = [&](const UndoneSpan& span) {
    return span.to_us() > job.at_us() &&
           (job.exact() ? span.exact() && span.prefix() == job.prefix() : span.prefix().starts_with(job.prefix()));
  };
  spans.erase(std::remove_if(spans.begin(), spans.end(), is_replaced), spans.end());
  if (!leaves_out(job, bucket)) return;
  // The oldest of the narrowest goes.
  if (spans.size() >= kUndoneSpansMax)
    spans.erase(std::ranges::max_element(spans, {}, [](const UndoneSpan& span) { return span.prefix().size(); }));
  UndoneSpan& span = *spans.Add();
  span.set_from_us(job.at_us());
  span.set_to_us(job.started_us());
  span.set_prefix(job.prefix());
  span.set_exact(job.exact());
  span.set_saved_until_us(bucket.last_point);
}

Result<void> add_former_origin(const Snapshot& then, const metadata::Bucket& saved, DiskRestore& restore) {
  TRY(const SecretKey secret, SecretKey::from_raw(then.ids_secret()));
  const std::string origin = gateway::objects::stamp_of(OpaqueIds(secret), saved.id(), {}).origin;
  auto& origins = *restore.mutable_former_origins();
  if (std::ranges::count(origins, origin) == 0) restore.add_former_origins(origin);
  if (origins.size() > kFormerDisksMax) origins.erase(origins.begin());
  return {};
}

task<Result<DiskState>> read_disk_state(const Services& services, metadata::BucketId id) {
  DiskState disk;
  disk.id = id;
  const auto document = co_await services.metadata.document(services.soon(), id, metadata::DOCUMENT_RESTORE);
  if (!document && document.error().code != Errc::not_found) co_return document.error();
  if (!document) co_return disk;
  disk.revision = document->revision();
  disk.restore = *gateway::objects::decode_disk_restore(document->content());
  co_return disk;
}

task<Result<void>> write_disk_state(const Services& services, DiskState disk) {
  metadata::Command command;
  metadata::SetDocument& set = *command.mutable_set_document();
  set.set_bucket(disk.id);
  set.set_kind(metadata::DOCUMENT_RESTORE);
  set.set_content(disk.restore.SerializeAsString());
  set.set_revision(disk.revision);
  CO_TRY(const auto result, co_await services.metadata.commit(services.soon(), std::move(command)));
  if (result.outcome() == metadata::APPLIED || result.outcome() == metadata::NO_SUCH_BUCKET) co_return Result<void>();
  co_return Error(Errc::unavailable, "another node is opening or closing the disk");
}

bool was_never_open(const DiskRestore& restore) { return restore.started_us() != 0 && !restore.has_opened_sequence(); }

bool awaits_decision(const DiskRestore& restore, const Job& job) {
  return was_never_open(restore) && !restore.former().empty() && leaves_data_missing(job);
}

task<Result<void>> open_disk(const Services& services, DiskState disk) {
  if (was_never_open(disk.restore)) {
    metadata::TreeRequest request;
    request.set_bucket(disk.id);
    request.set_read(metadata::TREE_MOMENT);
    request.set_time_us(UINT64_MAX);
    CO_TRY(const metadata::TreePage page, co_await services.metadata.tree(services.soon(), std::move(request)));
    disk.restore.set_opened_sequence(page.next().number());
    disk.restore.set_opened_mark(page.next().text());
  }
  disk.restore.clear_closed_by();
  co_return co_await write_disk_state(services, std::move(disk));
}

// No client has written to the disk, so its number of objects tells whether all have arrived.
task<Result<void>> describe_point(const Services& services, Pass& pass, metadata::BucketId target, FormerDisk& out) {
  CO_CHECK(co_await pass.open("", "", false));
  std::uint64_t saved = 0;
  for (;;) {
    CO_TRY(const auto entry, co_await pass.next());
    if (!entry) break;
    if (is_current_object(*entry) && !pass.is_destroyed(*entry)) ++saved;
    if (entry->row.version().sequence() <= out.last_sequence()) continue;
    out.set_last_sequence(entry->row.version().sequence());
    out.set_last_row_us(entry->row.version().modified_us());
  }
  metadata::CountRequest request;
  request.buckets.push_back(target);
  CO_TRY(const metadata::CountPage counts, co_await services.metadata.counts(services.soon(), std::move(request)));
  out.set_complete(!pass.has_met_damage() && counts.counts.front().objects >= saved);
  out.set_point_us(pass.at());
  co_return Result<void>();
}

}  // namespace

task<Result<metadata::Bucket>> as_closed(const Services& services, const Job& job, const Snapshot& then,
                                         const SourceBucket& bucket) {
  metadata::Bucket saved = bucket.saved;
  auto& documents = *saved.mutable_documents();
  const DiskRestore earlier = saved_state(saved);
  const auto found = std::ranges::find(documents, metadata::DOCUMENT_RESTORE, &metadata::Document::kind);
  if (found != documents.end()) documents.erase(found);
  const bool is_disk = metadata::is_disk(saved.id()), is_successor = job.target() == job.bucket();
  if (!is_disk && !is_successor) co_return saved;
  DiskRestore restore;
  if (is_disk) {
    restore.set_closed_by(job.id());
    restore.set_started_us(job.started_us());
    CO_TRY(const bool rehearses, co_await services.remotes.places().ownership().holds().is_rehearsal(services.soon()));
    restore.set_rehearsal(rehearses);
  } else {
    restore = earlier;
    add_span(job, bucket, restore);
    if (!leaves_out(job, bucket)) {
      restore.mutable_lost()->set_from_us(bucket.last_point);
      restore.mutable_lost()->set_to_us(job.started_us());
      restore.mutable_lost()->set_saved_until_us(job.started_us());  // so that it covers all writes of other sites
    }
    CO_CHECK(add_former_origin(then, saved, restore));
  }
  if (is_disk && is_successor) {
    *restore.mutable_undone() = earlier.undone();
    *restore.mutable_rewound() = earlier.rewound();
    CO_TRY(const SecretKey secret, SecretKey::from_raw(then.ids_secret()));
    FormerDisk& former = *restore.add_former();
    former.set_cursor_key(gateway::objects::cursor_key(OpaqueIds(secret), saved.id(), earlier));
    former.set_started_us(earlier.started_us());
    former.set_cluster(then.cluster());
    former.set_point_us(job.at_us());
    former.set_leaves_out(leaves_out(job, bucket));
    for (int i = 0; i < std::min(earlier.former_size(), kFormerDisksMax - 1); ++i) *restore.add_former() = earlier.former(i);
  }
  metadata::Document& added = *documents.Add();
  added.set_kind(metadata::DOCUMENT_RESTORE);
  added.set_content(restore.SerializeAsString());
  co_return saved;
}

task<Result<void>> close_disk(const Services& services, Jobs& jobs, Tracker& tracker, metadata::BucketId target) {
  const Job& job = tracker.job();
  if (job.dry_run() || job.exact() || !metadata::is_disk(target)) co_return Result<void>();
  CO_TRY(DiskState disk, co_await read_disk_state(services, target));
  const bool is_loaded = job.kind() != KIND_IN_PLACE && !disk.restore.former().empty() && disk.restore.former(0).complete();
  if (is_loaded || disk.restore.closed_by() == job.id()) co_return Result<void>();
  if (disk.restore.closed_by() != 0) {
    const auto other = co_await jobs.find(services.soon(), disk.restore.closed_by());
    if (!other && other.error().code != Errc::not_found) co_return other.error();
    if (other && other->state() == STATE_RUNNING)
      co_return Error(Errc::unavailable, job_name(other->id()) + " is restoring the same disk");
  }
  if (job.kind() != KIND_IN_PLACE) {
    tracker.note(
        fmt::format("the disk {} was open meanwhile. Files that were written or synced since stay current, and have the restored "
                    "versions in their history",
                    job.current()));
  }
  disk.restore.set_closed_by(job.id());
  co_return co_await write_disk_state(services, std::move(disk));
}

task<Result<void>> record_undone_span(const Services& services, Tracker& tracker, const Source& source,
                                      metadata::BucketId target) {
  const Job& job = tracker.job();
  if (job.dry_run()) co_return Result<void>();
  CO_TRY(DiskState state, co_await read_disk_state(services, target));
  if (!job.leaves_out() && state.restore.undone().empty()) co_return Result<void>();
  if (job.leaves_out() && !state.restore.former().empty()) {
    tracker.note(
        "sync clients move the changes that the recovery lost here to .gabion/left-out instead of sending them again, "
        "also for files that cannot be restored");
  }
  add_span(job, source.buckets.front(), state.restore);
  CO_CHECK(add_former_origin(source.then, source.buckets.front().saved, state.restore));
  co_return co_await write_disk_state(services, std::move(state));
}

task<Result<void>> open_loaded_disk(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket,
                                    metadata::BucketId target) {
  if (!metadata::is_disk(target)) co_return Result<void>();
  CO_TRY(DiskState disk, co_await read_disk_state(services, target));
  if (disk.restore.closed_by() != tracker.job().id()) co_return Result<void>();
  if (was_never_open(disk.restore) && !disk.restore.former().empty()) {
    Pass pass(services, tracker, source, bucket);
    CO_CHECK(co_await describe_point(services, pass, target, *disk.restore.mutable_former(0)));
    if (bucket.may_be_partial && was_never_open(saved_state(bucket.saved))) disk.restore.mutable_former(0)->set_complete(false);
    if (!disk.restore.former(0).complete() && tracker.job().progress().tally().failed() != 0) {
      tracker.note(
          fmt::format("the disk {} lacks files and stays closed. Repeat the restore, or accept the loss: gabion admin health "
                      "acknowledge RESTORE_INCOMPLETE",
                      bucket.saved.name()));
      co_return co_await write_disk_state(services, std::move(disk));
    }
  }
  co_return co_await open_disk(services, std::move(disk));
}

task<Result<void>> open_remaining_disks(const Services& services, Jobs& jobs, const Job* ending) {
  CO_TRY(const auto buckets, co_await services.metadata.buckets(services.soon()));
  for (const metadata::Bucket& bucket : buckets) {
    if (!metadata::is_disk(bucket.id()) || gateway::objects::document_revision(bucket, metadata::DOCUMENT_RESTORE) == 0) continue;
    CO_TRY(DiskState disk, co_await read_disk_state(services, bucket.id()));
    if (disk.restore.closed_by() == 0) continue;
    const auto job = co_await jobs.find(services.soon(), disk.restore.closed_by());
    if (!job && job.error().code != Errc::not_found) co_return job.error();
    const bool is_ending = job && ending != nullptr && job->id() == ending->id();
    if (job && !is_ending && job->state() == STATE_RUNNING) continue;
    if (job && awaits_decision(disk.restore, is_ending ? *ending : *job)) continue;
    CO_CHECK(co_await open_disk(services, std::move(disk)));
  }
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
