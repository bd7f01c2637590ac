// The table of every action of IAM and STS: what it is about, which decides what it takes to be allowed, and what runs it. Those
// without a function are answered with NotImplemented. The table is data, and docs/reference/iam.md is written from it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

enum class Signing : std::uint8_t { required, optional };  // optional: who asks proves himself in another way

struct Action {
  std::string_view name;
  About about = About::everything;
  Operation run = nullptr;
  std::string_view note = "";  // what is missing or different
  Service service = Service::iam;
  Signing signing = Signing::required;
};

std::span<const Action> actions();
const Action* find_action(std::string_view name);  // nullptr: AWS has none of that name

// The generated part of docs/reference/iam.md.
std::string compatibility_markdown();

}  // namespace gabion::gateway::iam::api
