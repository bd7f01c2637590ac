// Places knows every place of the cluster. It probes them at set-up and periodically, and hands them over when an operator says
// so. Thread-safe, except for add_source() and tasks(). What it is given outlives it.
#pragma once

#include "client/s3/probe.h"
#include "common/periodic.h"
#include "maintenance/remotes/ownership.h"
#include "maintenance/remotes/probe.h"

namespace gabion::remotes {

class Remotes;
struct Remote;

inline constexpr Duration kProbeTime = std::chrono::seconds(15);

class Places {
 public:
  using Notes = std::vector<std::string>;

  Places(Remotes& remotes, metadata::Metadata& metadata, Clock& clock, Rng& rng, std::uint32_t node, Home home);

  // Once for each purpose. Nothing can be listed before all are there, except for the optional alarms, which come earlier.
  void add_source(Purpose purpose, Holds::ListPlaces source);
  // The periodic work, all for one executor. `leads` chooses the node that probes.
  std::array<Periodic*, 2> tasks(std::function<bool()> leads);
  void interrupt() { stopping_->set(); }  // before they are stopped

  Ownership& ownership() { return ownership_; }
  // With one place without a bucket for each remote of a tenant that no rule names.
  task<Result<std::vector<Place>>> list(Context ctx);

  // The probe at set-up. conflict: the place is unsafe. Unless `trial` names no object, it also tries to write there.
  task<Result<Notes>> admit(Context ctx, Place place, s3client::Probe trial);
  struct AdmittedRemote {
    std::string url;  // names the bucket if the address has turned out to be that of one
    Notes notes;
  };
  // The same for a remote that need not be stored yet. With a bucket, it tries there what replication needs.
  task<Result<AdmittedRemote>> admit_remote(Context ctx, Remote remote, std::string bucket);
  // Probes an active place at a remote, and records the findings. The earlier ones stay if it does not answer.
  task<Result<void>> probe(Place place, Duration limit = kProbeTime);
  task<Result<Findings>> findings(Context ctx, Place place);
  // The name of a remote class on the server of this backup; empty: there is none.
  task<Result<std::string>> tier_beside(Context ctx, Place backup);

  // Precedes replication to the place. denied: it is held, or a backup or a remote class is in its bucket.
  task<Result<void>> check_replica(Place place, std::shared_ptr<s3client::Client> client);
  // The notes say where the former owner could not be told yet.
  task<Result<Notes>> take_over(Context ctx, std::vector<Place> places);

 private:
  static constexpr std::size_t kPurposes = 4;

  Context patient_context() const;
  std::shared_ptr<s3client::Client> with_time_limit(std::shared_ptr<s3client::Client> client, Duration limit = kProbeTime);
  task<Result<Connection>> connect(Context ctx, std::string remote, Duration limit = kProbeTime);
  task<Result<std::vector<Place>>> list_for(Context ctx, std::vector<Purpose> purposes);
  task<Result<Notes>> find_overlaps(Context ctx, const Place& place, const Connection& connection, bool is_new);
  task<Result<Findings>> inspect(Context ctx, const Place& place, const Connection& connection, bool is_new);
  task<Result<Notes>> admit_at(Context ctx, Place place, Connection connection, s3client::Probe trial);
  task<Result<void>> keep_replica_token(Context ctx, Place place, std::shared_ptr<s3client::Client> client);
  task<Result<void>> probe_due();

  Remotes& remotes_;
  metadata::Metadata& metadata_;
  Clock& clock_;
  Rng& rng_;
  Ownership ownership_;
  std::map<Purpose, Holds::ListPlaces> sources_;
  std::atomic<bool> has_all_sources_{false};
  const SharedStopFlag stopping_ = std::make_shared<StopFlag>();
  // On the executor of the tasks.
  std::function<bool()> leads_;
  std::map<std::pair<std::string, WallMicros>, TimePoint> probed_at_;  // by the record of the findings, and Remote::changed
  PeriodicCall prober_, voucher_;
};

}  // namespace gabion::remotes
