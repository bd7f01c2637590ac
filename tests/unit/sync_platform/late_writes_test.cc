// What a program writes while its file is replaced or removed ends up in the folder, also if the client is killed.
#include <catch2/generators/catch_generators.hpp>
#include <set>

#include "tests/unit/sync_platform/folder_rig.h"

namespace gabion::sync {
namespace {

// Stands for kill -9: unwinding only closes descriptors.
struct Killed {};

void append_to(const FileHandle& file, std::string_view text) {
  REQUIRE(::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()));
}

std::multiset<std::string> texts_in(const Contents& contents) {
  std::multiset<std::string> texts;
  for (const auto& [path, text] : contents) texts.insert(text);
  return texts;
}

Result<> displace(FolderRig& rig, const Seen& file, bool replaces) {
  if (!replaces) return rig.files->remove(file);
  TRY_OK(rig.files->replace(rig.download("remote"), kOldAttributes, file));
  return {};
}

}  // namespace

TEST_CASE("a save at any moment of a replacement or removal survives a kill at any later moment") {
  const KernelAge age = GENERATE(KernelAge::modern, KernelAge::without_flags);
  const bool replaces = GENERATE(true, false);
  const bool saves_by_rename = GENERATE(true, false);
  bool saved = true;
  for (int save_at = 0; saved; ++save_at) {
    bool killed = true;
    for (int kill_at = save_at; killed; ++kill_at) {
      CAPTURE(age, replaces, saves_by_rename, save_at, kill_at);
      FolderRig rig(age);
      const Seen file = rig.write("d/a.txt", "old");
      int moment = 0;
      saved = killed = false;
      rig.calls.around_rename = [&] {
        if (moment == save_at) {
          write_text(saves_by_rename ? rig.outside / "draft" : rig.root / file.path, "the user's work");
          if (saves_by_rename) fs::rename(rig.outside / "draft", rig.root / file.path);
          saved = true;
        }
        if (moment++ == kill_at) throw Killed();
      };
      try {
        const Result<> result = displace(rig, file, replaces);
        CHECK((result || result.error().code == Errc::conflict));
      } catch (const Killed&) {
        killed = true;
        rig.calls.around_rename = nullptr;
        rig.restart();
      }
      rig.calls.around_rename = nullptr;
      rig.download("another download of that name");
      CHECK(texts_in(rig.contents()).count("the user's work") == (saved ? 1 : 0));
      for (const auto& [path, text] : rig.contents()) {
        CHECK((path == file.path || (is_conflict_name(path) && text == "the user's work")));
      }
    }
  }
}

TEST_CASE("a write just after a rename is not covered by the returned stamp") {
  FolderRig rig;
  const Seen other = rig.write("other", "x");
  const Staged staged = rig.download("remote");
  rig.calls.around_rename = [&] {
    if (fs::exists(rig.root / "a")) write_text(rig.root / "a", "edited");
  };
  const Stamp stamp = GENERATE(true, false) ? rig.files->place(staged, kOldAttributes, rig.seen(""), "a").value()
                                            : rig.files->move(other, rig.seen(""), "a").value();
  CHECK(stamp != rig.seen("a").stamp);
}

TEST_CASE("a replaced file never lacks its name, and is in the trash afterwards") {
  FolderRig rig;
  const Seen file = rig.write("a", "old");
  rig.calls.around_rename = [&] { CHECK(fs::exists(rig.root / "a")); };
  REQUIRE(displace(rig, file, true));
  CHECK(rig.trash() == Contents{{"a", "old"}});
}

TEST_CASE("a write through an open descriptor within a minute comes back as a conflict copy") {
  FolderRig rig;
  rig.calls.has_leases = false;
  const bool replaces = GENERATE(true, false);
  const Seen file = rig.write("d/a.txt", "old");
  const FileHandle writer = rig.open_for_writing(file.path);
  REQUIRE(displace(rig, file, replaces));
  rig.pass(GENERATE(0s, 2s, 59s));
  std::string folder = "d/";
  if (!replaces && GENERATE(true, false)) {
    fs::remove(rig.root / "d");
    folder = "";
  }
  SECTION("in this process") {
    append_to(writer, " and more");
    rig.pass(1min);
  }
  SECTION("in a process that starts before the write") {
    rig.restart();
    append_to(writer, " and more");
    rig.pass(1min);
  }
  SECTION("in a process that starts after the trash has expired") {
    append_to(writer, " and more");
    rig.clock.ahead += 40 * 24h;
    rig.files = make_linux_files({rig.root.string(), "the-id", "laptop"}, rig.clock, rig.calls);
    rig.files->tend();
  }
  Contents contents = rig.contents();
  CHECK(contents.erase(file.path) == (replaces ? 1 : 0));
  REQUIRE(contents.size() == 1);
  CHECK(contents.begin()->first.starts_with(folder + "a (conflict "));
  CHECK(contents.begin()->first.ends_with(" laptop).txt"));
  CHECK(contents.begin()->second == "old and more");
}

TEST_CASE("a file in the trash is watched for as long as a program has it open for writing") {
  FolderRig rig;
  const Seen file = rig.write("a", "old");
  FileHandle writer;
  rig.calls.around_rename = [&] {
    if (!writer) writer = rig.open_for_writing("a");
  };
  REQUIRE(rig.files->remove(file));
  rig.pass(10min);
  CHECK(rig.contents().empty());
  append_to(writer, " and more");
  rig.pass(1min);
  CHECK(texts_in(rig.contents()) == std::multiset<std::string>{"old and more"});
}

TEST_CASE("a file that takes the trash name of one that was deleted there stays in the trash") {
  FolderRig rig;
  const bool replaces = GENERATE(true, false);
  REQUIRE(displace(rig, rig.write("a", "first"), replaces));
  rig.pass(GENERATE(0s, 2s));
  if (GENERATE(true, false)) rig.restart();
  fs::remove_all(rig.root / ".gabion/trash");
  REQUIRE(displace(rig, rig.write("a", "the second"), replaces));
  rig.pass(2min);
  CHECK(rig.contents() == (replaces ? Contents{{"a", "remote"}} : Contents{}));
}

TEST_CASE("a file that takes the trash name of one that came back stays in the trash") {
  FolderRig rig;
  rig.calls.has_leases = false;
  const Seen file = rig.write("a", "first");
  const FileHandle writer = rig.open_for_writing("a");
  REQUIRE(rig.files->remove(file));
  append_to(writer, " and more");
  rig.pass(2s);
  REQUIRE(rig.files->remove(rig.write("a", "second")));
  rig.restart();
  rig.pass(2min);
  CHECK(texts_in(rig.contents()) == std::multiset<std::string>{"first and more"});
}

TEST_CASE("a program that opens the file during the lease does not end the client") {
  FolderRig rig;
  const Seen file = rig.write("a", "old");
  int refusals = 0;
  rig.calls.while_leased = [&] { refusals += FileHandle(::open((rig.root / "a").c_str(), O_WRONLY | O_NONBLOCK)) ? 0 : 1; };
  const auto reader = rig.files->open(file);
  CHECK(reader);
  CHECK(FileHandle(::open((rig.root / "a").c_str(), O_WRONLY | O_NONBLOCK)));
  CHECK(rig.files->set_attributes(file, kOldAttributes));
  CHECK(refusals == 2);
}

}  // namespace gabion::sync
