#include "client/sync/mount/placeholder_jobs.h"

#include <fmt/format.h>

#include "client/sync/names.h"

namespace gabion::sync::mount {

void PlaceholderJobs::start(std::vector<Job> jobs) {
  std::vector<Job> real;
  for (Job& job : jobs) {
    if (auto result = answer(job)) {
      answered_.push_back({job.key, *std::move(result)});
    } else {
      real.push_back(std::move(job));
    }
  }
  if (!answered_.empty()) wake_();
  if (!real.empty()) real_.start(std::move(real));
}

// A pinned file stays readable until its next version is complete.
bool PlaceholderJobs::needs_bytes(const Job& download) {
  if (!download.compared_digest.empty()) return !is_stand_in(download.compared_digest);
  if (download.name.starts_with(kSharedIgnoreFile)) return true;
  if (download.file.path.empty()) return false;
  const Result<Row> replaced = files_.find(download.file);
  return replaced && replaced->is_pinned;
}

std::optional<Result<JobOutput>> PlaceholderJobs::answer(Job& job) {
  const Volume::Lock lock = volume_.lock();
  if (job.action == Job::Action::download) {
    if (needs_bytes(job)) {
      if (is_stand_in(job.digest)) job.digest.clear();
      return std::nullopt;
    }
    // A restored server uses content ids again, but at other times.
    if (job.digest.empty()) job.digest = fmt::format("{}{} {} {}", kStandInPrefix, job.content, job.size, job.mtime_ns);
    return JobOutput{job.digest, files_.stage_placeholder({job.node, job.content, job.locator, job.name, job.digest}, job.size)};
  }
  if (job.action == Job::Action::remove && volume_.catalog().has_stranded_placeholder(job.node)) {
    return Error(Errc::conflict, "It was moved to an ignored path, and stays on the server until it is downloaded.");
  }
  if (job.action != Job::Action::hash && job.action != Job::Action::upload) return std::nullopt;
  TRY(const Row row, files_.find(job.file));
  if (job.action == Job::Action::upload && row.backing == Backing::incomplete) {
    return Error(Errc::invalid, "Its last save failed, so it is incomplete and is not uploaded. Save it again.");
  }
  if (!row.has_source()) return std::nullopt;
  if (job.action == Job::Action::hash) return JobOutput{row.source.digest, {}};
  // Only a change of attributes can do without the real digest.
  const bool is_uncopyable = uncopyable_.erase(job.key) != 0;
  const bool only_hashes = is_stand_in(job.digest) && (job.digest != job.replaced_digest || is_uncopyable);
  uploads_[job.key] = {job.file, job.revision.empty(), only_hashes};
  if (only_hashes) job.action = Job::Action::hash;
  return std::nullopt;
}

std::vector<FinishedJob> PlaceholderJobs::take_finished() {
  for (FinishedJob& done : real_.take_finished()) {
    if (const auto upload = uploads_.extract(done.key)) conclude(upload.mapped(), done);
    answered_.push_back(std::move(done));
  }
  return std::exchange(answered_, {});
}

void PlaceholderJobs::conclude(const Upload& upload, FinishedJob& done) {
  const Volume::Lock lock = volume_.lock();
  const bool is_lost = files_.take_loss(static_cast<Inode>(upload.file.stamp.identity.inode));
  Result<Row> row = files_.find(upload.file);
  if (done.result && upload.only_hashes) {
    // The new stamp makes the engine ask for the digest, and plan the upload again.
    if (row) {
      row->source.digest = done.result->digest;
      row->ctime_ns = volume_.now_ns();
      volume_.catalog().put(*row);
    }
    done.result = changed_meanwhile();
  } else if (!done.result && is_lost && row && !row->is_local) {
    // After a crash, dropping a synced file would count as a deletion. As a forbidden change, it first becomes a new file.
    done.is_forbidden = !upload.creates;
    done.is_lost = upload.creates;
    if (upload.creates) volume_.set_aside(*row, join_path(kLostFolder, upload.file.path));
    done.result = Error(Errc::conflict, done.result.error().message);
  } else if (!done.result && done.result.error().code == Errc::invalid) {
    uncopyable_.insert(done.key);
  }
}

}  // namespace gabion::sync::mount
