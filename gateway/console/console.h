// Console is a small site for the people of a tenant, under /console of the admin port: they sign in with password and second
// factor, and see who they are, their tenant's buckets with what is in them, and their own access keys, as far as their
// policies allow. Pages are made here and have no scripts; the browser keeps the session in a cookie that no script can read,
// and each form carries a key that only a page of ours knows. It is served over TLS, or to this machine alone. Thread-safe;
// what it is made from outlives it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "gateway/audit/trail.h"
#include "gateway/console/pages.h"
#include "gateway/console/sign_in.h"
#include "gateway/http/exchange.h"
#include "gateway/policy/decide.h"
#include "gateway/usage/stock.h"
#include "metadata/metadata.h"

namespace gabion::gateway::console {

struct Answer {
  explicit Answer(int code = 200, std::string page = {}, std::string_view why = {})
      : status(code), body(std::move(page)), error(why) {}
  int status;
  std::string body;
  std::string_view error;             // of a refusal, for the audit log
  std::string location;               // for 303
  std::optional<std::string> cookie;  // what the browser is to keep from now on; empty: nothing
};

class Console final : public http::Handler {
 public:
  // `audit`: nullptr when there is no audit log.
  Console(const iam::api::Backend& backend, metadata::Metadata& metadata, audit::Trail* audit)
      : backend_(backend), metadata_(metadata), audit_(audit), sign_in_(backend) {}

  static bool serves(std::string_view path) { return path == "/console" || path.starts_with("/console/"); }
  task<void> handle(http::Exchange& exchange) override;

  // `hook` runs after each successful sign-in, before the response. Set it before the first request.
  using SignInHook = std::function<task<void>(http::Exchange&, iam::IdentityPtr)>;
  void on_sign_in(SignInHook hook) { signed_in_ = std::move(hook); }

 private:
  struct Visit;  // a request, as far as it is understood

  task<Answer> answer(Visit& visit);
  task<Answer> answer_form(Visit& visit);
  task<Answer> enter(Visit& visit);
  task<Answer> leave(const Visit& visit);
  task<Answer> change_password(Visit& visit);
  task<Answer> overview(const Visit& visit);
  task<void> add_buckets(const Visit& visit, Overview& page);
  void add_keys(const Visit& visit, Overview& page) const;
  policy::Decision decide(const Visit& visit, std::string_view action, const std::string& resource,
                          const policy::Policy* of_resource = nullptr) const;
  task<bool> may_list(const Visit& visit, const metadata::Bucket& bucket, std::string resource);
  bool may(const Visit& visit, std::string_view action, const std::string& resource) const;
  // What all buckets have, as of a few seconds ago; nullptr: nobody knows.
  task<std::shared_ptr<const usage::StockPage>> stock(Context ctx);
  task<bool> record(const Visit& visit, const Answer& answer);

  const iam::api::Backend backend_;
  metadata::Metadata& metadata_;
  audit::Trail* const audit_;
  const SignIn sign_in_;
  SignInHook signed_in_;
  std::mutex mutex_;
  std::shared_ptr<const usage::StockPage> stock_;  // guarded by mutex_
};

}  // namespace gabion::gateway::console
