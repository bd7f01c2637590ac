// How a running server tells `gabion admin` on its machine which certificates its admin port shows right now. The configuration
// cannot: flags are not in it, and a file may have been replaced by one that the server has not loaded, or cannot. The note is a
// file in /dev/shm without secrets, and counts only while the server holds its lock. Everything here blocks.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "server/config/config.h"
#include "server/config/threads.h"

namespace gabion::net {
class TlsContext;
}

namespace gabion::serve {

class AdminPortNote {
 public:
  // Once the port is bound. `tls` is nullptr for plain HTTP. The clock outlives the note.
  AdminPortNote(const Config& config, std::uint16_t port, std::shared_ptr<net::TlsContext> tls, Clock& clock);
  ~AdminPortNote();
  AdminPortNote(const AdminPortNote&) = delete;
  AdminPortNote& operator=(const AdminPortNote&) = delete;

 private:
  task<void> follow_certificates();
  void update();
  Result<void> publish(const std::string& text);
  void withdraw();

  const std::string path_;
  std::string drive_lines_;
  const std::shared_ptr<net::TlsContext> tls_;
  Clock& clock_;
  std::optional<std::vector<std::string>> chains_;  // of the last update
  int file_ = -1;
  StopFlag stopping_;
  Gate gate_;
  std::unique_ptr<IoThread> thread_;
};

// One word for all names by which this machine reaches a port on its loopback address. Other hosts stay as they are.
std::string local_host_word(const std::string& host);

// The pins (common/pki/server_certificate.h) of the server that one of `users` runs at this address. Empty: it speaks plain HTTP.
// Absent: there is no such note, or `drives` are given and that server has none of them.
std::optional<std::vector<std::string>> noted_pins(const std::string& host, std::uint16_t port, const std::vector<uid_t>& users,
                                                   const std::vector<std::string>& drives);

}  // namespace gabion::serve
