// The steps of a longer operation are calls of their own, each with its admission, quotas and audit record. References must
// outlive the tasks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "common/async.h"
#include "gateway/files/files.h"
#include "gateway/objects/inner_call.h"

namespace gabion::gateway::files {

inline constexpr std::size_t kStepsAtOnce = 64;  // enough to share each commit's fsync widely

// Fails if the client has gone.
inline task<Outcome<>> keep_client_waiting(const Call& call) {
  const auto alive = co_await call.keep_alive();
  co_return alive ? Outcome<>() : objects::failure(call, alive.error());
}

// Runs `work`, which takes an InnerCall& and returns a task of an Outcome, in a call that is admitted to `disk`.
template <class Work>
auto run_step(const Layer& layer, const Call& outer, objects::BucketRef disk, objects::Step step, Work work)
    -> decltype(work(std::declval<objects::InnerCall&>())) {
  CO_CHECK(co_await keep_client_waiting(outer));
  step.bucket = disk.name;
  objects::InnerCall call(layer, outer, std::move(step));
  if (disk.name == outer.bucket.name()) call.bucket.share = outer.bucket.share;  // as old as the rights that it inherits
  Outcome<> opened = co_await layer.disks.open(call, disk);
  const bool is_recreated =
      call.bucket.record.name() == outer.bucket.record.name() && call.bucket.record.id() != outer.bucket.record.id();
  if (opened && is_recreated) opened = Failure(objects::kNoSuchDisk);
  if (!opened) {
    call.bucket.share = nullptr;
    co_await call.finish(opened);
    co_return opened.error();
  }
  auto result = co_await work(call);
  co_await call.finish(result ? Outcome<>() : Outcome<>(result.error()));
  co_return result;
}

template <class Work>
task<bool> take_turns(std::size_t count, std::size_t& next, Work& work) {
  while (next < count) co_await work(next++);
  co_return true;
}

// Awaits `work(i)` for each i below `count`, kStepsAtOnce at a time.
template <class Work>
task<void> run_together(const Call& outer, std::size_t count, Work work) {
  const objects::Standby standby(outer);
  std::size_t next = 0;
  std::vector<task<bool>> workers;
  workers.reserve(kStepsAtOnce);
  for (std::size_t i = 0; i < std::min(count, kStepsAtOnce); ++i) workers.push_back(take_turns(count, next, work));
  co_await gather(std::move(workers));
}

// Calls `visit` with each page of the folder's children. kNodeMoved if the folder is no longer at its path.
template <class Visit>
task<Outcome<>> for_each_page(const Layer& layer, const Call& call, const Entry& folder, bool with_deleted, Visit visit) {
  constexpr std::size_t kEntriesPerPage = 256;
  const auto ref = objects::NodeRef::by_path(folder.path());
  objects::PageQuery query({}, kEntriesPerPage);
  do {
    CO_CHECK(co_await keep_client_waiting(call));
    auto reading = with_deleted ? layer.trees.children_with_deleted(call, ref, query) : layer.trees.children(call, ref, query);
    auto page = co_await std::move(reading);
    if (!page && page.error().code != &s3::kNoSuchKey) co_return page.error();
    // A deleted folder may get another id when it comes back, and its number may pass to a new folder.
    if (!page || page->subject.version().entry().folder() != folder.version().entry().folder() ||
        (!with_deleted && page->subject.state().node() != folder.state().node())) {
      co_return Failure(objects::kNodeMoved, "The folder '" + folder.path() + "' was moved or deleted meanwhile.");
    }
    CO_CHECK(co_await visit(page->entries));
    query.token = std::move(page->next);
  } while (!query.token.empty());
  co_return Outcome<>();
}

// Calls `visit` with each page of the versions of a file, or of everything below a folder.
template <class Visit>
task<Outcome<>> for_each_version_page(const Layer& layer, const Call& call, const Entry& top, Visit visit) {
  constexpr std::size_t kVersionsPerPage = 500;
  metadata::ListVersionsRequest request;
  request.prefix = top.path();
  if (!top.path().empty() && !top.state().is_folder()) request.before = request.prefix + '\x01';
  request.limit = kVersionsPerPage;
  for (bool more = true; more;) {
    CO_CHECK(co_await keep_client_waiting(call));
    CO_TRY(metadata::VersionPage page, co_await layer.objects.list_versions(call, request));
    CO_CHECK(co_await visit(page));
    more = page.truncated;
    request.key_marker = std::move(page.next_key_marker);
    request.version_marker = std::move(page.next_version_marker);
  }
  co_return Outcome<>();
}

// Returns how many of them were files. One whose condition fails stays.
task<Outcome<std::uint64_t>> erase_versions(const Layer& layer, const Call& call, std::vector<objects::Removal> batch);

// The failure, with the path that it is about.
inline Failure about(const std::string& path, Failure failure) {
  failure.message = "'" + path + "': " + failure.message;
  return failure;
}

// For a write that demands a free name.
inline Failure name_taken_or(const Failure& failure, const objects::WriteOptions& options) {
  const bool demands_free = options.conditions && options.conditions->if_none_match_any();
  const bool is_taken = failure.code == &s3::kPreconditionFailed || failure.code == &s3::kConditionalRequestConflict;
  return demands_free && is_taken ? Failure(objects::kNameTaken) : failure;
}

// Writes a folder's row. Its node id, conditions and attributes are in `options`.
task<Outcome<metadata::Version>> put_folder(const Layer& layer, const Call& call, const std::string& path,
                                            const objects::WriteOptions& options);
// Ends an operation of several steps on a folder: writes the folder once more under Call::token, if there is one, so that a
// repeated request finds a result. Returns the folder's version.
task<Outcome<metadata::Version>> seal_with_token(const Layer& layer, const Call& call, const std::string& path,
                                                 metadata::Version folder);
// 16 random bytes.
std::string random_id(const Layer& layer);

}  // namespace gabion::gateway::files
