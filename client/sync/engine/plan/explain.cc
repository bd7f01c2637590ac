#include "client/sync/engine/plan/explain.h"

#include <fmt/format.h>

namespace gabion::sync {
namespace {

std::string_view describe_inaction(const Tree& tree, const Item& item) {
  for (const Side side : {Side::local, Side::remote}) {
    const Location::State state = tree.locate(side, item).state;
    if (state == Location::State::ignored) return describe(Skip::ignored);
    if (state == Location::State::excluded) return "It is excluded from the sync on this computer, and stays on the server.";
    if (state == Location::State::invalid) return "The name of a folder above it cannot be used on this computer.";
  }
  if (!item.local) return "It is only on the server.";
  if (item.synced && !item.remote) return "It was uploaded, and has since been deleted on the server.";
  if (!item.synced && item.kind == Kind::folder) return "It has only ignored files, or waits for its folder to be synced.";
  return item.synced ? "It is in sync." : "It waits for its folder to be synced.";
}

}  // namespace

std::string_view describe(Hold hold) {
  switch (hold) {
    case Hold::moved_away:
      return "It or its folder was moved to another disk or out of what this folder syncs, so your changes stay on this "
             "computer. Move them to where they belong, or upload them here with: gabion-sync include PATH";
    case Hold::vanished:
      return "It was deleted, or moved to another disk or place, so your copy stays on this computer. Delete it, move it to "
             "where it belongs, or upload it here with: gabion-sync include PATH";
    case Hold::forbidden:
      return "The disk was read-only for you, or a policy forbade it, so it stays on this computer. Move it, or try again with: "
             "gabion-sync include PATH";
    case Hold::left_out: return "A restore of the disk left this version out. To upload it again, run: gabion-sync include PATH";
    case Hold::unignored:
      return "It was ignored until its rule or its folder changed. To upload it, run: gabion-sync include PATH";
    case Hold::earlier:
    case Hold::none: break;
  }
  return "An earlier sync has kept it on this computer. Move it to where it belongs, or sync it with: gabion-sync include PATH";
}

std::string_view describe(Skip skip) {
  switch (skip) {
    case Skip::ignored: return "An ignore rule matches it. Some temporary files are ignored by default.";
    case Skip::clutter: return "It is a temporary or system file, which is ignored by default.";
    case Skip::symlink: return "It is a symbolic link.";
    case Skip::special: return "It is a socket, a pipe or a device.";
    case Skip::bad_name: return "Its name is not valid UTF-8 of at most 255 bytes.";
    case Skip::reserved_name: return "Windows does not allow its name. Rename it with the program that made it.";
    case Skip::other_device: return "It is on another file system.";
    case Skip::withheld: return describe(Hold::unignored);
    case Skip::none: break;
  }
  return "It is neither a file nor a folder.";
}

std::string describe(const Tree& tree, const Item& item, const Op& op) {
  using Type = Op::Type;
  if (item.kind == Kind::other) return fmt::format("It is not synced. {}", describe(item.local->skip));
  if (op.item->key != item.key) return fmt::format("It waits for a change of \"{}\".", tree.shown_path(*op.item));
  switch (op.type) {
    case Type::rest:
    case Type::idle: return std::string(describe_inaction(tree, item));
    case Type::wait: return "It waits for another file or folder to be synced first.";
    case Type::await_copy: return std::string(kAwaitsCopy);
    case Type::withheld: return fmt::format("It is not synced. {}", describe(op.hold));
    case Type::in_use:
    case Type::unsyncable: return fmt::format("It is not synced. {}", op.reason);
    case Type::create: return "It is new on this computer and is to be uploaded.";
    case Type::upload: return "It was changed on this computer and is to be uploaded.";
    case Type::move_in:
    case Type::move_remotely: return "It was moved on this computer and is to be moved on the server.";
    case Type::delete_remotely: return "It was deleted on this computer and is to be deleted on the server.";
    case Type::make_folder: return "It is new on the server and is to be created here.";
    case Type::download: return "It is new or changed on the server and is to be downloaded.";
    case Type::set_attributes: return "Its time or executable bit was changed on the server.";
    case Type::move_locally: return "It was moved on the server and is to be moved here.";
    case Type::delete_locally: return "It was deleted on the server, or excluded, and is to be moved to the local trash.";
    case Type::set_aside: return "A restore of the disk left this version out, and it is to be set aside.";
    default: return "Its two sides are being compared.";
  }
}

}  // namespace gabion::sync
