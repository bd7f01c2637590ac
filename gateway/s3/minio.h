// What MinIO's clients ask for beyond S3. Each extension is carried out or refused by name, because a client takes a success for
// proof that it was done. See docs/guide/moving-from-minio.md. References must outlive the tasks.
#pragma once

#include <optional>
#include <string>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// NotImplemented for a header or query parameter that is not carried out. The request has its route.
S3Result<> check_minio_extensions(const Request& request);
// The table of those, for docs/reference/s3.md.
std::string minio_extensions_markdown();

// DeleteBucket takes the header as long as the bucket is empty.
bool asks_to_force_deletion(const Request& request);
S3Error no_forced_deletion();

// Whether a listing is to have metadata and tags.
bool asks_for_listed_metadata(const Request& request);
// <UserMetadata> and <UserTags> of one entry, as far as the caller may read them. It costs one lookup.
task<S3Result<std::string>> listed_metadata(const Service& service, const Request& request, std::string key,
                                            std::optional<std::string> version);

}  // namespace gabion::gateway::s3
