// A synced folder for one check. A failure is an exception.
#pragma once

#include <span>
#include <stdexcept>
#include <string>
#include <vector>
#include "client/sync/platform/local_files.h"
#include "client/sync/platform/windows/win32.h"

namespace gabion::sync::selftest {

struct Failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// The system lacks what the check needs.
struct NotChecked : std::runtime_error {
  using std::runtime_error::runtime_error;
};

void expect(bool holds, const std::string& claim);

template <class T>
void expect_error(const Result<T>& result, Errc code, const std::string& action) {
  if (result) throw Failed(action + " succeeded");
  if (result.error().code != code) throw Failed(action + ": " + result.error().message);
}

struct ShiftedClock final : Clock {
  TimePoint now() const override { return RealClock().now(); }
  WallMicros wall() const override { return RealClock().wall() + ahead; }
  WallMicros ahead = 0;
};

inline const Seen kTop{"", Kind::folder, {}};
inline constexpr Attributes kSomeTime{1'600'000'000'000'000'000, false};

class Rig {
 public:
  // The synced folder is the only entry of `parent`.
  explicit Rig(const std::string& parent);

  // As another program, with the names that Windows has.
  std::string path(const std::string& local) const { return root + "/" + local; }
  void write(const std::string& local, const std::string& text, DWORD sharing = kShareAll) const;
  std::string read(const std::string& local) const;
  void make_folder(const std::string& local) const;
  void rename(const std::string& from, const std::string& to) const;
  FileHandle hold(const std::string& local, DWORD access, DWORD sharing) const;
  std::string trashed(const std::string& local) const;

  // As the engine, with the names that the disk has.
  void restart();
  Seen see(const std::string& name) const;
  Staged download(const std::string& text);
  Result<Stamp> place(const std::string& name, const std::string& text, const Seen& parent = kTop);
  void await_change(Key folder) const;

  const std::string outside;
  const std::string root;
  ShiftedClock clock;
  std::unique_ptr<LocalFiles> files;

 private:
  int downloads_ = 0;
};

struct Check {
  const char* claim;
  void (*run)(Rig&);
};

std::span<const Check> all_checks();

}  // namespace gabion::sync::selftest
