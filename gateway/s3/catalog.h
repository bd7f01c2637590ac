// Looking things up and changing them in the metadata on behalf of a request, with the answers as S3's errors. References
// must outlive the tasks.
#pragma once

#include <string>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// A failure of a layer below, for co_await expressions that yield Result. Faults of ours are logged here, because the
// client's text does not tell them.
S3Error failure(const Request& request, const Error& error);
template <class T>
S3Result<T> answered(const Request& request, Result<T> result) {
  if (!result) return failure(request, result.error());
  if constexpr (std::is_void_v<T>) return {};
  else return *std::move(result);
}

// A bucket with what says who may use it, which may refuse everything yet: see access.h. It exists, and is whose the header
// `owner_header` says that it is, if it was sent. That of a suspended tenant is refused like a private one.
task<S3Result<KnownBucket>> find_bucket(const Service& service, const Request& request, std::string name,
                                        std::string_view owner_header);
// NoSuchKey when there is none; AccessDenied for who may not list the keys, and for who may not do what the object decides.
task<S3Result<metadata::Object>> find_object(const Service& service, const Request& request, const KnownBucket& bucket,
                                             std::string key, metadata::Metadata::With with);
// The same errors, for who has asked the metadata himself.
S3Result<> admit_to_found(const Service& service, const Request& request, const KnownBucket& bucket, const std::string& key,
                          const Result<metadata::Object>& found);

// Sets a document of the request's bucket. Empty `content`: there is to be none of the kind any more.
task<S3Result<>> set_document(const Service& service, const Request& request, metadata::DocumentKind kind, std::string content);

// Commits, and gives every refusal as an error.
task<S3Result<metadata::CommandResult>> commit(const Service& service, const Request& request,
                                               metadata::Command command);
// Commits a change whose blocks `writer` has written (nullptr when there are none). They stay the writer's to remove when
// the change certainly did not happen.
task<S3Result<metadata::CommandResult>> commit_written(const Service& service, const Request& request,
                                                       metadata::Command command,
                                                       std::unique_ptr<data::Writer> writer);
// After a commit of what `writer` has written (nullptr: nothing): the blocks are its own no more, unless it certainly did not
// happen.
void release_if_committed(data::Writer* writer, const Result<metadata::CommandResult>& result);
// What an outcome other than APPLIED means to the client.
S3Error refusal(const Request& request, const metadata::CommandResult& result);

S3Error no_such_key(std::string key);
S3Error no_such_upload(const Request& request);

}  // namespace gabion::gateway::s3
