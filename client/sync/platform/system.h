// What the client needs of the operating system, besides the synced folder. linux/ and windows/ implement it. Text is UTF-8, and
// paths have '/' between their names: "C:/Users/alice" on Windows. Thread-safe, except for the terminal.
#pragma once

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/platform/handle.h"
#include "client/sync/platform/system_proxy.h"
#include "common/result.h"

namespace gabion::sync {

#ifdef _WIN32
inline constexpr bool kIsWindows = true;
#else
inline constexpr bool kIsWindows = false;
#endif

// The process: process.cc

// Is called first. Returns the arguments, without the program's name.
std::vector<std::string> start_process(int argc, char** argv);
// Leaves the current directory, and returns a handle that is ready when the daemon is to stop. No thread may have started yet.
Result<FileHandle> become_daemon();
// Both are empty if they are unknown.
std::string home_directory();
std::string host_name();
// Empty where the environment names the proxy.
SystemProxy system_proxy();
std::tm local_calendar(std::time_t at);
// May fail in silence.
void open_in_browser(std::string url);
std::optional<std::string> utf8_of_utf16(std::string bytes_with_mark);

// Paths, and the client's own files: own_files.cc

bool is_absolute_path(std::string_view path);
// Absolute, and without symbolic links as far as it exists.
Result<std::string> resolve_path(const std::string& path);
// A broken link exists too.
bool path_exists(const std::string& path);
// Between a path in a synced folder as the disk spells it, and as the file system does.
std::string local_spelling(std::string_view path);
std::string disk_spelling(std::string_view path);

enum class OwnDirectory { settings, state };
Result<std::string> make_own_directory(OwnDirectory which);
// It may exist already.
Result<> make_private_directory(const std::string& path);
// `title` names it in errors. Errc::not_found only if it does not exist.
Result<std::string> read_whole_file(const std::string& path, std::size_t bytes_max, std::string_view title);
// Atomic and durable. Only the user may read the file.
Result<> replace_whole_file(const std::string& path, const std::string& text);
// Creates a file that takes this much room on the drive, or else none.
void allocate_file(const std::string& path, std::uint64_t bytes);
// Encryption for this user, where the system has it.
Result<std::string> protect_secret(std::string text);
Result<std::string> reveal_secret(std::string stored);

enum class IfLocked { wait, fail };
// The lock lasts as long as the handle. It fails with Errc::would_block.
Result<FileHandle> lock_file(const std::string& path, IfLocked if_locked);
bool is_deleted(const FileHandle& file);

// The terminal: console.cc

// Errors are ignored, as a reader that has gone away must not end the daemon.
void write_text(std::string_view text, std::FILE* stream);
// These two are about standard output.
bool can_rewrite_lines();
void rewrite_line(std::string_view text);

enum class Echo { on, off };
// Standard input up to a line feed, or more than `bytes_max` of it. Only a terminal is prompted.
std::string read_line(std::string_view prompt, Echo echo, std::size_t bytes_max);

// The channel to the daemon, which only its user can open: channel.cc. A connection carries one message in each direction.

class ChannelListener {
 public:
  virtual ~ChannelListener() = default;
  // Is ready while a connection waits.
  virtual NativeHandle arrivals() const = 0;
  // Does not block. Empty if none waits.
  virtual FileHandle accept() = 0;
};

Result<std::unique_ptr<ChannelListener>> listen_on_channel(const std::string& state_directory);
// Empty if nothing listens.
FileHandle connect_to_channel(const std::string& state_directory, std::chrono::seconds timeout);
// A failure shows at the other end as a message that is not complete.
void send_message(const FileHandle& connection, std::string_view text, std::chrono::seconds timeout);
// Errc::would_block after the timeout.
Result<std::string> receive_message(const FileHandle& connection, std::size_t limit, std::chrono::seconds timeout);

}  // namespace gabion::sync
