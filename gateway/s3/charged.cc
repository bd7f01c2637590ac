#include "gateway/s3/charged.h"

#include "gateway/s3/access.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

constexpr int kForbidden = 403;
constexpr int kServerError = 500;

// Lists cost what writes do; deletions are the only ones among POST requests that are free.
usage::RequestKind kind_of(const Route& route) {
  if (route.method == "DELETE" || route.name == "DeleteObjects") return usage::RequestKind::erase;
  const bool reads = (route.method == "GET" || route.method == "HEAD") && !route.name.starts_with("List");
  return reads ? usage::RequestKind::read : usage::RequestKind::write;
}

}  // namespace

bool count_charged(const Request& request, usage::Meter& meter) {
  const http::Exchange& exchange = request.exchange;
  const metadata::Bucket& bucket = request.bucket.record;
  if (exchange.status() == kForbidden && !is_own(request, bucket)) return false;
  usage::CountedRequest counted;
  if (bucket.id() != 0) {
    counted.tenant = bucket.owner();
    counted.bucket = bucket.id();
    counted.name = bucket.name();
  } else if (request.authentication.identity) {
    counted.tenant = request.authentication.identity->tenant;
  } else {
    return false;
  }
  if (request.route != nullptr && exchange.status() < kServerError) counted.kind = kind_of(*request.route);
  counted.bytes_in = exchange.bytes_in();
  counted.bytes_out = exchange.bytes_out();
  meter.count(counted);
  return true;
}

}  // namespace gabion::gateway::s3
