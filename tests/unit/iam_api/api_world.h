// The query APIs over tenants in memory, and a client that signs as SDKs do.
//
//   ApiWorld world;
//   const Reply reply = world.call(world.root, "Action=CreateUser&UserName=Bob");
//   CHECK(reply.text("UserId") != "");
#pragma once

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/aws/signing.h"
#include "gateway/iam_api/query_api.h"
#include "tests/support/fakes/fake_exchange.h"
#include "tests/support/fakes/fake_trail.h"
#include "tests/unit/iam/iam_world.h"
#include "tests/unit/iam_api/documents.h"

namespace gabion::test {

namespace api = gateway::iam::api;

struct Keys {
  std::string access_key, secret_key, token;
};

struct Reply {
  int status = 0;
  std::string body;

  // Of the first element of this name, still escaped; "" when there is none.
  std::string text(std::string_view tag) const {
    const auto all = texts(tag);
    return all.empty() ? std::string() : all.front();
  }
  std::vector<std::string> texts(std::string_view tag) const {
    std::vector<std::string> out;
    const std::string open = "<" + std::string(tag) + ">";
    for (auto at = body.find(open); at != std::string::npos; at = body.find(open, at + 1)) {
      at += open.size();
      out.push_back(body.substr(at, body.find("</" + std::string(tag) + ">", at) - at));
    }
    return out;
  }
  std::string code() const { return text("Code"); }
  // The credentials or the access key that it gives.
  Keys keys() const { return {text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken")}; }
};

// Answers what is not for the query APIs.
class NextHandler final : public gateway::http::Handler {
 public:
  task<void> handle(gateway::http::Exchange& exchange) override { co_await exchange.respond(299, ""); }
};

class ApiWorld : public IamWorld {
 public:
  ApiWorld() { REQUIRE(run(here.directory.catch_up(Context())).has_value()); }

  // Signed for `service`, which is the one of the action unless a test lies. No keys: not signed.
  Reply call(const Keys& keys, const std::string& form, std::string service = "") {
    if (service.empty()) service = is_sts(form) ? "sts" : "iam";
    gateway::http::RequestHead head = request("POST", "/", {{"host", "s3.example.com"},
                                                            {"content-type", "application/x-www-form-urlencoded; charset=utf-8"},
                                                            {"content-length", std::to_string(form.size())}});
    if (!user_agent.empty()) head.headers.push_back({"user-agent", user_agent});
    if (!keys.access_key.empty()) sign_for(head, keys, form, service);
    FakeExchange exchange(std::move(head), {form});
    return answer(exchange);
  }
  // The same in the query of a URL, which whoever has it can use.
  Reply open_url(const Keys& keys, const std::string& asked) {
    const std::string timestamp = amz_date(world.clock().wall());
    const std::string scope = timestamp.substr(0, 8) + "/us-east-1/sts/aws4_request";
    const std::string target = "/?" + asked + "&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" +
                               escaped(keys.access_key + "/" + scope) + "&X-Amz-Date=" + timestamp +
                               "&X-Amz-Expires=60&X-Amz-SignedHeaders=host";
    gateway::http::RequestHead head = request("GET", target, {{"host", "s3.example.com"}});
    const std::string hash = hex_encode(as_bytes(sha256({})));
    const auto parsed = gateway::s3::RequestTarget::parse(head.target);
    const std::string text =
        gateway::s3::string_to_sign(timestamp, scope, gateway::s3::canonical_request(head, *parsed, "host", hash));
    const auto& key = gateway::s3::signing_key(keys.access_key, keys.secret_key, timestamp.substr(0, 8), "us-east-1", "sts");
    head.target += "&X-Amz-Signature=" + key.hmac.sign_hex(text);
    FakeExchange exchange(std::move(head));
    return answer(exchange);
  }
  Reply answer(FakeExchange& exchange) {
    world.run(query.handle(exchange));
    return {exchange.status(), exchange.body()};
  }
  // A key of a new user with this inline policy.
  Keys user(const std::string& name, const std::string& policy = "") {
    REQUIRE(call(root, "Action=CreateUser&UserName=" + name).status == 200);
    if (!policy.empty()) {
      const std::string put = "Action=PutUserPolicy&PolicyName=p&UserName=" + name;
      REQUIRE(call(root, put + "&PolicyDocument=" + escaped(policy)).status == 200);
    }
    return call(root, "Action=CreateAccessKey&UserName=" + name).keys();
  }
  void wait(Duration duration) { world.run(world.clock().sleep(duration)); }
  static std::string escaped(const std::string& text) { return percent_encode(text, Slash::encode); }

  const Keys root{"ROOT", "secret of root", ""};
  std::string user_agent;
  api::Sessions sessions{master, here.directory, world.rng()};
  Documents web;
  api::IdentityProviders providers{web, world.clock()};
  NextHandler next;
  FakeTrail trail;
  gateway::s3::Replays replays{std::chrono::minutes(30)};
  api::QueryApi query{gateway::s3::AuthConfig(),
                      api::Backend{here.directory, here.accounts, sessions, providers, world.clock(), world.rng()},
                      replays, next, &trail};

 private:
  static bool is_sts(const std::string& form) {
    const std::string name = form.substr(form.find("Action=") + 7);
    const api::Action* const action = api::find_action(name.substr(0, name.find('&')));
    return action != nullptr && action->service == iam::Service::sts;
  }
  void sign_for(gateway::http::RequestHead& head, const Keys& keys, const std::string& body, const std::string& service) {
    const std::string timestamp = amz_date(world.clock().wall());
    const std::string scope = timestamp.substr(0, 8) + "/us-east-1/" + service + "/aws4_request";
    std::string names = "content-type;host;x-amz-date";
    head.headers.push_back({"x-amz-date", timestamp});
    if (!keys.token.empty()) {
      head.headers.push_back({"x-amz-security-token", keys.token});
      names += ";x-amz-security-token";
    }
    const auto target = gateway::s3::RequestTarget::parse(head.target);
    const std::string hash = hex_encode(as_bytes(sha256(as_bytes(body))));
    const std::string text =
        gateway::s3::string_to_sign(timestamp, scope, gateway::s3::canonical_request(head, *target, names, hash));
    const auto& key = gateway::s3::signing_key(keys.access_key, keys.secret_key, timestamp.substr(0, 8), "us-east-1", service);
    head.headers.push_back({"authorization", "AWS4-HMAC-SHA256 Credential=" + keys.access_key + "/" + scope +
                                                 ", SignedHeaders=" + names + ", Signature=" + key.hmac.sign_hex(text)});
  }
};

}  // namespace gabion::test
