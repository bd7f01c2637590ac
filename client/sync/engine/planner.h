// The planner decides the next step for one item from its three states and those of its neighbors. It only reads the tree.
//
// Content and place are merged separately. A side that differs from the merge base has changed and is copied to the other. If
// both have changed, the server's place wins, and both contents are kept. deletion_rule.h says what a deletion covers.
// With Flow::download, the user's changes are set aside and undone. With Flow::upload, those of the server are only listed.
// docs/design/sync.md has the table and the reasons.
#pragma once

#include <string_view>

#include "client/sync/engine/tree.h"

namespace gabion::sync {

struct Op {
  enum class Type {
    // Nothing to do
    rest,        // until something queues the item again
    idle,        // for now; this is no disagreement of its own
    wait,        // for another item
    refused,     // by the server, for `reason`
    unsyncable,  // for `reason`

    // Changes of the state alone
    agree_on_place,
    agree_on_content,
    forget_place,  // of the merge base, so that the server's place wins
    contest_move,  // the merge base loses its name, as if the user had moved the folder too
    expire_sent,
    refuse,         // like its folder: see Local::is_refused
    leave_behind,   // as unsync, but see Local::is_moved_away
    unsync,         // the two sides become unrelated items, so that each is copied to the other
    detach,         // an ignored item stays on both sides without a merge base
    bind,           // `other` is the local side of the item
    keep_name,      // likewise, and its former local side becomes a new item
    take_over,      // likewise, and `other` counts as deleted
    wake_children,  // the local ones

    // Jobs
    hash,
    compare,       // download the file to learn its digest
    compare_base,  // likewise, the version of the merge base
    create,        // as `name`, if there is one
    upload,
    move_remotely,  // to its local place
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
};

Op plan(const Tree& tree, const ItemPtr& item, WallMicros now, Flow flow);

}  // namespace gabion::sync
