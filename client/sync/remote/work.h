// How each kind of job is carried out. The calls block, and end soon after the caller's connection is interrupted.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/sync/jobs.h"
#include "client/sync/remote/caller.h"
#include "client/sync/remote/ids.h"
#include "client/sync/remote/quota_holds.h"
#include "client/sync/remote/responses.h"
#include "client/sync/remote/state_folder.h"
#include "client/sync/remote/upload_pace.h"

namespace gabion::sync::remote {

// What the jobs of a session share.
struct JobContext {
  Upstream& upstream;
  std::string disk;
  Files& files;
  StateFolder state;
  Ids tokens;
  bool is_on_demand;  // so the replaced version of a file may never have been hashed here
  QuotaHolds quota_holds{upstream.clock};
  UploadPace pace{};
};

// One job in the hands of one thread.
struct Work {
  JobContext& context;
  Caller& caller;
  const Job& job;
  std::atomic<std::uint64_t>& done;  // bytes of the file
};

// hashing.cc
using ReadAt = std::function<Result<>(std::uint64_t offset, MutableBytes out)>;
// Gives the first `length` bytes to the outliner.
Outcome<> read_into(Outliner& outliner, const Work& work, std::uint64_t length, const ReadAt& read);
// Also keeps the outline in the state folder.
Outcome<Outline> outline_file(const Work& work, FileReader& file);
Outcome<JobOutput> hash_file(const Work& work);

// download.cc
Outcome<JobOutput> download_file(const Work& work);
// The pieces of the job's revision on the server, from an offset on. Empty at its end, or if the server does not tell.
std::vector<Outline::Piece> fetch_pieces(const Work& work, std::uint64_t offset);
// The contents of small files, from one request. Absent where that fails for any reason: download_file() then finds the cause.
// A job without a revision means the current one.
std::vector<std::optional<std::string>> fetch_contents(const std::string& disk, Caller& caller, std::span<const Job> jobs);
Outcome<JobOutput> stage_contents(const Work& work, std::string_view contents);

// batch.cc: small uploads and all changes without content. Returns a result for each job.
std::vector<Outcome<>> run_batch(JobContext& context, Caller& caller, std::span<const Job> jobs);
// The members that `put` and `instant` share.
boost::json::object describe_write(const Job& job);
int mode_of(const Job& job);

// moves.cc: the jobs have one source disk and one parent. Returns a result for each. One that the server will not move is
// forbidden.
std::vector<Outcome<>> move_from_disk(JobContext& context, Caller& caller, std::span<const Job> jobs);

// upload.cc: by reference, as a delta or whole, whichever sends least.
Outcome<JobOutput> upload_file(const Work& work);
Request upload_request(std::string method, const JobContext& context, const PendingUpload& upload);
// Starts a multipart upload at the job's path, and keeps it in the state folder under `key`.
Outcome<PendingUpload> begin_upload(const Work& work, std::string key, std::string content);
Outcome<std::vector<StoredPart>> list_parts(const Work& work, const PendingUpload& upload);
// Tells the server to drop the parts, and forgets the upload unless the server is away.
void abort_upload(JobContext& context, Caller& caller, const PendingUpload& upload);

// staged_upload.cc. Sends a request of the route `delta` so that it can resume: what exceeds the pace is first staged on the
// server in pieces. If nothing needs staging, it sends `plain` instead, unless that is null. Returns the result's ETag, if any.
Outcome<std::string> send_resumably(const Work& work, const Request& delta, const Request* plain);

}  // namespace gabion::sync::remote
