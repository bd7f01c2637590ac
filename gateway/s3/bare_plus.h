// What a bare '+' means in the source of a copy or a rename. AWS reads a space and MinIO a plus, and clients rely on either.
// References must outlive the task.
#pragma once

#include <optional>
#include <string>

#include "common/encoding.h"
#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// What the client and the rest of the header's encoding show. nullopt: the header has a bare plus, which can be either.
std::optional<Plus> evident_plus(const Request& request, std::string_view header);

// Decides by which of the two objects the caller can read. InvalidArgument if it can read both.
task<S3Result<Plus>> look_up_plus(const Service& service, const Request& request, objects::Source with_space,
                                  std::string key_with_plus);

}  // namespace gabion::gateway::s3
