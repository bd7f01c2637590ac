// While a conversion is unfinished, the folder has both a marker and a volume, and a setting of the store says how far it is.
#include "client/sync/mount/conversion.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "client/sync/mount/conversion_steps.h"
#include "client/sync/names.h"
#include "client/sync/platform/linux/listing.h"
#include "client/sync/platform/marker.h"
#include "client/sync/platform/system.h"
#include "client/sync/remote/content_fetcher.h"
#include "client/sync/state/database.h"

namespace gabion::sync::mount {
namespace {

bool has_marker(const Conversion& folder) {
  const Result<std::string> marker = read_marker(folder.path);
  return marker && *marker == folder.id;
}

Result<> delete_tree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return errno_error(error.value(), "Cannot delete", path);
  return {};
}

Result<> with_volume(const Conversion& folder, const std::function<Result<>(Volume&)>& use) {
  const RealClock clock;
  SystemRng rng;
  remote::Traffic traffic(clock);
  remote::ContentFetcher fetcher(folder.disk, traffic, clock);
  fetcher.set_server(folder.server);
  TRY(const auto volume, open_unmounted(folder.directory, fetcher, clock, rng));
  return use(*volume);
}

Result<> prepare_conversion(const Conversion& folder, bool to_on_demand) {
  TRY(const auto store, open_database(folder.directory + "/state.db"));
  if (!to_on_demand) TRY_OK(check_volume_stays(*store));
  store->set(Setting::conversion, to_on_demand ? "preparing on-demand" : "preparing plain");
  TRY_OK(store->commit());
  TRY_OK(with_volume(folder,
                     [&](Volume& volume) { return (to_on_demand ? prepare_on_demand : prepare_plain)(folder, *store, volume); }));
  store->set(Setting::conversion, to_on_demand ? "finishing on-demand" : "finishing plain");
  return store->commit();
}

void hand_over_item(Item& item, const Successors& successors) {
  const auto successor_of = [&](const Identity& identity) {
    const auto found = successors.find(identity.inode);
    return found != successors.end() && identity.inode != 0 && found->second.former == identity ? &found->second : nullptr;
  };
  if (const Successor* const placed = item.placing ? successor_of(item.placing->identity) : nullptr; placed && placed->identity) {
    item.placing->identity = *placed->identity;
  }
  // Without a successor, the user has deleted or replaced it, as the next scan finds.
  const Successor* const next = item.local ? successor_of(item.local->stamp.identity) : nullptr;
  if (next && next->identity) {
    item.local->stamp.identity = *next->identity;
    item.local->stamp.ctime_ns = 0;  // so that it is hashed
    if (item.synced && item.synced->digest == next->stand_in) item.synced->digest = next->digest;
    if (item.remote && item.remote->digest == next->stand_in) item.remote->digest = next->digest;
  } else if (next) {
    item.local.reset();
    item.synced.reset();
    item.placing.reset();
    item.sent.clear();
    item.queue = Queue::changed;
  }
  if (item.remote && is_stand_in(item.remote->digest)) item.remote->digest.clear();
}

}  // namespace

Result<> check_volume_stays(Store& store) {
  const std::string step = store.setting(Setting::conversion);
  if (step != "preparing on-demand" && step != "finishing plain") return {};
  return Error(Errc::unavailable, "The folder went missing while it was converted. Bring it back, or remove it.");
}

void hand_over(Store& store, const Successors& successors, Identity former_root, Identity root) {
  constexpr std::size_t kPageSize = 1000;
  for (auto page = store.all(kRoot, kPageSize); !page.empty(); page = store.all(page.back()->key, kPageSize)) {
    for (const ItemPtr& before : page) {
      Item item = *before;
      hand_over_item(item, successors);
      if (item == *before) continue;
      if (item.local || item.remote) {
        store.put(std::make_shared<const Item>(std::move(item)));
      } else {
        store.erase(item.key);
      }
    }
  }
  // If the folder was not the one that the engine knew, it must still drop the merge base.
  if (store.setting(Setting::root) == former_root.text()) store.set(Setting::root, root.text());
}

Result<> walk_folder(const FolderTree& tree, const std::string& top, const EntryVisitor& visit) {
  const auto at = [](const std::string& path, const Error& error) {
    return Error(error.code, fmt::format("\"{}\": {}", path, error.message));
  };
  const auto entries = [&]() -> Result<std::vector<Entry>> {
    TRY(const FileHandle folder, tree.open(top, O_RDONLY | O_DIRECTORY));
    return read_entries(tree, folder);
  }();
  if (!entries) return at(top, entries.error());
  for (const Entry& entry : *entries) {
    const std::string path = join_path(top, entry.name);
    if (const Result<> visited = visit(path, entry); !visited) return at(path, visited.error());
    if (entry.kind == Kind::folder) TRY_OK(walk_folder(tree, path, visit));
  }
  return {};
}

Result<> copy_to_new_file(const std::string& from, const std::string& to, std::uint64_t size) {
  const FileHandle target(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!target) return file_error(errno, "copy the file");
  TRY_OK(copy_bytes(from, target, size));
  if (::fsync(target.get()) != 0) return file_error(errno, "copy the file");
  return {};
}

Result<> sync_drive(const std::string& folder) {
  const FileHandle opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened || ::syncfs(opened.get()) != 0) return errno_error(errno, "Cannot write", folder);
  return {};
}

Result<> delete_volume(const std::string& directory) {
  for (const char* name : {"blocks", "sums", "downloads", "ballast", "withheld", "tree.db-wal", "tree.db", "files"}) {
    TRY_OK(delete_tree(join_path(directory, name)));
  }
  return sync_drive(directory);
}

bool has_volume(const std::string& directory) { return path_exists(directory + "/files") || path_exists(directory + "/tree.db"); }

Result<> settle_conversion(const Conversion& folder) {
  if (!has_volume(folder.directory) || !has_marker(folder)) return {};
  TRY(const auto store, open_database(folder.directory + "/state.db"));
  const std::string step = store->setting(Setting::conversion), own = join_path(folder.path, kPrivateFolder);
  if (step == "preparing on-demand") TRY_OK(delete_volume(folder.directory));
  if (step == "finishing plain") TRY_OK(finish_plain(folder));
  if (step == "finishing on-demand")
    TRY_OK(with_volume(folder, [&](Volume& volume) { return finish_on_demand(folder, volume); }));
  if (step == "preparing plain" || step == "finishing on-demand") {
    // The marker goes last.
    for (const std::string_view large : {kConvertedPath, kTrashPath}) TRY_OK(delete_tree(join_path(folder.path, large)));
    TRY_OK(delete_tree(own));
    TRY_OK(sync_drive(folder.path));
  }
  store->set(Setting::conversion, "");
  return store->commit();
}

Result<> convert(const Conversion& folder, bool to_on_demand) {
  TRY_OK(settle_conversion(folder));
  if (has_volume(folder.directory) == to_on_demand || (to_on_demand && !has_marker(folder))) return {};
  const Result<> prepared = prepare_conversion(folder, to_on_demand);
  TRY_OK(settle_conversion(folder));
  if (prepared) return {};
  return Error(Errc::conflict, fmt::format("The folder cannot become {} one. {}", to_on_demand ? "an on-demand" : "a plain",
                                           prepared.error().message));
}

}  // namespace gabion::sync::mount
