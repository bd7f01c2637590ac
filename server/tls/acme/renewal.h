// Renewal keeps a certificate from an ACME authority on disk. It gets another when the authority advises it (RFC 9773), when two
// thirds of its time are over (half, if it lasts under ten days), when it is for other hosts or from another authority, or when
// there is none yet. Key and chain are one PEM file, replaced in one step; until the first certificate has come it holds one that
// nobody vouches for. While an attempt has failed or is under way, a second file has the pause and the order, so that a restart
// neither skips the one nor loses the other. Blocks; one thread. Clock and randomness outlive it.
#pragma once

#include <memory>
#include <optional>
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
  // Asks the authority when to renew, if it is time to ask; several times a day.
  Result<void> ask_for_advice(Transport& transport);
  bool is_due() const;
  // Gets one and writes the file. After a failure it is not due for a while, longer each time: authorities count failures.
  Result<void> renew(Transport& transport, Challenges& challenges, Pause pause);
  WallMicros next_attempt() const { return attempts_.not_before; }  // 0: none has failed

 private:
  struct Attempts {
    WallMicros not_before = 0;
    WallMicros not_before_restart = 0;  // shorter, as the operator may have removed the cause
    Duration wait{};                    // after the last failure
    std::string order, key;             // an order that may have been finalized, and the key for its certificate
  };

  Renewal(Wish wish, std::unique_ptr<PosixDisk> disk, Clock& clock, Rng& rng);
  Result<void> make_files();
  bool is_wanted_certificate() const;
  std::string subject() const;
  void load_attempts();
  Result<void> save_attempts() const;
  Result<void> obtain(AcmeClient& client);

  const Wish wish_;
  const std::unique_ptr<PosixDisk> disk_;
  Clock& clock_;
  Rng& rng_;
  std::string account_file_, file_, attempts_file_;
  std::string chain_;  // all that the file holds
  Attempts attempts_;
  std::optional<Advice> advice_;
  WallMicros advised_ = 0;  // a random time in the window of `advice_`
  TimePoint next_advice_ = TimePoint::min();
};

}  // namespace gabion::serve::acme
