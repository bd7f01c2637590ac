#include "client/sync/selftest/rig.h"

#include <algorithm>
#include "client/sync/names.h"
#include "client/sync/platform/marker.h"
#include "client/sync/platform/paths.h"
#include "client/sync/platform/system.h"
#include "client/sync/platform/waker.h"

namespace gabion::sync::selftest {

void expect(bool holds, const std::string& claim) {
  if (!holds) throw Failed("it is not true that " + claim);
}

Rig::Rig(const std::string& parent) : outside(parent), root(parent + "/synced") {
  make_private_directory(root).value();
  create_marker(root, "selftest").value();
  restart();
}

FileHandle Rig::hold(const std::string& local, DWORD access, DWORD sharing) const {
  FileHandle file = open_path(path(local), access, OPEN_ALWAYS, sharing);
  if (!file) throw Failed(windows_error(GetLastError(), "open " + local).message);
  return file;
}

void Rig::write(const std::string& local, const std::string& text, DWORD sharing) const {
  const FileHandle file = hold(local, GENERIC_WRITE, sharing);
  SetEndOfFile(file.get());
  write_exactly(file, 0, as_bytes(text)).value();
}

std::string Rig::read(const std::string& local) const { return read_whole_file(path(local), 16 * MiB, local).value(); }

void Rig::make_folder(const std::string& local) const { make_private_directory(path(local)).value(); }

void Rig::rename(const std::string& from, const std::string& to) const {
  if (MoveFileExW(literal_path(path(from)).c_str(), literal_path(path(to)).c_str(), MOVEFILE_REPLACE_EXISTING)) return;
  throw Failed(windows_error(GetLastError(), "rename " + from).message);
}

std::string Rig::trashed(const std::string& local) const { return join_path(trash_of_day(clock.wall()), local); }

void Rig::restart() {
  files = make_local_files({.path = root, .id = "selftest", .device = "selftest"}, clock);
  files->check_root().value();
}

Seen Rig::see(const std::string& name) const {
  if (name.empty()) return kTop;
  const std::vector<Entry> entries = files->list(see(std::string(parent_path(name))), 0).value();
  const auto entry = std::ranges::find(entries, last_name(name), &Entry::name);
  expect(entry != entries.end(), name + " is listed");
  return {name, entry->kind, entry->stamp};
}

Staged Rig::download(const std::string& text) {
  const auto writer = files->stage("download-" + std::to_string(++downloads_), text.size()).value();
  writer->append(as_bytes(text)).value();
  return writer->finish().value();
}

Result<Stamp> Rig::place(const std::string& name, const std::string& text, const Seen& parent) {
  return files->place(download(text), kSomeTime, parent, name);
}

void Rig::await_change(Key folder) const {
  const TimePoint end = clock.now() + std::chrono::seconds(5);
  for (LocalChanges changes; std::ranges::count(changes.folders, folder) == 0; changes = files->take_changes()) {
    expect(clock.now() < end, "the change is reported within 5 seconds");
    const FolderWait wait = files->tend();
    Waker().wait(std::min(wait.limit, end - clock.now()), {wait.descriptor, kNoHandle});
  }
}

}  // namespace gabion::sync::selftest
