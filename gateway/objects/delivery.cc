#include "gateway/objects/delivery.h"

#include "gateway/objects/inner_call.h"

namespace gabion::gateway::objects {
namespace {

task<Outcome<>> store_delivery(const Layer& layer, Call& call, Delivery& delivery) {
  CO_CHECK(co_await layer.catch_up(call.context));
  WriteOptions options = delivery_options(delivery.sender);
  options.attributes.set_content_type(delivery.content_type);
  options.encryption = delivery.encryption;
  BucketRef bucket = BucketRef::parse(delivery.bucket);
  bucket.expected_owner = delivery.expected_owner;
  Intent intent("s3:PutObject", delivery.key);
  intent.write = &options;
  CO_CHECK(co_await layer.buckets.open(call, bucket, intent));
  const auto body = text_body(std::move(delivery.body));
  CO_CHECK(co_await layer.objects.put(call, delivery.key, *body, options));
  co_return Outcome<>();
}

}  // namespace

WriteOptions delivery_options(const ServiceCaller& sender) {
  WriteOptions out;
  // AWS's service sets it, and the policies that AWS recommends demand it.
  if (sender.name == kInventoryService) out.canned_acl = "bucket-owner-full-control";
  return out;
}

task<Outcome<>> deliver(const Layer& layer, Context ctx, Delivery delivery) {
  InnerCall call(layer, ctx, delivery.sender, Step("PutObject", "PUT", delivery.bucket, delivery.key));
  auto stored = co_await store_delivery(layer, call, delivery);
  co_return co_await call.finish(std::move(stored));
}

}  // namespace gabion::gateway::objects
