// Service is what the operations of the Swift API work with. Thread-safe; everything that it refers to must outlive it.
#pragma once

#include "gateway/objects/layer.h"

namespace gabion::gateway::iam {
class Accounts;
}

namespace gabion::gateway::swift {

class Authenticator;

struct Service {
  const objects::Layer& layer;
  iam::Accounts& accounts;
  const Authenticator& authenticator;
  bool keeps_expired = false;  // expired objects stay for a while, and X-Open-Expired reaches them
};

}  // namespace gabion::gateway::swift
