// HttpClient is the s3client::Client of a real server. Thread-safe. The clock outlives it.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "client/s3/client.h"

namespace gabion::curl {
class Transport;
struct Request;
}  // namespace gabion::curl

namespace gabion::s3client {

inline constexpr std::string_view kBucketInHost = "{bucket}.";

// "https://cold=backup.example.com" is the address of the one bucket `cold`: the host stands for it, and a path is a key.
// Gives the bucket of such a URL, and "" for others.
std::string bucket_of_url(std::string_view url);
std::string url_of_bucket(std::string_view url, std::string_view bucket);

struct Settings {
  Settings() = default;
  friend bool operator==(const Settings&, const Settings&) = default;
  std::string url;     // "https://host[:port]". With kBucketInHost before the host, the bucket is never put into the path
  std::string region;  // the first guess; empty: us-east-1
  std::string access_key, secret_key, session_token;
  std::string ca_text;  // PEM, trusted besides the system's authorities
};

class HttpClient final : public Client {
 public:
  // invalid: the URL, the region, the credentials or the certificates are malformed. Nothing is sent yet. Without a `transport`
  // it has one of its own, and so a thread from the first request on.
  static Result<std::shared_ptr<Client>> make(Clock& clock, Settings settings, std::shared_ptr<curl::Transport> transport = {});

  task<Result<std::unique_ptr<Download>>> send(Request request) override;

 private:
  HttpClient(Clock& clock, Settings settings, std::shared_ptr<curl::Transport> transport);
  curl::Request sign(const Request& request, const std::string& region, bool in_host, bool takes_gzip) const;
  task<Error> explain_head(Request head, Error refusal);
  std::string region_of(const std::string& bucket) const;

  Clock& clock_;
  const Settings settings_;
  const std::shared_ptr<curl::Transport> transport_;
  std::string scheme_, authority_;
  std::string only_bucket_;                  // of bucket_of_url()
  std::atomic<bool> bucket_in_host_{false};  // by the URL, or because the server has asked for it
  std::atomic<bool> has_succeeded_{false};   // with a bucket, so the addressing is right
  mutable std::mutex mutex_;
  std::map<std::string, std::string> regions_;  // of buckets, as the server has named them
};

}  // namespace gabion::s3client
