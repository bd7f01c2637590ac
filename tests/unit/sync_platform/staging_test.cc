// Downloads resume from what can be trusted, and flush() makes everything durable with few calls.
#include <catch2/generators/catch_generators.hpp>

#include "tests/unit/sync_platform/folder_rig.h"

namespace gabion::sync {

TEST_CASE("a download keeps its bytes, and after a restart of the computer those up to its checkpoint") {
  FolderRig rig;
  {
    const auto writer = rig.files->stage("a.1", 100).value();
    REQUIRE(writer->append(as_bytes("durable")));
    REQUIRE(writer->checkpoint());
    REQUIRE(writer->append(as_bytes(" cached")));
    CHECK(code_of(rig.files->stage("a.1", 100)) == Errc::conflict);
    const auto cleared = rig.files->stage("cleared", 100).value();
    REQUIRE(cleared->append(as_bytes("old")));
    REQUIRE(cleared->checkpoint());
    REQUIRE(cleared->clear());
    REQUIRE(cleared->append(as_bytes("cached")));
  }
  rig.download("finished", "b");
  rig.restart();
  CHECK(rig.files->stage("a.1", 100).value()->size() == 14);
  CHECK(rig.files->stage("b", 100).value()->size() == 8);

  write_text(rig.root / ".gabion/downloads/_boot", "an earlier boot");
  rig.restart();
  CHECK(rig.files->stage("b", 100).value()->size() == 0);
  CHECK(rig.files->stage("cleared", 100).value()->size() == 0);
  const auto writer = rig.files->stage("a.1", 100).value();
  std::array<std::byte, 7> bytes{};
  REQUIRE(writer->read(0, bytes));
  CHECK(as_text(bytes) == "durable");
  REQUIRE(writer->append(as_bytes(" rest")));
  REQUIRE(rig.files->place(writer->finish().value(), {}, rig.seen(""), "a"));
  CHECK(rig.contents() == Contents{{"a", "durable rest"}});
}

TEST_CASE("a download whose checkpoint fails starts again") {
  FolderRig rig;
  const auto writer = rig.files->stage("a", 100).value();
  REQUIRE(writer->append(as_bytes("doubtful")));
  rig.calls.sync_error = EIO;
  CHECK(writer->checkpoint().error().message == "Cannot save the download: input/output error.");
  CHECK(!writer->finish());
  CHECK(rig.files->stage("a", 100).value()->size() == 0);
}

TEST_CASE("a download goes when it is discarded or a week old, and is refused if it cannot fit") {
  FolderRig rig;
  CHECK(code_of(rig.files->stage("huge", std::uint64_t{1} << 60)) == Errc::exhausted);
  const Staged discarded = rig.download("x", "discarded");
  rig.files->discard(discarded);
  CHECK(code_of(rig.files->place(discarded, {}, rig.seen(""), "a")) == Errc::conflict);
  rig.download("x", "left");
  rig.pass(6 * 24h);
  CHECK(contents_of(rig.root / ".gabion/downloads").size() == 2);
  rig.pass(2 * 24h);
  CHECK(contents_of(rig.root / ".gabion/downloads").size() == 1);
}

TEST_CASE("flush syncs a few files singly, many at once, and nothing twice") {
  FolderRig rig;
  const auto calls_of_flush = [&] {
    rig.calls.file_syncs = rig.calls.whole_syncs = 0;
    REQUIRE(rig.files->flush());
    return std::pair(rig.calls.file_syncs, rig.calls.whole_syncs);
  };
  CHECK(calls_of_flush() == std::pair(0, 1));
  CHECK(calls_of_flush() == std::pair(0, 0));
  const Staged one = rig.download("x");
  CHECK(calls_of_flush() == std::pair(2, 0));
  REQUIRE(rig.files->place(one, {}, rig.folder("d"), "a"));
  CHECK(calls_of_flush() == std::pair(2, 0));
  REQUIRE(rig.files->move(rig.seen("d"), rig.folder("e"), "d"));
  CHECK(calls_of_flush() == std::pair(2, 0));
  REQUIRE(rig.files->make_folder(rig.seen("e"), "f"));
  fs::rename(rig.root / "e", rig.root / "moved by the user");
  CHECK(calls_of_flush() == std::pair(0, 1));
  for (int file = 0; file < 30; ++file) rig.download("", std::to_string(file));
  CHECK(calls_of_flush() == std::pair(0, 1));
  CHECK(calls_of_flush() == std::pair(0, 0));
}

TEST_CASE("a download that did not reach the drive is neither placed nor resumed") {
  FolderRig rig;
  REQUIRE(rig.files->flush());
  const Staged staged = rig.download("doubtful");
  SECTION("fsync fails") { rig.calls.sync_error = EIO; }
  SECTION("syncfs fails, or only the file remembers the failure") {
    for (int file = 0; file < 30; ++file) rig.download("", std::to_string(file));
    (GENERATE(true, false) ? rig.calls.sync_error : rig.calls.write_error) = EIO;
  }
  CHECK(code_of(rig.files->place(staged, {}, rig.seen(""), "a")) == Errc::unavailable);
  rig.calls.sync_error = rig.calls.write_error = 0;
  CHECK(!rig.files->flush());
  CHECK(rig.contents().empty());
  rig.restart();
  CHECK(rig.files->stage(staged.name, 100).value()->size() == 0);
}

TEST_CASE("flush fails if the folder went away with changes") {
  FolderRig rig;
  REQUIRE(rig.files->make_folder(rig.seen(""), "a"));
  fs::rename(rig.root, rig.outside / "away");
  if (GENERATE(true, false)) {
    fs::copy(rig.outside / "away", rig.root, fs::copy_options::recursive);
    REQUIRE(rig.files->check_root());
  }
  CHECK(code_of(rig.files->flush()) == Errc::unavailable);
}

}  // namespace gabion::sync
