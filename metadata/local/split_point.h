// Where a range is best split. Pure.
#pragma once

#include <string>
#include <vector>

namespace gabion::metadata {

// `samples` are row keys (a bucket's id and a key), ascending, that each stand for an equal share of the range's size or load.
// Returns a boundary with samples on both sides, or nothing if none divides them well enough. The start of a bucket is preferred,
// because deduplication and atomic renames end at a boundary. A disk is never cut.
std::string split_point(const std::vector<std::string>& samples);

}  // namespace gabion::metadata
