// The root, listings and reading: what cannot be read is an error, never an absence.
#include <thread>

#include "tests/unit/sync_platform/folder_rig.h"

namespace gabion::sync {

TEST_CASE("the marker holds the folder's id") {
  const test::TempDir folder;
  CHECK(code_of(read_marker(folder.path())) == Errc::not_found);
  CHECK(code_of(read_marker(folder.path() + "/missing")) == Errc::not_found);
  CHECK(code_of(create_marker(folder.path() + "/missing", "a")) == Errc::not_found);
  REQUIRE(create_marker(folder.path(), "first"));
  REQUIRE(create_marker(folder.path(), "second"));
  CHECK(read_marker(folder.path()).value() == "second");
}

TEST_CASE("a folder without its marker is not listed or changed") {
  FolderRig rig;
  const Identity identity = rig.files->check_root().value();
  const Seen root = rig.seen("");
  fs::rename(rig.root, rig.outside / "away");
  SECTION("missing") {}
  SECTION("an empty mount point") { fs::create_directory(rig.root); }
  SECTION("another synced folder") { write_text(rig.root / ".gabion/folder-id", "another\n"); }
  const Contents before = contents_of(rig.outside);
  CHECK(code_of(rig.files->list(root, 1)) == Errc::conflict);
  CHECK(code_of(rig.files->check_root()) == Errc::not_found);
  CHECK(!rig.files->read_ignore_files({}));
  CHECK(!rig.files->make_folder(root, "a"));
  CHECK(!rig.files->stage("a", 1));
  CHECK(rig.files->flush());
  CHECK(rig.files->tend().limit == 2s);
  CHECK(contents_of(rig.outside) == before);

  fs::remove_all(rig.root);
  fs::rename(rig.outside / "away", rig.root);
  CHECK(rig.files->check_root().value() == identity);
  CHECK(rig.files->take_changes().everything);
}

TEST_CASE("a folder whose marker is deleted is not listed") {
  FolderRig rig;
  const Seen folder = rig.folder("d");
  fs::remove_all(rig.root / ".gabion");
  CHECK(!rig.files->list(rig.seen(""), 1));
  CHECK(!rig.files->stage("a", 1));
  CHECK(!rig.files->check_root());
  CHECK(!rig.files->list(folder, 2));
  CHECK(!fs::exists(rig.root / ".gabion"));
}

TEST_CASE("a listing has every entry with its kind") {
  FolderRig rig;
  rig.write("file", "12345");
  rig.folder("folder/.gabion");
  rig.write("\xff\xfe", "");
  fs::create_hard_link(rig.root / "file", rig.outside / "twin");
  fs::create_directory_symlink("folder", rig.root / "link");
  REQUIRE(::mkfifo((rig.root / "pipe").c_str(), 0600) == 0);
  const std::vector<Entry> entries = rig.files->list(rig.seen(""), 1).value();
  REQUIRE(entries.size() == 5);
  CHECK((entries[0].kind == Kind::file && entries[0].stamp.size == 5 && entries[0].has_other_links));
  CHECK((entries[1].kind == Kind::folder && entries[1].stamp == Stamp{entries[1].stamp.identity, 0, 0, {}}));
  CHECK((entries[2].kind == Kind::other && entries[2].skip == Skip::symlink));
  CHECK((entries[3].kind == Kind::other && entries[3].skip == Skip::special));
  CHECK((entries[4].name == "\xff\xfe" && !entries[4].has_other_links));
  CHECK(rig.files->list(rig.seen("folder"), 2).value().size() == 1);
  CHECK(code_of(rig.files->open({"pipe", Kind::file, entries[3].stamp})) == Errc::conflict);
}

TEST_CASE("a folder that cannot be read is an error") {
  FolderRig rig;
  rig.write("folder/a", "a");
  const Seen folder = rig.seen("folder");
  const OrdinaryUser user(rig.outside);
  for (const unsigned mode : {0000, 0400, 0100}) {
    fs::permissions(rig.root / "folder", static_cast<fs::perms>(mode));
    CHECK(code_of(rig.files->list(folder, 2)) == Errc::denied);
  }
  fs::permissions(rig.root / "folder", fs::perms::owner_all);
}

TEST_CASE("a listing never misses a file that is being renamed") {
  FolderRig rig;
  constexpr std::size_t kFiles = 2000;
  rig.write("moving 0", "");
  rig.write("resting", "");
  for (std::size_t file = 2; file < kFiles; ++file) fs::create_hard_link(rig.root / "resting", rig.root / std::to_string(file));
  for (int turn = 0; turn < 20; ++turn) {
    std::thread renamer([&] {
      std::this_thread::sleep_for(turn * 500us);
      fs::rename(rig.root / ("moving " + std::to_string(turn)), rig.root / ("moving " + std::to_string(turn + 1)));
    });
    const Result<std::vector<Entry>> entries = rig.files->list(rig.seen(""), 1);
    renamer.join();
    CHECK(entries.value().size() == kFiles);
  }
}

TEST_CASE("a reader notices every write after the file was opened") {
  FolderRig rig;
  for (int round = 0; round < 20; ++round) {
    const auto reader = rig.files->open(rig.write("a", "abcdef")).value();
    std::array<std::byte, 3> bytes{};
    REQUIRE(reader->read(2, bytes));
    CHECK(as_text(bytes) == "cde");
    CHECK(code_of(reader->read(4, bytes)) == Errc::conflict);
    CHECK(reader->check_unchanged());
    write_text(rig.root / "a", "ABCDEF");
    CHECK(code_of(reader->check_unchanged()) == Errc::conflict);
  }
}

TEST_CASE("a file that stays open for writing is read after 30 quiet seconds") {
  FolderRig rig;
  const Seen file = rig.write("log", "line");
  const FileHandle writer = rig.open_for_writing("log");
  rig.clock.ahead = std::chrono::nanoseconds(file.stamp.ctime_ns - static_cast<std::int64_t>(rig.clock.wall()) * 1000) + 29s;
  CHECK(code_of(rig.files->open(file)) == Errc::conflict);
  rig.clock.ahead += 2s;
  CHECK(rig.files->open(file));
}

TEST_CASE("of a file that is written all the time, one state is read each minute") {
  FolderRig rig;
  Seen file = rig.write("log", "line");
  const FileHandle writer = rig.open_for_writing("log");
  const auto open_after = [&](Duration time) {
    rig.clock.monotonic_ahead += time;
    return rig.files->open(file).has_value();
  };
  CHECK(!open_after(0s));
  CHECK(!open_after(59s));
  CHECK(open_after(2s));
  CHECK(open_after(1s));
  file = rig.write("log", "two lines");
  CHECK(!open_after(1s));
  CHECK(open_after(60s));
}

TEST_CASE("an ignore file that cannot be read is an error") {
  FolderRig rig;
  CHECK(rig.files->read_ignore_files({}).value() == IgnoreFiles{});
  write_text(rig.root / ".gabionignore", "shared");
  write_text(rig.root / ".gabion/ignore", "local");
  CHECK(rig.files->read_ignore_files({}).value() == IgnoreFiles{"shared", "local"});
  const OrdinaryUser user(rig.outside);
  std::string expected = "Cannot read .gabionignore: it is not a regular file.";
  fs::remove(rig.root / ".gabionignore");
  SECTION("a link") { fs::create_symlink("nowhere", rig.root / ".gabionignore"); }
  SECTION("a pipe") { REQUIRE(::mkfifo((rig.root / ".gabionignore").c_str(), 0600) == 0); }
  SECTION("too large") {
    write_text(rig.root / ".gabionignore", std::string(10 * kIgnoreFileBytesMax, '#'));
    expected = "Cannot read .gabionignore: it is larger than " + format_size(kIgnoreFileBytesMax) + ".";
  }
  SECTION("without permission") {
    fs::permissions(rig.root / ".gabion/ignore", fs::perms::none);
    expected = "Cannot read .gabion/ignore: permission denied.";
  }
  const Result<IgnoreFiles> files = rig.files->read_ignore_files({});
  REQUIRE(!files);
  CHECK(files.error().message == expected);
}

}  // namespace gabion::sync
