// Sandbox runs a program that parses untrusted files. The program gets none of the server's memory, variables, descriptors or
// capabilities, and is confined by file_rules.h, call_filter.h and resource limits. That needs no privileges and no namespaces.
// Thread-safe; the calls block.
#pragma once

#include <linux/filter.h>

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "gateway/previews/descriptor.h"

namespace gabion::gateway::previews {

struct Program {
  std::vector<std::string> arguments;    // the first is its absolute path
  std::vector<std::string> variables;    // NAME=VALUE
  std::vector<std::string> readable;     // files, besides the system's libraries and fonts
  std::string scratch;                   // the only folder that it may write to; empty: none
  std::uint64_t memory_bytes = 1 * GiB;  // of address space
  std::uint64_t file_bytes = 4 * MiB;    // of its output, and of each file that it writes
  std::chrono::seconds processor_time{10};
  Duration timeout = std::chrono::seconds(60);
};

struct Finished {
  int exit_code = 0;
  std::string output;
  std::string messages;  // the start of its standard error
};

class Sandbox {
 public:
  // `private_paths` are the server's drives and secret files. Nothing is run if a program could read one of them.
  Sandbox(Clock& clock, const std::vector<std::string>& private_paths);

  // Fails with the reason why nothing can be run.
  Result<void> check() const;
  // too_large: it has reached its limit of processor time or output. corrupt: it has crashed. denied: it was not started, as it
  // could not be confined. Other errors may pass.
  Result<Finished> run(const Program& program, const Descriptor& input) const;
  // Kills the running programs, and starts no more.
  void stop() { is_stopped_ = true; }

 private:
  Result<void> wait_for_exit(int process, Duration timeout) const;

  Clock& clock_;
  const Result<std::vector<sock_filter>> filter_;
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace gabion::gateway::previews
