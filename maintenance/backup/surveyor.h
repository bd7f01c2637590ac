// The Surveyor compares the cluster with the repository at each interval. It stores the configuration if that has changed, queues
// the buckets that have, and notices a repository that was put back or lacks files. For one thread.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "maintenance/backup/writer_claim.h"

namespace gabion::backup {

inline constexpr Duration kLookInterval = std::chrono::seconds(1);  // for changes of buckets and accounts

std::string configuration_digest(std::string_view snapshot);

class Surveyor {
 public:
  Surveyor(const Work& work, WorkerState& state, WriterClaim& claim)
      : work_(work), state_(state), claim_(claim), snapshots_(work.snapshots(state.definition)) {}

  task<void> run();
  // For a new survey, and for the passes that it causes, unless they take long or fail.
  task<Result<void>> wait_for_survey();
  // Queues the buckets of which the repository lacks the latest commit, and returns their names.
  task<Result<std::vector<std::string>>> compare_buckets(repository::Repository repository, bool all);
  void schedule_full_comparison();
  void save_configuration_again();
  void note_committed(metadata::BucketId id) { last_committed_ = id; }

  const std::string& saved_configuration() const { return saved_configuration_; }  // its digest
  unsigned failed_opens() const { return failed_opens_; }                          // in a row
  std::uint64_t thorough_surveys() const { return thorough_surveys_; }

 private:
  task<bool> is_survey_due();
  task<bool> have_accounts_changed();
  task<Result<void>> survey();
  task<Result<std::optional<std::vector<metadata::BucketId>>>> changed_buckets();  // nullopt: any may have
  task<Result<void>> save_configuration(repository::Repository repository, repository::SavedBucket head);
  task<Result<void>> follow_saved(repository::Repository repository, const std::vector<metadata::Bucket>& existing);
  void follow(const std::vector<metadata::Bucket>& existing);
  void queue_changed(const std::optional<std::vector<metadata::BucketId>>& changed, const Mark& mark, bool has_new_snapshot);
  task<Result<void>> find_missing_files(repository::Repository repository);

  const Work& work_;
  WorkerState& state_;
  WriterClaim& claim_;
  const Snapshots snapshots_;
  std::string saved_configuration_, configuration_commit_;
  bool configuration_is_damaged_ = false;  // the next survey stores a snapshot in any case
  std::map<metadata::GroupId, metadata::ChangePosition> positions_;
  metadata::ChangePosition directory_position_;
  metadata::RecordPosition records_position_;
  metadata::BucketId last_committed_ = 0;
  TimePoint look_at_ = TimePoint::min(), compare_all_at_ = TimePoint::min();
  std::uint64_t surveys_begun_ = 0, thorough_surveys_ = 0;
  unsigned failed_opens_ = 0;
};

}  // namespace gabion::backup
