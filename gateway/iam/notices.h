// How a request has a user told of something by mail. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion::gateway::iam {

struct TenantData;

// It has ids and no names. Those are looked up with the reader's rights when the message is sent.
struct Notice {
  enum class Kind { invitation, confirmation, reset, share, upload };

  Kind kind = Kind::share;
  std::string tenant;
  std::string reader;      // the id of a user; of a share also that of a group
  std::string disk = {};   // the name under which the reader opens it
  std::string node = {};   // the uploaded file
  std::string by = {};     // the id of the user who shared
  std::string token = {};  // of the invitation's link
};

class Notices {
 public:
  virtual ~Notices() = default;

  // Whether mail and web.url are set up. Otherwise post() does nothing.
  virtual bool are_sent() const = 0;
  // Never waits.
  virtual void post(const Notice& notice) = 0;
  // For mail that can be asked for at will: false once `asker` has asked five times without a pause of five minutes.
  // It is a user's id or a peer's address, which counts for its whole IPv6 /64.
  virtual bool is_within_rate(std::string_view asker) = 0;
  // Counts an invitation that is about to be mailed. too_large while the tenant has too many.
  virtual Result<void> admit_invitation(const std::string& tenant) = 0;
  // After a committed change: tells the users whose address or password it has changed.
  virtual void note_change(const TenantData& before, const TenantData& after) = 0;
};

}  // namespace gabion::gateway::iam
