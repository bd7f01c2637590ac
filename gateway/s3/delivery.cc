#include "gateway/s3/delivery.h"

#include "common/encoding.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/names.h"

namespace gabion::gateway::s3 {
namespace {

std::string path_of(std::string_view bucket, std::string_view key) {
  std::string out = "/" + percent_encode(bucket, Slash::encode) + "/";
  percent_append(out, key, Slash::keep);
  return out;
}

std::string random_request_id(Rng& rng) {
  std::string out = new_id(rng).substr(0, 16);
  for (char& c : out) c = c >= 'a' && c <= 'f' ? static_cast<char>(c - 'a' + 'A') : c;
  return out;
}

}  // namespace

DeliveryExchange::DeliveryExchange(Context ctx, Delivery delivery, Rng& rng)
    : context_(ctx), body_(std::move(delivery.body)), request_id_(random_request_id(rng)) {
  head_.method = "PUT";
  head_.target = path_of(delivery.bucket, delivery.key);
  head_.headers = std::move(delivery.headers);
  head_.encrypted = true;  // nobody could read it on its way
  head_.content_length = body_.size();
  // As AWS's service says it, and the policies that AWS recommends demand it.
  if (delivery.sender.name == kInventoryService) head_.headers.push_back({"x-amz-acl", "bucket-owner-full-control"});
  head_.headers.push_back({"content-length", std::to_string(body_.size())});
}

task<Result<ByteView>> DeliveryExchange::read_body() {
  co_return std::exchange(read_, true) ? ByteView() : as_bytes(body_);
}

task<Result<void>> DeliveryExchange::respond(int status, std::string) {
  status_ = status;
  co_return Result<void>();
}

task<Result<void>> DeliveryExchange::begin(int status, std::uint64_t) {
  status_ = status;
  co_return Result<void>();
}

task<Result<void>> DeliveryExchange::write(Bytes) { co_return Result<void>(); }

task<S3Result<KnownBucket>> find_report_target(const Service& service, const Request& request, ServiceCaller sender,
                                               std::string name, std::string prefix) {
  CO_TRY(auto target, co_await find_bucket(service, request, std::move(name), {}));
  Delivery trial;
  trial.sender = sender;
  trial.bucket = target.record.name();
  trial.key = prefix + "x";
  DeliveryExchange exchange(request.context, std::move(trial), service.rng);
  Request asking(exchange);
  asking.service = std::move(sender);
  CO_TRY(asking.uri, RequestTarget::parse(asking.head.target));
  CO_TRY(asking.target, find_target(asking.uri.path, {}, {}));
  CO_CHECK(authorize(service, asking, target, "s3:PutObject", asking.target.key));
  co_return target;
}

policy::Values find_service_fact(const ServiceCaller& caller, std::string_view target, std::string_view key) {
  policy::Values out;
  if (key == "aws:sourcearn") {
    // Any tenant can make a bucket with the name of one that the target's owner means.
    const BucketName source = parse_bucket_name(caller.source_bucket, {});
    const std::string whose = source.tenant == parse_bucket_name(target, {}).tenant ? "" : caller.source_account + ":";
    out.push_back(std::string("arn:aws:s3:::").append(whose).append(source.bucket));
  }
  if (key == "aws:sourceaccount") out.push_back(caller.source_account);
  if (key == "aws:principalservicename") out.push_back(caller.name);
  if (key == "aws:principalisawsservice") out.emplace_back("true");
  return out;
}

}  // namespace gabion::gateway::s3
