// The web, for tests: documents by address. What is not there does not answer.
#pragma once

#include <map>
#include <string>

#include "gateway/iam_api/web_fetch.h"

namespace gabion::test {

class Documents final : public gateway::iam::api::WebFetch {
 public:
  task<Result<std::string>> ask(std::string url, curl::Request request, net::Reach reach) override {
    ++asked;
    requests[url] = std::move(request);
    last_reach = reach;
    const auto found = documents.find(url);
    if (found == documents.end()) co_return Error(Errc::unavailable, "nobody is there");
    co_return found->second;
  }
  // As the provider `issuer` does, with these keys.
  void publish(const std::string& issuer, const std::string& key_set) {
    documents[issuer + "/.well-known/openid-configuration"] =
        R"({"issuer":")" + issuer + R"(","jwks_uri":")" + issuer + "/keys\"}";
    documents[issuer + "/keys"] = key_set;
  }
  std::map<std::string, std::string> documents;
  std::map<std::string, curl::Request> requests;  // the last one to each address
  int asked = 0;
  net::Reach last_reach = net::Reach::everywhere;
};

}  // namespace gabion::test
