// Each change happens only if the folder is as the caller saw it, loses nothing and stays inside the folder.
#include <catch2/generators/catch_generators.hpp>

#include "tests/unit/sync_platform/folder_rig.h"

namespace gabion::sync {

TEST_CASE("changes take effect and return the stamp that the next scan finds") {
  FolderRig rig(GENERATE(KernelAge::modern, KernelAge::without_flags, KernelAge::without_links));
  const Stamp folder = rig.files->make_folder(rig.seen(""), "照片 🙂").value();
  CHECK(folder == rig.seen("照片 🙂").stamp);

  const Staged first = rig.download("one");
  const Stamp placed = rig.files->place(first, kOldAttributes, rig.seen("照片 🙂"), "a.txt").value();
  CHECK(placed == rig.seen("照片 🙂/a.txt").stamp);
  CHECK(placed.identity == first.identity);
  CHECK(placed.attributes == kOldAttributes);

  const Stamp replaced = rig.files->replace(rig.download("two"), {5, true}, rig.seen("照片 🙂/a.txt")).value();
  CHECK(replaced == rig.seen("照片 🙂/a.txt").stamp);
  CHECK(replaced.attributes == Attributes{5, true});

  const Attributes before_1970{-1'500'000'000, false};
  const Stamp touched = rig.files->set_attributes(rig.seen("照片 🙂/a.txt"), before_1970).value();
  CHECK(touched == rig.seen("照片 🙂/a.txt").stamp);
  CHECK(touched.attributes == before_1970);

  const Stamp moved = rig.files->move(rig.seen("照片 🙂/a.txt"), rig.seen(""), "b.txt").value();
  CHECK(moved == rig.seen("b.txt").stamp);
  CHECK(rig.files->move(rig.seen("照片 🙂"), rig.seen(""), "photos").value() == folder);
  CHECK(rig.contents() == Contents{{"b.txt", "two"}});

  REQUIRE(rig.files->remove(rig.seen("b.txt")));
  REQUIRE(rig.files->remove(rig.seen("photos")));
  REQUIRE(rig.files->flush());
  rig.pass(2min);
  CHECK(rig.files->list(rig.seen(""), 1).value().empty());
  CHECK(contents_of(rig.root / ".gabion/trash").size() == 2);
  CHECK(fs::is_empty(rig.root / ".gabion/replaced"));
}

TEST_CASE("a file that is not as it was seen is left alone") {
  FolderRig rig(GENERATE(KernelAge::modern, KernelAge::without_links));
  const Seen file = rig.write("a", "old");
  REQUIRE(rig.files->open(file));  // as for hashing
  FileHandle writer;
  SECTION("written, with the same size and time") {
    const auto time = fs::last_write_time(rig.root / "a");
    write_text(rig.root / "a", "new");
    fs::last_write_time(rig.root / "a", time);
  }
  SECTION("saved by rename") {
    write_text(rig.root / "b", "old");
    fs::rename(rig.root / "b", rig.root / "a");
  }
  SECTION("deleted") { fs::remove(rig.root / "a"); }
  SECTION("turned into a folder") {
    fs::remove(rig.root / "a");
    write_text(rig.root / "a/inside", "x");
  }
  SECTION("open for writing") { writer = rig.open_for_writing("a"); }

  const Contents before = rig.contents();
  const Staged staged = rig.download("remote");
  CHECK(code_of(rig.files->open(file)) == Errc::conflict);
  CHECK(code_of(rig.files->replace(staged, kOldAttributes, file)) == Errc::conflict);
  CHECK(code_of(rig.files->set_attributes(file, kOldAttributes)) == Errc::conflict);
  CHECK(code_of(rig.files->move(file, rig.seen(""), "c")) == Errc::conflict);
  CHECK(code_of(rig.files->remove(file)) == Errc::conflict);
  CHECK(rig.contents() == before);
  CHECK(rig.trash().empty());
  CHECK(rig.files->place(staged, kOldAttributes, rig.seen(""), "free"));
}

TEST_CASE("a taken name, a folder with entries and another folder at the path are conflicts") {
  FolderRig rig(GENERATE(KernelAge::modern, KernelAge::without_flags, KernelAge::without_links));
  const Seen file = rig.write("a", "a");
  rig.write("full/b", "b");
  const Seen empty = rig.folder("empty");
  const Seen root = rig.seen("");
  fs::create_symlink("nowhere", rig.root / "link");
  const Staged staged = rig.download("remote");
  for (const char* name : {"a", "full", "empty", "link"}) {
    CHECK(code_of(rig.files->place(staged, {}, root, name)) == Errc::conflict);
    CHECK(code_of(rig.files->make_folder(root, name)) == Errc::conflict);
    CHECK(code_of(rig.files->move(rig.seen("full/b"), root, name)) == Errc::conflict);
  }
  CHECK(code_of(rig.files->move(rig.seen("full"), root, "empty")) == Errc::conflict);
  CHECK(code_of(rig.files->move(empty, empty, "itself")) == Errc::conflict);
  CHECK(code_of(rig.files->remove(rig.seen("full"))) == Errc::conflict);

  fs::rename(rig.root / "empty", rig.root / "moved");
  fs::create_directory(rig.root / "empty");
  CHECK(code_of(rig.files->place(staged, {}, empty, "c")) == Errc::conflict);
  CHECK(code_of(rig.files->move(file, empty, "c")) == Errc::conflict);
  CHECK(code_of(rig.files->remove(empty)) == Errc::conflict);
  CHECK(code_of(rig.files->list(empty, 2)) == Errc::conflict);
  CHECK(rig.contents() == Contents{{"a", "a"}, {"full/b", "b"}});
}

TEST_CASE("no path leads outside the folder or into its private folder") {
  FolderRig rig(GENERATE(KernelAge::modern, KernelAge::without_flags));
  const Seen file = rig.write("a/b/file", "private");
  const Seen folder = rig.seen("a/b");
  const Staged staged = rig.download("remote");
  // The identities stay the same, so that only the link is in the way.
  const fs::path target = GENERATE(true, false) ? rig.outside / "a" : rig.root / "inside";
  fs::rename(rig.root / "a", target);
  fs::create_directory_symlink(target.lexically_relative(rig.root), rig.root / "a");
  for (const std::string& prefix : {std::string(), std::string("../"), std::string("./"), rig.outside.string() + "/"}) {
    const Seen other_file{prefix + file.path, file.kind, file.stamp};
    const Seen other_folder{prefix + folder.path, folder.kind, folder.stamp};
    CHECK(!rig.files->list(other_folder, 2));
    CHECK(!rig.files->open(other_file));
    CHECK(!rig.files->remove(other_file));
    CHECK(!rig.files->replace(staged, {}, other_file));
    CHECK(!rig.files->place(staged, {}, other_folder, "new"));
    CHECK(!rig.files->make_folder(other_folder, "new"));
  }
  const std::vector<std::string> names{"", ".", "..", "../x", "a/x", ".gabion", std::string("x\0y", 3), std::string(256, 'x')};
  for (const std::string& name : names) {
    CHECK(code_of(rig.files->place(staged, {}, rig.seen(""), name)) == Errc::invalid);
    CHECK(code_of(rig.files->make_folder(rig.seen(""), name)) == Errc::invalid);
  }
  CHECK(code_of(rig.files->stage("../folder-id", 1)) == Errc::invalid);
  CHECK(!rig.files->place({"../folder-id", {}}, {}, rig.seen(""), "new"));
  CHECK(!rig.files->remove(rig.seen("")));
  CHECK(contents_of(target) == Contents{{"b/file", "private"}});

  REQUIRE(rig.files->remove(rig.seen("a")));
  CHECK(fs::is_symlink(rig.trash_folder() / "a"));
  rig.pass(32 * 24h);
  CHECK(contents_of(target) == Contents{{"b/file", "private"}});
}

TEST_CASE("a path longer than PATH_MAX works") {
  FolderRig rig;
  Seen folder = rig.seen("");
  while (folder.path.size() < 5000) {
    const std::string name(250, 'd');
    folder = {join_path(folder.path, name), Kind::folder, rig.files->make_folder(folder, name).value()};
  }
  const Seen file{folder.path + "/a", Kind::file, rig.files->place(rig.download("x"), {}, folder, "a").value()};
  CHECK(rig.files->open(file));
  CHECK(rig.files->remove(file));
  for (std::string_view path = folder.path; !path.empty(); path = parent_path(path)) {
    REQUIRE(rig.files->remove(rig.seen(std::string(path))));
  }
  rig.pass(32 * 24h);
  CHECK(fs::is_empty(rig.root / ".gabion/trash"));
}

TEST_CASE("new files follow the umask and replaced files keep their permissions") {
  FolderRig rig;
  const mode_t former = ::umask(027);
  REQUIRE(rig.files->place(rig.download("x"), {0, false}, rig.seen(""), "plain"));
  REQUIRE(rig.files->place(rig.download("x"), {0, true}, rig.seen(""), "script"));
  REQUIRE(rig.files->make_folder(rig.seen(""), "folder"));
  ::umask(former);
  CHECK(rig.mode("plain") == 0640);
  CHECK(rig.mode("script") == 0750);
  CHECK(rig.mode("folder") == 0750);

  const auto [before, executable, after] = GENERATE(table<unsigned, bool, unsigned>({{0600, false, 0600},
                                                                                     {0600, true, 0700},
                                                                                     {0444, false, 0444},
                                                                                     {0775, false, 0664},
                                                                                     {0744, true, 0744},
                                                                                     {04755, true, 0755}}));
  fs::permissions(rig.root / "plain", static_cast<fs::perms>(before));
  REQUIRE(rig.files->replace(rig.download("y"), {0, executable}, rig.seen("plain")));
  CHECK(rig.mode("plain") == after);
}

TEST_CASE("a folder that the user may not change gives a clear error") {
  FolderRig rig;
  const Seen file = rig.write("locked/a", "a");
  const Staged staged = rig.download("remote");
  const OrdinaryUser user(rig.outside);
  fs::permissions(rig.root / "locked", static_cast<fs::perms>(0555));
  CHECK(rig.files->replace(staged, {}, rig.seen(file.path)).error().message == "Cannot move or replace it: permission denied.");
  CHECK(code_of(rig.files->remove(rig.seen(file.path))) == Errc::denied);
  CHECK(rig.trash().empty());
  fs::permissions(rig.root / "locked", static_cast<fs::perms>(0755));
  CHECK(rig.files->replace(staged, {}, rig.seen(file.path)));
}

TEST_CASE("the trash mirrors the folder and overwrites nothing") {
  FolderRig rig;
  for (const char* text : {"1", "2", "3"}) REQUIRE(rig.files->remove(rig.write("docs/a.txt", text)));
  REQUIRE(rig.files->remove(rig.write("b", "file")));
  REQUIRE(rig.files->remove(rig.write("b/c/d", "below")));
  REQUIRE(rig.files->remove(rig.write("b/c/e", "beside")));
  REQUIRE(rig.files->remove(rig.write("\xff", "bad name")));
  const std::string time = amz_date(rig.clock.wall()).substr(9, 6);
  CHECK(rig.trash() == Contents{{"docs/a.txt", "1"},
                                {"docs/a (" + time + ").txt", "2"},
                                {"docs/a (" + time + " 2).txt", "3"},
                                {"b", "file"},
                                {"b (folder)/c/d", "below"},
                                {"b (folder)/c/e", "beside"},
                                {"\xff", "bad name"}});
}

TEST_CASE("the trash keeps files for 30 days, and what the user has put there for ever") {
  FolderRig rig;
  REQUIRE(rig.files->remove(rig.write("a/b", "old")));
  const fs::path day = rig.trash_folder();
  for (int file = 0; file < 2100; ++file) fs::create_hard_link(day / "a/b", day / std::to_string(file));
  write_text(rig.root / ".gabion/trash/keep/c", "kept");
  rig.pass(30 * 24h);
  CHECK(read_text(day / "a/b") == "old");
  rig.pass(25h);
  CHECK(contents_of(rig.root / ".gabion/trash") == Contents{{"keep/c", "kept"}});
}

TEST_CASE("nothing is removed if the trash cannot take it") {
  FolderRig rig;
  write_text(rig.root / ".gabion/trash", "in the way");
  const Seen file = rig.write("a", "a");
  CHECK(code_of(rig.files->remove(file)) == Errc::unavailable);
  CHECK(code_of(rig.files->replace(rig.download("b"), {}, file)) == Errc::unavailable);
  CHECK(rig.contents() == Contents{{"a", "a"}});
}

}  // namespace gabion::sync
