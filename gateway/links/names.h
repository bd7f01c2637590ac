// File names as they leave the server or enter it from a visitor, and the media types that may be shown. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace gabion::gateway::links {

// A name that is one ordinary file on Linux, macOS and Windows. Separators, control characters, characters that reorder text or
// that Windows forbids, and a final dot or space become '_'; a device name such as "NUL" gets one in front. `name` is UTF-8 of
// at most 255 bytes, and so is the result.
std::string portable_name(std::string_view name);

// A portable name that no sync client treats specially, such as an ignore file, a git repository, a database's journal, a
// conflict copy or a temporary file. Such a name gets a '_' at one end. Applying it again changes nothing.
std::string visitor_name(std::string_view name);

// "report (TAG).pdf" for "report.pdf", shortened to 255 bytes if necessary. `tag` has at most 32 bytes.
std::string tagged_name(std::string_view name, std::string_view tag);

// The value of Content-Disposition.
std::string content_disposition(std::string_view name, bool is_inline);

// The type with which a browser may show a file of this name; empty if it may not. The list has neither HTML nor XML.
std::string_view preview_type(std::string_view name);

}  // namespace gabion::gateway::links
