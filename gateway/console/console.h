// Console serves the web application at /console/, and under /console/api/ its sessions and its way to the public APIs. See
// docs/design/console.md. Thread-safe; everything that it is given must outlive it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/audit/trail.h"
#include "gateway/console/bundle.h"
#include "gateway/console/errors.h"
#include "gateway/console/json_fields.h"
#include "gateway/console/openid.h"
#include "gateway/console/s3_location.h"
#include "gateway/console/sign_in.h"
#include "gateway/http/router.h"

namespace gabion::gateway::console {

class ContentFront;
class Installers;

class Console final : public http::Route {
 public:
  struct Options {
    Options() = default;

    Bundle bundle;
    std::string version, region;
    bool admits_operators = false;
    bool plain_http = false;  // whether browsers on other machines may sign in without TLS
    bool links = false;       // whether share links are enabled
    bool webdav = false;
    S3Location s3_location;
    // nullptr: this node does not serve the API.
    http::Handler *s3 = nullptr, *disk = nullptr, *iam = nullptr, *admin = nullptr;
    ContentFront* content = nullptr;
    audit::Trail* audit = nullptr;
    const OpenId* openid = nullptr;
    Installers* installers = nullptr;
    std::function<task<void>(http::Exchange&, iam::IdentityPtr)> on_sign_in;  // runs before the response; may be empty
    std::function<task<json::object>(Context)> health;                        // for the operators' banner; may be empty
  };

  Console(const iam::api::Backend& backend, Options options)
      : backend_(backend), options_(std::move(options)), sign_in_(backend, options_.admits_operators) {}

  Match match(const http::RequestHead& head) const override;
  task<void> handle(http::Exchange& exchange) override;

 private:
  struct Visit;  // a request under /console/api/

  bool is_content(const http::RequestHead& head) const;
  task<void> serve_file(http::Exchange& exchange) const;
  task<void> serve_api(http::Exchange& exchange);
  task<Outcome<>> admit(Visit& visit) const;
  task<Outcome<json::object>> answer(Visit& visit) const;
  task<Outcome<json::object>> answer_user(Visit& visit) const;
  task<Outcome<>> pass_on(Visit& visit) const;

  task<Outcome<Visitor>> authenticate(Visit& visit, json::object body) const;
  task<Outcome<>> enter(Visit& visit, json::object body) const;
  task<Outcome<>> leave(Visit& visit) const;
  task<Outcome<>> change_password(Visit& visit, json::object body) const;
  task<Outcome<json::object>> use_password_link(Visit& visit) const;
  json::object state(const Visit& visit) const;
  // False if the response must not be sent, because its record is not durable.
  task<bool> record(const Visit& visit, const s3::ErrorCode* failure) const;

  const iam::api::Backend backend_;
  const Options options_;
  const SignIn sign_in_;
};

}  // namespace gabion::gateway::console
