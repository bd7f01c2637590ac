// What the engine tells the user. Plain data.
#pragma once

#include <string>
#include <vector>

#include "client/sync/store.h"

namespace gabion::sync {

enum class Phase {
  scanning,  // reading the folder or the disk's listing
  syncing,
  idle,     // everything that can be done is done
  stopped,  // by Status::obstacle; the engine keeps trying
};

struct Problem {
  std::string path;
  std::string reason;
  Hold hold = Hold::none;
};

// The first hundred of a list.
struct Problems {
  std::uint64_t count = 0;
  std::vector<Problem> first;
};

struct Status {
  Phase phase = Phase::scanning;
  Error obstacle;  // the folder is not there, the server is away or the key is revoked
  bool is_account_read_only = false;
  QueueSize remaining;
  QueueSize lacking_room;  // the failures that wait for room on this computer
  // Deletions that wait for approval. Most have no reason.
  Problems held_on_server;
  Problems held_locally;
  Problems failures;    // could be synced, but are not
  Problems unsyncable;  // can never be synced as they are, such as symbolic links
  Problems conflicts;   // conflict copies; the reason of each is empty
  Problems withheld;    // until the user decides; each is also among the failures or the unsyncable
  Problems waiting;     // for a program, another synced folder or the account, and then synced without the user

  bool agrees() const {
    return phase == Phase::idle && held_on_server.count + held_locally.count + failures.count + waiting.count == 0;
  }
};

struct Explanation {
  std::string state;  // one or two sentences
  std::string node;   // the id on the server, if the path is there
  std::vector<Event> events;
};

}  // namespace gabion::sync
