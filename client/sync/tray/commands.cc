#include "client/sync/tray/commands.h"

#include <gio/gio.h>

#include <memory>
#include <utility>

#include "client/sync/tray/summary.h"

namespace gabion::sync::tray {
namespace {

// The one that was built or installed with the tray.
std::string client_program() {
  std::string beside = program_folder() + "/gabion-sync";
  if (g_file_test(beside.c_str(), G_FILE_TEST_IS_EXECUTABLE)) return beside;
  return "gabion-sync";
}

GSubprocess* spawn(const std::vector<std::string>& command, int flags, std::string& problem) {
  std::vector<const char*> words;
  words.reserve(command.size() + 1);
  for (const std::string& word : command) words.push_back(word.c_str());
  words.push_back(nullptr);
  g_autoptr(GError) error = nullptr;
  GSubprocess* process = g_subprocess_newv(words.data(), static_cast<GSubprocessFlags>(flags), &error);
  if (process == nullptr) problem = error->message;
  return process;
}

std::string text_of(GBytes* bytes) {
  if (bytes == nullptr || g_bytes_get_size(bytes) == 0) return "";
  return {static_cast<const char*>(g_bytes_get_data(bytes, nullptr)), g_bytes_get_size(bytes)};
}

void on_finished(GObject* source, GAsyncResult* outcome, gpointer data) {
  const std::unique_ptr<CommandDone> done(static_cast<CommandDone*>(data));
  GSubprocess* process = G_SUBPROCESS(source);
  g_autoptr(GBytes) output = nullptr;
  g_autoptr(GBytes) errors = nullptr;
  const bool has_ended = g_subprocess_communicate_finish(process, outcome, &output, &errors, nullptr);
  (*done)({text_of(output), has_ended && g_subprocess_get_successful(process) ? "" : error_in(text_of(errors))});
}

void run_program(const std::vector<std::string>& command, const std::string& input, CommandDone done) {
  const int flags = G_SUBPROCESS_FLAGS_STDIN_PIPE | G_SUBPROCESS_FLAGS_STDOUT_PIPE | G_SUBPROCESS_FLAGS_STDERR_PIPE;
  std::string problem;
  g_autoptr(GSubprocess) process = spawn(command, flags, problem);
  if (process == nullptr) return done({"", problem});
  g_autoptr(GBytes) bytes = g_bytes_new(input.data(), input.size());
  g_subprocess_communicate_async(process, bytes, nullptr, on_finished, std::make_unique<CommandDone>(std::move(done)).release());
}

}  // namespace

std::string program_folder() {
  g_autofree char* program = g_file_read_link("/proc/self/exe", nullptr);
  g_autofree char* folder = g_path_get_dirname(program != nullptr ? program : "/usr/bin/gabion-sync-tray");
  return folder;
}

void run_client(std::vector<std::string> arguments, const std::string& input, CommandDone done) {
  arguments.insert(arguments.begin(), client_program());
  run_program(arguments, input, std::move(done));
}

void start_daemon(Start when, CommandDone done) {
  std::vector<std::string> command{"systemctl", "--user", "start", "gabion-sync.service"};
  if (when == Start::also_at_login) command = {"systemctl", "--user", "enable", "--now", "gabion-sync.service"};
  run_program(command, "", [done = std::move(done)](const CommandResult& unit) {
    CommandResult result;
    if (!unit.error.empty()) {
      // A second daemon ends by itself.
      const int flags = G_SUBPROCESS_FLAGS_STDOUT_SILENCE | G_SUBPROCESS_FLAGS_STDERR_SILENCE;
      if (GSubprocess* process = spawn({client_program(), "run"}, flags, result.error)) g_object_unref(process);
    }
    done(result);
  });
}

}  // namespace gabion::sync::tray
