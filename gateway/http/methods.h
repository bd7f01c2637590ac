// What the method of a request says about its effect. Pure.
#pragma once

#include <string_view>

namespace gabion::gateway::http {

// Such a request changes nothing, so it can be refused until its response begins.
constexpr bool asks_for_content(std::string_view method) {
  return method == "GET" || method == "PROPFIND" || method == "SEARCH" || method == "REPORT";
}

}  // namespace gabion::gateway::http
