// Every change of a listed folder is reported, and an idle folder costs nothing.
#include <poll.h>

#include <set>

#include "tests/unit/sync_platform/folder_rig.h"

namespace gabion::sync {
namespace {

using Keys = std::set<Key>;

Keys changed_keys(FolderRig& rig) {
  const LocalChanges changes = rig.files->take_changes();
  CHECK(!changes.everything);
  return {changes.folders.begin(), changes.folders.end()};
}

// The root as 1 and "d" as 2.
void watch_both(FolderRig& rig) {
  const Seen folder = rig.folder("d");
  rig.files->take_changes();
  REQUIRE(rig.files->list(folder, 2));
  REQUIRE(rig.files->list(rig.seen(""), 1));
}

bool is_readable(int descriptor) {
  pollfd request{descriptor, POLLIN, 0};
  return ::poll(&request, 1, 0) == 1;
}

}  // namespace

TEST_CASE("changes are reported by the key of their folder") {
  FolderRig rig;
  watch_both(rig);
  write_text(rig.root / "d/a", "a");
  CHECK(changed_keys(rig) == Keys{2});
  const FileHandle writer = rig.open_for_writing("d/a");
  REQUIRE(::write(writer.get(), "b", 1) == 1);
  CHECK(changed_keys(rig) == Keys{2});
  fs::permissions(rig.root / "d/a", fs::perms::owner_all);
  CHECK(changed_keys(rig) == Keys{2});
  fs::rename(rig.root / "d", rig.root / "e");
  CHECK(changed_keys(rig) == Keys{1});
  fs::rename(rig.root / "e/a", rig.root / ".gabionignore");
  CHECK(changed_keys(rig) == Keys{1, 2});
  fs::remove(rig.root / "e");
  CHECK(changed_keys(rig) == Keys{1});

  rig.download("x");
  fs::permissions(rig.root / ".gabion", fs::perms::owner_all);
  CHECK(read_text(rig.root / ".gabionignore") == "ab");
  CHECK(changed_keys(rig).empty());
}

TEST_CASE("an idle folder has no open descriptor and wakes the caller once an hour, or for a change") {
  FolderRig rig;
  REQUIRE(rig.files->replace(rig.download("b"), {}, rig.write("a", "a")));
  watch_both(rig);
  rig.pass(2min);
  for (const auto& entry : fs::directory_iterator("/proc/self/fd")) {
    CHECK(!fs::read_symlink(entry.path()).string().starts_with(rig.root.string()));
  }
  const FolderWait wait = rig.files->tend();
  CHECK(wait.limit == 58min);
  CHECK(!is_readable(wait.descriptor));
  write_text(rig.root / "d/a", "a");
  CHECK(is_readable(wait.descriptor));

  // tend() has taken the event, so it must not let the caller sleep. A paused caller must not spin either.
  CHECK(rig.files->tend().limit <= 20ms);
  rig.clock.ahead += 1s;
  CHECK(rig.files->tend().limit > 50min);
  CHECK(changed_keys(rig) == Keys{2});
}

TEST_CASE("an overflow of the kernel's queue reports everything") {
  FolderRig rig;
  rig.write("a", "");
  rig.write("b", "");
  const int events = std::stoi(read_text("/proc/sys/fs/inotify/max_queued_events"));
  // In turns, as the kernel merges equal events.
  for (int event = 0; event <= events; ++event) fs::permissions(rig.root / (event % 2 == 0 ? "a" : "b"), fs::perms::owner_all);
  CHECK(rig.files->take_changes().everything);
  CHECK(!rig.files->take_changes().everything);
}

TEST_CASE("folders that cannot be watched are polled until they can") {
  FolderRig rig;
  const Seen folder = rig.folder("d");
  rig.calls.has_watches = false;
  for (int round = 0; round < 2; ++round) {
    REQUIRE(rig.files->list(folder, 2));
    CHECK(rig.files->polled_folders() == 1);
    CHECK(changed_keys(rig).empty());
    CHECK(rig.files->tend().limit == 10s);
    rig.pass(10s);
    CHECK(changed_keys(rig) == Keys{2});
    CHECK(rig.files->polled_folders() == 1);
  }
  rig.calls.has_watches = true;
  REQUIRE(rig.files->list(folder, 2));
  rig.pass(10s);
  CHECK(rig.files->polled_folders() == 0);
  CHECK(changed_keys(rig).empty());
}

TEST_CASE("a folder that is replaced by a copy of itself is watched again") {
  FolderRig rig;
  watch_both(rig);
  const Identity identity = rig.files->check_root().value();
  fs::rename(rig.root, rig.outside / "old");
  fs::copy(rig.outside / "old", rig.root, fs::copy_options::recursive);
  CHECK(code_of(rig.files->list(rig.seen(""), 1)) == Errc::conflict);
  CHECK(rig.files->check_root().value() != identity);
  CHECK(rig.files->take_changes().everything);
  watch_both(rig);
  write_text(rig.outside / "old/a", "a");
  write_text(rig.root / "d/a", "a");
  CHECK(changed_keys(rig) == Keys{2});
}

}  // namespace gabion::sync
