// Reads, merges and sends the user metadata of accounts, containers and objects. Stored names are in lower case and have no
// prefix.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

using Pairs = google::protobuf::RepeatedPtrField<metadata::Pair>;

enum class MetadataOf { account, container, object };

// By name. nullopt removes an item: X-Remove-...-Meta-NAME, or an empty value for an account or container.
using MetadataChanges = std::map<std::string, std::optional<std::string>, std::less<>>;

// 400 if the request exceeds a limit.
Outcome<MetadataChanges> read_metadata(const http::RequestHead& head, MetadataOf owner);
// 400 if the result exceeds a limit.
Outcome<> merge_metadata(Pairs& stored, const MetadataChanges& changes);
void set_metadata_headers(Request& request, MetadataOf owner, const Pairs& stored);

bool is_temp_url_key(std::string_view name);
// The new value of a setting with the header "x-NAME": empty if "x-remove-NAME" is sent, nullopt if neither is.
std::optional<std::string_view> changed_setting(const http::RequestHead& head, std::string_view name);

}  // namespace gabion::gateway::swift
