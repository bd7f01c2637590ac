// S3Handler answers the S3 dialect on a connection: it takes a request apart, authenticates it once, finds the operation
// in the table, refuses what is not supported, runs it, and turns every error into S3's XML. Health checks are answered
// here too, without authentication. Thread-safe: any number of requests on any executors at once; everything handed in
// must outlive it.
#pragma once

#include "gateway/http/exchange.h"
#include "gateway/s3/request.h"
#include "gateway/s3/s3_metrics.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

class FormUpload;
class PresignedExchange;
class S3Handler final : public http::Handler {
 public:
  S3Handler(Options options, const objects::Layer& layer, S3Metrics& metrics, Health health);

  task<void> handle(http::Exchange& exchange) override;

 private:
  // `form`: what the request was made of, when it is an upload from one; else nullptr. `presigned` is set likewise
  // for a request that may be presigned.
  task<S3Result<>> serve(Request& request, FormUpload* form, PresignedExchange* presigned);
  // What it is about; who sent it and what it asks for: into `request`.
  S3Result<> locate(Request& request, const std::vector<std::string>& domains) const;
  S3Result<> identify(Request& request, const AuthConfig& auth, FormUpload* form, PresignedExchange* presigned) const;
  void account(const Request& request, Duration latency) const;

  // Fixed after construction.
  const Options options_;
  const Service service_;
  const AuthConfig auth_;
  S3Metrics& metrics_;
};

}  // namespace gabion::gateway::s3
