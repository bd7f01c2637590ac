// Backups are the definitions that operators have made, with what their workers and drills report: records of group 0
// (backup.proto). Every call reads the current records. Thread-safe; everything handed in outlives it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "common/crypto/master_keys.h"
#include "common/rng.h"
#include "maintenance/backup/backup.pb.h"
#include "maintenance/backup/repository/repository.h"
#include "maintenance/remotes/ownership.h"
#include "metadata/record_follower.h"

namespace gabion::remotes {
class Places;
class Remotes;
}  // namespace gabion::remotes

namespace gabion::backup {

// For the check or the renewal of a repository's token, which waits for the target between its steps in the metadata.
inline constexpr Duration kTokenTime = std::chrono::seconds(30);

struct Backup {
  Backup() = default;
  Definition definition;
  Status status;  // empty until its worker has reported
  DrillStatus drill;
};

bool covers(const Definition& definition, const metadata::Bucket& bucket);
std::string target_text(const Definition& definition);  // "/mnt/backup", "offsite/bucket"
remotes::Place place_of(const Definition& definition);
remotes::TokenFile token_file(const repository::Repository& repository);
// How long a file is locked when it is written or its lock is extended: somewhat longer than asked, so that this is rare.
WallMicros lock_span(const Definition& definition);
std::uint32_t read_days(const Definition& definition);

class Backups {
 public:
  struct Needs {
    metadata::Metadata& metadata;
    remotes::Remotes& remotes;
    MasterKeys master;
    Clock& clock;
    Rng& rng;
    Executor blocking;  // for scrypt and compression
    std::size_t pack_bytes = repository::Tuning().pack_bytes;
    std::function<Executor(const std::string&)> threads_of_directory;  // so that one that hangs holds up no other
  };
  explicit Backups(Needs needs);
  remotes::Places& places() const;
  task<Result<std::vector<remotes::Place>>> list_places(Context ctx);

  // By name, with those that are being removed.
  task<Result<std::vector<Backup>>> list(Context ctx);
  // not_found, with a text for the operator; also for one that is being removed.
  task<Result<Backup>> find(Context ctx, std::string name);
  // Removed backups, whose repositories may still exist.
  task<Result<std::vector<Definition>>> former(Context ctx);
  // Adds another cluster's repository to those, as read-only, unless it is among them.
  task<Result<void>> remember_foreign(Context ctx, Definition definition);

  // Only where the definition's `node` is 0 or this node. Open it again after a failure, to get a remote's updated credentials.
  // An empty or foreign target is an error. Requests to a remote end when `stopping` is true; any thread may call it.
  task<Result<repository::Repository>> open(Context ctx, Definition definition, std::function<bool()> stopping = {});
  // The same for whatever writes or deletes. denied: the place is held.
  task<Result<repository::Repository>> open_as_owner(Context ctx, Definition definition, std::function<bool()> stopping = {});

  // Creates the repository, or continues one of this cluster that the passphrase opens. Fills in ids, times and the key.
  // A repeated request changes nothing, and succeeds if its passphrase opens the repository.
  // With `read_only`, it opens any repository and writes nothing to it.
  task<Result<Definition>> add(Context ctx, Definition definition, std::string passphrase);
  // Whether the definition's new target has its repository, and is not that of another backup.
  task<Result<void>> check_moved(Context ctx, Definition definition);
  // Tries what the backup needs of its target. The texts say what it lacks, but can do without.
  task<Result<std::vector<std::string>>> probe(Context ctx, Definition definition);
  // The targets that were on temporary storage when this node last opened them. Asking a hung mount again would block.
  std::vector<std::string> temporary_directories() const;
  using Edit = std::function<void(Definition&)>;  // it may be called several times
  task<Result<Definition>> change(Context ctx, std::string name, Edit edit);
  // Gives the number that Status.verify has when it is done.
  task<Result<std::uint64_t>> ask_to_verify(Context ctx, std::string name, double read_share, bool accepts_loss);
  task<Result<void>> erase(Context ctx, Definition definition);
  task<Result<void>> reseal(Context ctx);

  task<Result<void>> write_status(Context ctx, std::string name, Status status);
  task<Result<void>> write_drill(Context ctx, std::string name, DrillStatus drill);

  // Those that are wanted or finished, of the repository with this id.
  task<Result<std::vector<Outcome>>> purges(Context ctx, std::string repository);
  task<Result<void>> write_purge(Context ctx, std::string repository, Outcome purge);
  // The restores that have brought back data of the destruction order with this hexadecimal id.
  task<Result<std::vector<Outcome>>> undeletions(Context ctx, std::string order);
  task<Result<void>> write_undeletion(Context ctx, Outcome undeletion);

 private:
  task<Result<std::shared_ptr<repository::Target>>> target_of(Context ctx, const Definition& definition,
                                                              std::function<bool()> stopping);
  task<Result<void>> ask_to_flush(Context ctx, std::string name);
  task<Result<void>> check_unused(Context ctx, const Definition& definition);
  task<Result<void>> adopt(Context ctx, Definition& definition, const repository::Repository& repository);
  task<Result<std::vector<Outcome>>> outcomes_under(Context ctx, std::string prefix);
  task<Result<void>> erase_under(Context ctx, std::string prefix);

  const Needs needs_;
  metadata::RecordFollower& records_;
  mutable std::mutex mutex_;
  std::vector<std::string> temporary_directories_;
};

}  // namespace gabion::backup
