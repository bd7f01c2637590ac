// The operations of the Swift API, and which request selects which. Constant.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

enum class Resource { info, account, container, object };

struct Route {
  std::string_view name;  // in the audit log and the metrics
  Resource resource;
  std::string_view method;
  usage::RequestKind kind;
  // Sends the response, or returns the failure for the handler to send.
  task<Outcome<>> (*run)(const Service& service, Request& request);
};

std::span<const Route> routes();
// 405, with the Allow header set, if the target has no such method.
Outcome<const Route*> find_route(Request& request);

task<Outcome<>> get_info(const Service& service, Request& request);     // also HEAD and OPTIONS
task<Outcome<>> get_account(const Service& service, Request& request);  // also HEAD
task<Outcome<>> put_account(const Service& service, Request& request);
task<Outcome<>> post_account(const Service& service, Request& request);
task<Outcome<>> delete_account(const Service& service, Request& request);
task<Outcome<>> get_container(const Service& service, Request& request);  // also HEAD
task<Outcome<>> put_container(const Service& service, Request& request);
task<Outcome<>> post_container(const Service& service, Request& request);
task<Outcome<>> delete_container(const Service& service, Request& request);
task<Outcome<>> get_object(const Service& service, Request& request);  // also HEAD
task<Outcome<>> put_object(const Service& service, Request& request);
task<Outcome<>> copy_object(const Service& service, Request& request);  // COPY, and PUT with X-Copy-From
task<Outcome<>> post_object(const Service& service, Request& request);
task<Outcome<>> delete_object(const Service& service, Request& request);

}  // namespace gabion::gateway::swift
