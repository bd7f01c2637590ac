// The checks of the selftest.
#include <algorithm>
#include <array>
#include <filesystem>
#include "client/sync/file_path.h"
#include "client/sync/names.h"
#include "client/sync/platform/marker.h"
#include "client/sync/platform/system.h"
#include "client/sync/platform/waker.h"
#include "client/sync/platform/windows/changes.h"
#include "client/sync/platform/windows/staging.h"
#include "client/sync/selftest/rig.h"
#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/crypto/keystream.h"
#include "common/encoding.h"

namespace gabion::sync::selftest {
namespace {

void check_forbidden_names(Rig& rig) {
  rig.write("a", "plain");
  const std::array names = {"..\\x", "a:b", "C:\\x", "aux", "NUL.txt",   "com1 .c",
                            "lpt²",  "a.",  "a ",    "...", "*?\"<>|\n", "报告 🎉"};
  for (const std::string name : names) rig.place(name, name).value();
  for (const std::string name : names) {
    std::string text(name.size(), '\0');
    rig.files->open(rig.see(name)).value()->read(0, std::as_writable_bytes(std::span(text))).value();
    expect(text == name, name + " has its own contents");
  }
  expect(rig.files->list(kTop, 1).value().size() == names.size() + 1, "each name is listed once");
  expect(rig.read("a") == "plain" && rig.read("a\uF03Ab") == "a:b", "a:b is a file of its own");
  expect(std::ranges::distance(std::filesystem::directory_iterator(file_path(rig.outside))) == 1,
         "nothing lies beside the folder");
  for (const std::string name : {"..", ".", "", "x/y", ".gabion", ".GABION", "a\uF03Ab"}) {
    expect_error(rig.place(name, "x"), Errc::invalid, "creating " + name);
  }
  expect_error(rig.place("x", "x", {"..", Kind::folder, {}}), Errc::invalid, "creating a file in ..");
  rig.write("aux", "made by another program");
  expect(std::ranges::count(rig.files->list(kTop, 1).value(), Skip::reserved_name, &Entry::skip) == 1, "a real aux is set apart");
}

void check_case_and_short_names(Rig& rig) {
  rig.place("Long file name.txt", "first").value();
  rig.place("other", "other").value();
  expect_error(rig.place("Long file name.txt", "x"), Errc::conflict, "creating the same name");
  std::array<wchar_t, 1024> short_path{};
  std::vector<std::string> aliases = {"LONG file name.txt"};
  for (const char* name : {"Long file name.txt", ".gabion"}) {
    GetShortPathNameW(literal_path(rig.path(name)).c_str(), short_path.data(), short_path.size());
    const std::string alias = std::filesystem::path(short_path.data()).filename().string();
    if (alias.find('~') != std::string::npos) aliases.push_back(alias);  // a drive need not have short names
  }
  for (const std::string& alias : aliases) {
    expect_error(rig.place(alias, "x"), Errc::invalid, "creating " + alias);
    expect_error(rig.files->make_folder(kTop, alias), Errc::invalid, "creating the folder " + alias);
    expect_error(rig.files->move(rig.see("other"), kTop, alias), Errc::invalid, "moving to " + alias);
  }
  expect(rig.read("Long file name.txt") == "first", "the file is untouched");
  rig.files->move(rig.see("other"), kTop, "OTHER").value();
  rig.files->remove(rig.see("OTHER")).value();
  rig.place("Other", "again").value();
  rig.see("Other");
}

void check_long_paths(Rig& rig) {
  Seen folder = kTop;
  const std::string name(200, 'd');
  for (int depth = 0; depth < 4; ++depth) {
    folder = {join_path(folder.path, name), Kind::folder, rig.files->make_folder(folder, name).value()};
  }
  rig.place(name, "deep", folder).value();
  rig.files->remove(rig.see(join_path(folder.path, name))).value();
  expect(rig.read(rig.trashed(join_path(folder.path, name))) == "deep", "the file is in the trash");
}

void make_junction(const std::string& folder, const std::string& target) {
  struct {
    DWORD tag = IO_REPARSE_TAG_MOUNT_POINT;
    WORD size = 0, reserved = 0, target_offset = 0, target_bytes = 0, label_offset = 0, label_bytes = 0;
    std::array<wchar_t, 4096> text{};
  } point;
  point.target_bytes = (LR"(\??\)" + with_backslashes(target)).copy(point.text.data(), point.text.size() - 2) * sizeof(wchar_t);
  point.label_offset = point.target_bytes + sizeof(wchar_t);
  point.size = 4 * sizeof(WORD) + point.label_offset + sizeof(wchar_t);
  DWORD count = 0;
  if (!DeviceIoControl(open_path(folder, GENERIC_WRITE).get(), FSCTL_SET_REPARSE_POINT, &point, point.size + 8, nullptr, 0,
                       &count, nullptr)) {
    throw NotChecked("a junction cannot be made here");
  }
}

void check_junctions(Rig& rig) {
  rig.make_folder("box/inner");
  const Seen inner = rig.see("box/inner");
  std::filesystem::rename(file_path(rig.path("box/inner")), file_path(rig.outside + "/inner"));
  make_junction(rig.path("box"), rig.outside);
  expect(rig.see("box").kind == Kind::other, "the junction is not listed as a folder");
  expect_error(rig.files->list(inner, 2), Errc::conflict, "listing through it");
  expect_error(rig.place("x", "x", inner), Errc::conflict, "writing through it");
}

void check_stamps(Rig& rig) {
  const Stamp placed = rig.place("a", "one").value();
  expect(placed == rig.see("a").stamp && placed.attributes == kSomeTime, "a download is listed with its stamp and time");
  const Stamp moved = rig.files->move(rig.see("a"), kTop, "b").value();
  expect(moved == rig.see("b").stamp && moved.identity == placed.identity, "a moved file keeps its identity");
  const Attributes later{kSomeTime.mtime_ns + 10'000'000'000, false};
  rig.files->set_attributes(rig.see("b"), later).value();
  const Seen before = rig.see("b");
  expect(before.stamp.attributes == later, "the time can be set");
  rig.write("b", "two");
  expect_error(rig.files->open(before), Errc::conflict, "reading an edited file");
  expect_error(rig.files->replace(rig.download("x"), kSomeTime, before), Errc::conflict, "replacing it");
  expect_error(rig.files->move(before, kTop, "c"), Errc::conflict, "moving it");
  expect_error(rig.files->set_attributes(before, kSomeTime), Errc::conflict, "setting its time");
  expect_error(rig.files->remove(before), Errc::conflict, "deleting it");
  expect(rig.read("b") == "two", "the edit is kept");
  rig.files->flush().value();
}

void check_saves(Rig& rig) {
  rig.make_folder("box");
  rig.write("box/a", std::string(3 * MiB, 'a'));
  const auto reader = rig.files->open(rig.see("box/a")).value();
  std::array<std::byte, 16> bytes{};
  reader->read(0, bytes).value();
  rig.write("box/a", std::string(4 * MiB, 'b'), 0);
  expect_error(reader->read(2 * MiB, bytes), Errc::conflict, "reading on after the save");
  expect_error(reader->check_unchanged(), Errc::conflict, "finishing the upload");
  rig.write("new", "saved");
  rig.rename("new", "box/a");
  rig.rename("box", "moved");
}

void check_open_files(Rig& rig) {
  rig.write("a", "old");
  const Seen file = rig.see("a");
  const Staged next = rig.download("new");
  using Mode = std::pair<DWORD, DWORD>;
  for (const auto& [access, sharing] :
       {Mode(GENERIC_WRITE, kShareAll), Mode(GENERIC_READ, FILE_SHARE_READ), Mode(GENERIC_READ, 0)}) {
    const FileHandle held = rig.hold("a", access, sharing);
    expect_error(rig.files->replace(next, kSomeTime, file), Errc::conflict, "replacing an open file");
    expect_error(rig.files->move(file, kTop, "b"), Errc::conflict, "moving it");
    expect_error(rig.files->remove(file), Errc::conflict, "deleting it");
    expect(rig.files->open(file).has_value() == (sharing != 0), "it is read if the program allows that");
  }
  rig.files->replace(next, kSomeTime, file).value();
  expect(rig.read("a") == "new" && rig.read(rig.trashed("a")) == "old", "it is replaced after it is closed");
  rig.write("notes.db", "SQLite format 3");
  const FileHandle database = rig.hold("notes.db", GENERIC_WRITE, kShareAll);
  expect_error(rig.files->open(rig.see("notes.db")), Errc::conflict, "reading an open database");
}

void check_folder_with_open_file(Rig& rig) {
  rig.make_folder("box");
  const FileHandle held = rig.hold("box/a", GENERIC_WRITE, FILE_SHARE_READ);
  const Result<Stamp> moved = rig.files->move(rig.see("box"), kTop, "moved");
  if (moved) throw NotChecked("this system moves such a folder");
  expect_error(moved, Errc::conflict, "moving it");
}

void check_interrupted_replacement(Rig& rig) {
  rig.make_folder(std::string(kReplacingPath));
  rig.write("taken", "old");
  for (const char* note : {"free\n", "taken\n", "../outside\n", "cut short"}) {
    rig.write(join_path(kReplacingPath, rig.download("new").name), note);
  }
  rig.restart();
  expect(rig.read("free") == "new" && rig.read("taken") == "old", "only a free name gets its download");
  expect(rig.files->list(kTop, 1).value().size() == 2 && !path_exists(rig.outside + "/outside"), "damaged notes do nothing");
}

void check_downloads(Rig& rig) {
  rig.files->stage("large", 2 * MiB).value()->append(as_bytes(std::string_view("durable"))).value();
  rig.write(download_path("large"), "durable, and what a power cut left");
  rig.restart();
  expect(rig.files->stage("large", 2 * MiB).value()->size() == 7 && rig.read(download_path("large")) == "durable",
         "a download continues at its checkpoint");
  expect_error(rig.files->stage("huge", std::uint64_t{1} << 62), Errc::exhausted, "starting one that cannot fit");
  const Staged lost = rig.download("x");
  rig.files->discard(lost);
  expect_error(rig.files->place(lost, kSomeTime, kTop, "a"), Errc::unavailable, "placing one that is gone");
}

void check_trash(Rig& rig) {
  for (const char* text : {"first", "second"}) {
    rig.write("a", text);
    SetFileAttributesW(literal_path(rig.path("a")).c_str(), FILE_ATTRIBUTE_READONLY);
    rig.files->remove(rig.see("a")).value();
  }
  rig.make_folder("a");
  rig.write("a/b", "third");
  expect_error(rig.files->remove(rig.see("a")), Errc::conflict, "deleting a folder that is not empty");
  for (const char* name : {"a/b", "a"}) rig.files->remove(rig.see(name)).value();
  expect(rig.read(rig.trashed("a")) == "first" && rig.read(rig.trashed("a (folder)/b")) == "third", "nothing in it is replaced");
  const std::string day = rig.path(trash_of_day(rig.clock.wall())), download = rig.path(download_path(rig.download("x").name));
  for (const WallMicros days : {6, 29, 32}) {
    rig.clock.ahead = days * 86'400'000'000;
    rig.restart();
    rig.files->tend();
    expect(path_exists(day) == (days < 30) && path_exists(download) == (days < 7), "the trash lasts 30 days, and a download 7");
  }
}

void check_mark_of_the_web(Rig& rig) {
  rig.make_folder("box");
  rig.place("a", "bytes", rig.see("box")).value();
  expect(rig.files->list(rig.see("box"), 2).value().size() == 1, "nothing is left beside a download");
  DWORD features = 0;
  GetVolumeInformationByHandleW(rig.hold("box/a", GENERIC_READ, kShareAll).get(), nullptr, 0, nullptr, nullptr, &features,
                                nullptr, 0);
  if ((features & FILE_NAMED_STREAMS) == 0) throw NotChecked("the drive has no alternate data streams");
  expect(rig.read("box/a:Zone.Identifier").ends_with("ZoneId=3\r\n"), "it is marked as from the internet");
}

void check_marker(Rig& rig) {
  rig.rename(".gabion/folder-id", ".gabion/aside");
  expect_error(rig.files->check_root(), Errc::not_found, "opening a folder without its marker");
  expect_error(rig.files->list(kTop, 1), Errc::conflict, "listing it");
  create_marker(rig.root, "another").value();
  expect_error(rig.files->check_root(), Errc::not_found, "opening another folder");
  rig.rename(".gabion/aside", ".gabion/folder-id");
  rig.files->check_root().value();
  expect(rig.files->take_changes().everything, "a folder that is back is read again");
}

void check_watching(Rig& rig) {
  rig.files->list(kTop, 1).value();
  rig.make_folder("Box");
  rig.await_change(1);
  rig.files->list(rig.see("Box"), 2).value();
  rig.write("BOX/a", "new");
  rig.await_change(2);
  rig.make_folder("Box/inner");
  rig.files->list(rig.see("Box/inner"), 3).value();
  rig.rename("Box", "moved");
  rig.await_change(3);
}

void check_watching_old_folders(Rig& rig) {
  rig.make_folder("old/inner");
  rig.files->list(rig.see("old/inner"), 2).value();
  rig.write("old/inner/a", "new");
  rig.await_change(2);
}

// The values are those of FIPS 180-4, RFC 4231, the CRC's definition, and AES-256-CTR with a key and a counter of zero.
void check_cryptography(Rig& /*rig*/) {
  const auto begins = [](std::string_view raw, std::string_view digits) { return hex_encode(as_bytes(raw)).starts_with(digits); };
  const auto bytes = [](std::string_view text) { return as_bytes(text); };
  expect(begins(sha256(bytes("abc")), "ba7816bf8f01cfea"), "SHA-256 is right");
  expect(begins(hmac_sha256("Jefe", "what do ya want for nothing?"), "5bdcc146bf60754e"), "HMAC is right");
  expect(crc32c(crc32c(0, bytes("1234")), bytes("56789")) == 0xe3069283, "CRC32C is right");
  std::array<std::byte, 32> stream{};
  Keystream(SecretKey(), 0).apply(stream, stream.data());
  expect(begins(as_text(stream), "dc95c078a2408989ad48a21492842087530f8afb"), "AES is right");
  const std::string stored = protect_secret("a secret key").value();
  expect(stored.find("a secret key") == std::string::npos && reveal_secret(stored).value() == "a secret key",
         "keys are encrypted");
}

void check_locks_and_pipe(Rig& rig) {
  constexpr std::chrono::seconds kTimeout(5);
  const FileHandle lock = lock_file(rig.path("lock"), IfLocked::fail).value();
  expect_error(lock_file(rig.path("lock"), IfLocked::fail), Errc::would_block, "taking a lock twice");
  const auto listener = listen_on_channel(rig.root).value();
  const FileHandle client = connect_to_channel(rig.root, kTimeout);
  expect(Waker().wait(kTimeout, {listener->arrivals(), kNoHandle})[0], "a connection arrives");
  expect_error(receive_message(client, KiB, {}), Errc::would_block, "reading a message that was not sent");
  send_message(listener->accept(), "response", kTimeout);
  expect(receive_message(client, KiB, kTimeout).value() == "response", "a message outlasts its sender");
}

constexpr Check kChecks[] = {
    {"Names that Windows forbids are kept, inside the folder", check_forbidden_names},
    {"Names that differ in case and short names replace nothing", check_case_and_short_names},
    {"Paths may exceed 260 characters", check_long_paths},
    {"Junctions are not followed", check_junctions},
    {"An edited file is not replaced, moved or deleted", check_stamps},
    {"A program can save a file during its upload", check_saves},
    {"Changes wait for a file that is open", check_open_files},
    {"A folder with an open file waits to be moved", check_folder_with_open_file},
    {"An interrupted replacement is finished", check_interrupted_replacement},
    {"Downloads continue after a restart", check_downloads},
    {"Downloads get the Mark of the Web", check_mark_of_the_web},
    {"Deleted files stay in the trash for 30 days", check_trash},
    {"A folder without its marker is not synced", check_marker},
    {"Changes are noticed", check_watching},
    {"Changes in older subfolders are noticed", check_watching_old_folders},
    {"Checksums, signatures and stored keys work", check_cryptography},
    {"Commands reach the daemon", check_locks_and_pipe},
};

}  // namespace

std::span<const Check> all_checks() { return kChecks; }

}  // namespace gabion::sync::selftest
