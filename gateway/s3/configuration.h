// What the operations on a bucket's configuration have in common: the body that sets it, and the answers about the document that
// it is kept as. References must outlive the tasks.
#pragma once

#include <string>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// The whole body, verified. MaxMessageLengthExceeded when it has more than `bytes_max`.
task<S3Result<std::string>> read_configuration(Request& request, std::size_t bytes_max);

// Removes the document where there is one, and answers 204 either way.
task<S3Result<>> respond_removed(const Service& service, Request& request, metadata::DocumentKind kind);
// Answers with the document, which is XML as S3 writes it. `absent` where there is none.
task<S3Result<>> respond_document(const Service& service, Request& request, metadata::DocumentKind kind, const ErrorCode& absent);

}  // namespace gabion::gateway::s3
