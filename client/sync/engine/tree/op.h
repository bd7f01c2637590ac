// The next step for one item, which the planner chooses and the executor carries out. Plain data.
#pragma once

#include <memory>
#include <string>
#include "client/sync/store.h"

namespace gabion::sync {

struct Origin;

struct Op {
  enum class Type {
    // Nothing to do
    rest,            // until something queues the item again
    idle,            // for now; this is no disagreement of its own
    wait,            // for another item
    await_siblings,  // to learn whether it is moving between synced folders
    await_copy,      // in the disk that it moves to
    in_use,          // by a program, as `reason` says
    withheld,        // for `hold`
    unsyncable,      // for `reason`

    // Changes of the state alone
    agree_on_place,
    agree_on_content,
    forget_place,  // of the merge base, so that the server's place wins
    expire_sent,
    set_hold,       // to `hold`
    leave_behind,   // as unsync, and the local side gets Hold::moved_away
    unsync,         // the two sides become unrelated items, so that each is copied to the other
    detach,         // an ignored item stays on both sides without a merge base
    bind,           // `other` is the local side of the item
    keep_name,      // likewise, and its former local side becomes a new item
    take_over,      // likewise, and `other` counts as deleted
    wake_children,  // the local ones
    mark_moved,     // see Gone::is_moved
    mark_deleted,
    adopt,  // the node that has moved in, as that of `other`

    // Questions to the server, which block
    check_history,  // of the local file, in the node of `other`
    merge_git_index,

    // Jobs
    hash,
    compare,       // download the file to learn its digest
    compare_base,  // likewise, the version of the merge base
    create,        // as `name`, if there is one
    upload,
    move_remotely,  // to its local place
    move_in,        // from another synced folder, as `name` if there is one
    step_aside,     // to a temporary name on the server
    rename_remote_conflict,
    delete_remotely,  // with `other`: a hidden file, for the sake of that folder

    // Changes of the folder
    download,
    make_folder,
    set_attributes,
    move_locally,     // to its place on the server
    park,             // under a temporary name in the folder `other`
    rename_conflict,  // with the label `name`, if there is one
    delete_locally,
    set_aside,  // a file that a restore has left out
  };

  Type type = Type::rest;
  ItemPtr item = nullptr;  // not always the planned one: another may have to give way first
  ItemPtr other = nullptr;
  std::string_view reason = {};
  std::string name = {};
  Hold hold = Hold::none;
  std::shared_ptr<const Origin> origin = nullptr;  // of a file that comes from another synced folder
};

// The step that gives the local entry this hold, or else the statement that it has it.
inline Op withhold(const ItemPtr& item, Hold hold) {
  return {.type = item->local->hold == hold ? Op::Type::withheld : Op::Type::set_hold, .item = item, .hold = hold};
}

}  // namespace gabion::sync
