// KeyImport does a job's step for one key, given its versions on both sides. It never replaces, covers or removes a version
// that a client has written here, unless the source has its replica and then a later version. The job and the bucket outlive it.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "maintenance/import/listings.h"
#include "maintenance/remotes/import_origin.h"

namespace gabion::importer {

class SourceVersion;

class KeyImport {
 public:
  // One of the two lists may be empty. `may_remove`: false if the source's bucket is empty, which may be a mistake.
  KeyImport(Job& job, BucketPair& bucket, SourceVersions source, LocalVersions local, bool may_remove);

  bool has_work() const;
  bool has_large_version() const;
  // An error is the job's: the source or this cluster is unavailable. What is wrong with one version is a finding.
  task<Result<void>> run();
  const Tally& tally() const { return tally_; }

 private:
  enum class Fate { done, failed, later };
  using Work = std::function<task<Result<void>>(SourceVersion&)>;

  void report(const std::string& version, std::string_view reason);
  task<Result<Fate>> attempt(const s3client::Listed& listed, const Work& work);
  // Absent: the version has changed or gone since it was listed.
  task<Result<std::optional<metadata::Object>>> read_local(const metadata::ListedVersion& listed) const;
  bool is_import(const metadata::Version& version) const {
    return remotes::is_same_bucket(version.source().origin(), bucket_.origin);
  }

  // Matches the source's versions that are replicas of versions written here.
  task<Result<void>> match_replicas();
  // The time of its original, if the source has stored a stamp with it.
  task<Result<std::optional<WallMicros>>> stamped_time(const s3client::Listed& listed) const;
  // conflict if the version may be the replica of a write that a recovery has left out on purpose.
  task<Result<void>> check_not_undone(const s3client::Listed& listed);

  // The source has replaced the newest version here by an earlier one.
  bool source_has_gone_back() const;
  task<Result<void>> copy_missing();
  task<Result<void>> copy(SourceVersion& source, const s3client::Listed& listed);
  task<Result<void>> explain_gap(SourceVersion& source, const s3client::Listed& listed);
  task<Result<void>> compare(SourceVersion& source, const metadata::ListedVersion& listed);
  task<Result<void>> compare_content(SourceVersion& source, metadata::Object object);
  task<Result<void>> compare_replica(SourceVersion& source, const metadata::ListedVersion& listed);
  // The finding for a difference that only a person can settle. It keeps the bucket's lifecycle rules off.
  Error dispute(std::string_view differing);
  task<Result<void>> update(const metadata::Version& have, const metadata::Version& want, bool is_current);
  void name_foreign(const metadata::Version& version, bool is_current);
  task<Result<void>> remove_surplus();
  task<Result<void>> remove(const metadata::Version& version);

  Job& job_;
  BucketPair& bucket_;
  const SourceVersions source_;
  const LocalVersions local_;
  const bool may_remove_;
  const std::string key_;
  std::vector<std::optional<std::size_t>> imports_;  // for each version of the source, its place in local_
  std::vector<bool> is_matched_;                     // for each of local_
  std::uint64_t newest_sequence_ = 0;                // of the key here
  bool has_replicas_ = false, has_undone_ = false;
  Tally tally_;
};

}  // namespace gabion::importer
