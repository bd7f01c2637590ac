// How a device gets its key without seeing a password. The device draws a secret. Its user approves the secret's digest in the
// console, with a code that only the device shows. The device then trades the secret for a key. Nothing is stored before the
// approval. Thread-safe; the backend must outlive the tasks.
#pragma once

#include <optional>
#include <string>

#include "gateway/http/exchange.h"
#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// A device needs no permission, but a policy that explicitly denies the user new access keys denies it devices too.
Result<void> check_device_allowed(const http::RequestHead& head, const Identity& user, WallMicros now);

// "3f9a-12bc", for the SHA-256 of a secret.
std::string approval_code(std::string_view digest);

struct DeviceGrant {
  IdentityPtr user;
  std::string name;
  WallMicros password_us = 0;  // see Accounts::create_device()
};

// invalid if the code is not that of the digest.
task<Result<void>> approve_device(const Backend& backend, Context ctx, DeviceGrant grant, std::string digest, std::string code);
// Uses the approval up. nullopt: there is none, or this node does not know it yet.
task<Result<std::optional<DeviceGrant>>> take_approval(const Backend& backend, Context ctx, std::string digest);

}  // namespace gabion::gateway::iam::api
