// NodeConsole assembles the web application of this node, for the admin port, the public web port and the S3 port. Everything
// it is given must outlive it.
#pragma once

#include <memory>
#include <optional>

#include "gateway/console/console.h"
#include "gateway/console/installers.h"
#include "server/config/config.h"
#include "server/jobs/openid_checks.h"

namespace gabion::serve {

class NodeConsole {
 public:
  struct Needs {
    const Config& config;
    const gateway::iam::api::Backend& backend;
    gateway::iam::api::WebFetch& web;
    // With the bundle, the handlers of the APIs, the S3 port, the audit log and the hook. The configuration gives the rest.
    gateway::console::Console::Options options;
    gateway::http::Handler& operators_iam;  // takes the place of Options::iam on the admin port
    Storage& storage;
  };
  // invalid if the client secret for OpenID Connect cannot be read.
  static Result<std::unique_ptr<NodeConsole>> open(Needs needs);

  gateway::http::Route& for_admin_port() { return *admin_; }
  gateway::http::Handler& for_web_port() { return *web_; }
  gateway::http::Handler& for_s3_port() { return *s3_; }
  // nullptr without openid.check_interval.
  OpenIdChecks* openid_checks() { return openid_checks_.get(); }

 private:
  std::optional<gateway::console::OpenId> openid_;
  std::unique_ptr<OpenIdChecks> openid_checks_;
  std::optional<gateway::console::Installers> installers_;
  std::optional<gateway::console::Console> admin_, web_, s3_;
};

}  // namespace gabion::serve
