// PostObject, an upload from an HTML form: https://docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html
// FormUpload has made a PutObject of it already. What comes here without a key was no form.
#include "gateway/s3/operations.h"

namespace gabion::gateway::s3 {

task<S3Result<>> post_object(const Service& service, Request& request) {
  if (!request.target.key.empty()) co_return co_await put_object(service, request);
  co_return S3Error(kPreconditionFailed).with("Condition", "Bucket POST must be of the enclosure-type multipart/form-data");
}

}  // namespace gabion::gateway::s3
