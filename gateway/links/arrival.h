// Where the file of an upload link's visitor goes. It is stored in the link's folder under a name with a random tag, and then
// moved to its place, so it survives a clash that arises while it is being received. A visitor's top folder always has a tag, so
// visitors can neither write into other folders nor learn which names exist. References must outlive the tasks.
#pragma once

#include <string>

#include "gateway/links/visit.h"

namespace gabion::gateway::links {

struct Arrival {
  Arrival() = default;

  std::string folder;  // below the link's; empty, or with a final slash
  std::string name, tagged;
};

// From the parameters "name", "folder", "sender" and "batch". kBadVisit.
Outcome<Arrival> plan_arrival(const Visit& visit);

// Sets Visit::subject to the path at which to store the file, and returns the conditions of that write.
metadata::Preconditions prepare_write(Visit& visit, const Arrival& arrival);

// Moves the stored file to its place, and responds. It can be repeated.
task<Outcome<>> finish_arrival(Visit& visit, const Arrival& arrival, const metadata::Version& stored);

// A failed write, as its visitor sees it.
Failure upload_failure(const Failure& failure);

}  // namespace gabion::gateway::links
