// S3Handler answers the S3 dialect on a connection: it takes a request apart, authenticates it once, finds the operation
// in the table, refuses what is not supported, runs it, and turns every error into S3's XML. Health checks are answered
// here too, without authentication. Thread-safe: any number of requests on any executors at once; everything handed in
// must outlive it.
#pragma once

#include <functional>

#include "gateway/audit/trail.h"
#include "gateway/http/exchange.h"
#include "gateway/limits/limiter.h"
#include "gateway/s3/access_log.h"
#include "gateway/s3/delivery.h"
#include "gateway/s3/request.h"
#include "gateway/s3/s3_metrics.h"
#include "gateway/s3/service.h"
#include "gateway/usage/meter.h"

namespace gabion::gateway::s3 {

// Waits until all that the meter has counted is durable, or cannot be made so. Called on any thread.
using SettleUsage = std::function<task<void>()>;

// What stands beside the handler where a node has it.
struct Companions {
  audit::Trail* audit = nullptr;         // nullptr: there is no audit log
  usage::Meter* meter = nullptr;         // nullptr: nobody is charged
  limits::Limiter* limiter = nullptr;    // nullptr: nothing is limited
  SecondFactor second_factor = nullptr;  // nullptr: there are no devices
  AccessLog* access_log = nullptr;       // nullptr: nobody writes access logs
  SettleUsage settle_usage = nullptr;    // nullptr: no answer waits for the meter
  // Why the node needs a restart, or nullptr if it is live. Called for liveness checks, on any thread.
  std::function<const char*()> failure = nullptr;
};

class FormUpload;
class S3Handler final : public http::Handler {
 public:
  // `md5_lanes` gives those of the calling thread, or nullptr. `ready` tells whether the node can serve; it is called for
  // readiness checks, on any thread.
  S3Handler(Options options, metadata::Metadata& metadata, data::DataStore& data, CredentialSource& credentials,
            Clock& clock, Rng& rng, std::function<Md5Lanes*()> md5_lanes, std::function<bool()> ready,
            S3Metrics& metrics, Companions companions = {});

  task<void> handle(http::Exchange& exchange) override;
  // Stores an object for the cluster itself, as its sender may.
  task<S3Result<>> deliver(Context ctx, Delivery delivery);

 private:
  // `service`: of the cluster, that sends it; nullopt: a client does.
  task<S3Result<>> answer(http::Exchange& exchange, std::optional<ServiceCaller> service);
  // `form`: what the request was made of, when it is an upload from one; else nullptr.
  task<S3Result<>> serve(Request& request, FormUpload* form);
  // What it is about; who sent it and what it asks for: into `request`.
  S3Result<> locate(Request& request) const;
  S3Result<> identify(Request& request, FormUpload* form) const;
  void account(const Request& request, Duration latency) const;

  // Fixed after construction.
  const Options options_;
  BucketDocuments documents_;
  const Service service_;
  const AuthConfig auth_;
  S3Metrics& metrics_;
  audit::Trail* const audit_;
  usage::Meter* const meter_;
  limits::Limiter* const limiter_;
  AccessLog* const access_log_;
  const SettleUsage settle_usage_;
};

}  // namespace gabion::gateway::s3
