// How a writer comes to store again what a repository has lost. note_harm() records the damage in the bucket's head, the writer
// scans the bucket, and a prune gives the earlier points the new copies. Nothing is given up unless an operator accepts that:
// files that seem lost may come back.
#pragma once

#include <string>

#include "maintenance/backup/repository/care.h"

namespace gabion::repository {

enum class Presence {
  complete,
  lacking,
  undecided,  // packs that no commit names may make up for missing bytes
};

// Whether the files that the newest head needs are there. It lists them, and reads no catalogue.
task<Result<Presence>> check_presence(Repository repository, std::string id);

enum class Loss {
  keep,
  // Damaged contents are no longer reported. Points with an unreadable catalogue are dropped, and all of them if a key or every
  // head is lost.
  accept,
};

// True: the bucket needs a scan, or the configuration a new snapshot. It commits like a writer.
task<Result<bool>> note_harm(Repository repository, std::string id, Harm harm, Loss loss);

}  // namespace gabion::repository
