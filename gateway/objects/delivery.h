// What the cluster writes into buckets for their owners, as a service of AWS does: access logs and inventories. A delivery is an
// ordinary Objects::put(), so policies, quotas, locks and encryption hold for it.
#pragma once

#include <string>

#include "gateway/objects/layer.h"

namespace gabion::gateway::objects {

inline constexpr std::string_view kInventoryService = "s3.amazonaws.com";

struct Delivery {
  Delivery() = default;
  ServiceCaller sender;
  std::string bucket;                         // as the metadata calls it
  std::optional<std::string> expected_owner;  // of the bucket, whose name may be another tenant's by now
  std::string key;
  std::string content_type;
  EncryptionChoice encryption;
  std::string body;
};

// What every delivery of the service asks for.
WriteOptions delivery_options(const ServiceCaller& sender);

// `layer` must outlive the task.
task<Outcome<>> deliver(const Layer& layer, Context ctx, Delivery delivery);

}  // namespace gabion::gateway::objects
