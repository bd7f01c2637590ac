// Renewal keeps a certificate from an ACME authority on disk, and gets a new one when two thirds of its time are over, when it is
// not for the hosts wanted, or when there is none yet. Key and chain are one PEM file, replaced in one step; until the first
// certificate has come it holds one that nobody vouches for. Blocks; one thread. Clock and randomness outlive it.
#pragma once

#include <memory>
#include <string>

#include "common/disk/disk.h"
#include "common/rng.h"
#include "server/tls/acme/client.h"

namespace gabion::serve::acme {

class Renewal {
 public:
  // `state` is a directory, made when missing; what is in it is for its owner alone.
  static Result<std::unique_ptr<Renewal>> open(Wish wish, const std::string& state, Clock& clock, Rng& rng);

  std::string file() const { return disk_->root() + "/" + file_; }
  bool is_due() const;
  // Gets one and writes the file. After a failure it is not due for a while, longer each time: authorities count failures.
  Result<void> renew(Transport& transport, Challenges& challenges, Pause pause);

 private:
  Renewal(Wish wish, std::unique_ptr<PosixDisk> disk, Clock& clock, Rng& rng);
  Result<void> make_files();

  const Wish wish_;
  const std::unique_ptr<PosixDisk> disk_;
  Clock& clock_;
  Rng& rng_;
  std::string account_file_, file_;
  std::string chain_;  // that the file holds
  TimePoint not_before_ = TimePoint::min();
  Duration wait_{};  // after the next failure
};

}  // namespace gabion::serve::acme
