// What the cluster writes into buckets for their owners, as a service of AWS does: access logs and inventories. A delivery
// goes the way of every PutObject, so that policies, quotas, locks and encryption hold for it: S3Handler::deliver().
// References must outlive the tasks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/rng.h"
#include "gateway/http/exchange.h"
#include "gateway/policy/question.h"
#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

inline constexpr std::string_view kInventoryService = "s3.amazonaws.com";

struct Delivery {
  Delivery() = default;
  ServiceCaller sender;
  std::string bucket;  // as the metadata calls it
  std::string key;
  std::vector<http::Header> headers;
  std::string body;
};

// The request of a delivery, which comes over no connection.
class DeliveryExchange final : public http::Exchange {
 public:
  DeliveryExchange(Context ctx, Delivery delivery, Rng& rng);

  const http::RequestHead& head() const override { return head_; }
  Context context() const override { return context_; }
  const std::string& request_id() const override { return request_id_; }
  task<Result<ByteView>> read_body() override;
  // A delivery is always a PutObject, whose body is not parsed.
  task<Result<void>> reserve_memory(http::BodyMemoryUse, std::size_t) override { co_return Result<void>(); }
  const std::vector<http::Header>& trailers() const override { return none_; }
  void set_header(std::string_view, std::string_view) override {}
  task<Result<void>> respond(int status, std::string body) override;
  task<Result<void>> begin(int status, std::uint64_t content_length) override;
  task<Result<void>> write(Bytes piece) override;
  bool responded() const override { return status_ != 0; }
  int status() const override { return status_; }
  std::uint64_t bytes_in() const override { return read_ ? body_.size() : 0; }
  std::uint64_t bytes_out() const override { return 0; }

 private:
  const Context context_;
  const std::string body_;
  http::RequestHead head_;
  std::string request_id_;
  const std::vector<http::Header> none_;
  bool read_ = false;
  int status_ = 0;
};

// The bucket that a client wants reports written to, by the name that he uses: it exists, and `sender` may write objects
// there whose keys begin with `prefix`.
task<S3Result<KnownBucket>> find_report_target(const Service& service, const Request& request, ServiceCaller sender,
                                               std::string name, std::string prefix);

// The facts about a service that policies ask for: aws:SourceArn and the like. `target` is Delivery.bucket.
policy::Values find_service_fact(const ServiceCaller& caller, std::string_view target, std::string_view key);

}  // namespace gabion::gateway::s3
