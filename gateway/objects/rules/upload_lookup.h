// Finds multipart uploads of Call::bucket, without any authorization. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

std::string new_upload_id(Clock& clock, Rng& rng);
// Whether new_upload_id() could have made it.
bool is_upload_id(std::string_view text);

// NoSuchUpload if there is none of this id and key.
task<Outcome<metadata::PartPage>> find_part_page(const Backend& backend, const Call& call, const UploadRef& upload,
                                                 std::uint32_t after, std::size_t limit);
task<Outcome<metadata::Upload>> find_upload(const Backend& backend, const Call& call, const UploadRef& upload);

}  // namespace gabion::gateway::objects
