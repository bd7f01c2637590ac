#include "gateway/objects/call.h"

#include "common/log.h"
#include "gateway/data/data_store.h"
#include "gateway/objects/bucket_documents.h"

namespace gabion::gateway::objects {
namespace {

// As AWS passes it on from KMS: https://docs.aws.amazon.com/kms/latest/APIReference/CommonErrors.html
constexpr s3::ErrorCode kKmsDisabled{"KMS.DisabledException", 400, "The key is disabled."};

}  // namespace

// A bucket has the document only while requesters pay.
bool requester_pays(const Call& call, const metadata::Bucket& bucket) {
  return document_revision(bucket, metadata::DOCUMENT_REQUEST_PAYMENT) != 0 && !is_own(call, bucket);
}

Failure failure(const Call& call, const Error& error) {
  // In the lower layers, only a disabled encryption key denies anything.
  if (error.code == Errc::denied) return {kKmsDisabled, error.message};
  // A slow client gets its error from its body. Here, drives or nodes did not answer in time.
  Failure out = error.code == Errc::deadline ? Failure(s3::kServiceUnavailable) : s3::to_s3(error);
  if (error.is(data::kRemoteDamage)) {
    out = Failure(s3::kInternalError,
                  "This object is in a remote storage class, whose provider has lost or altered a part of it. Trying again does "
                  "not help. Ask the operator to restore it.");
  }
  if (out.code->status >= 500) {
    LOG(warn, "s3", "a request failed", field("request_id", call.transport().request_id), field("code", to_string(error.code)),
        field("error", error.message));
  }
  return out;
}

std::string_view address_of(std::string_view peer) {
  peer = peer.substr(0, peer.rfind(':'));
  if (peer.starts_with('[') && peer.ends_with(']')) return peer.substr(1, peer.size() - 2);
  return peer;
}

}  // namespace gabion::gateway::objects
