// How a preview is requested and sent, by the disk API and by links alike. References must outlive the tasks.
#pragma once

#include <string>

#include "gateway/aws/uri.h"
#include "gateway/objects/envelope.h"
#include "gateway/previews/previews.h"

namespace gabion::gateway::links {

struct Service;

// For the routes "thumbnail", with its parameters `size` and `page`, and "pdf".
objects::Outcome<previews::Rendition> wanted_rendition(const s3::RequestTarget& target);

// For a user, as a read of the file. `revision` is nullptr for the current version.
task<objects::Outcome<previews::Preview>> preview_of(const Service& service, const objects::Call& call,
                                                     const objects::Entry& file, const std::string* revision,
                                                     previews::Rendition wanted);

// `name` is that of the file. A browser may keep a thumbnail whose URL has `v`, which the client changes with the content.
task<objects::Outcome<>> send_preview(http::Exchange& exchange, const s3::RequestTarget& target, std::string name,
                                      previews::Preview preview);

}  // namespace gabion::gateway::links
