// What releases up to 0.5.0 say only in words: in the errors that they send, and in the formats that they store. This is the one
// place that decides by a message, and the sentences named here must stay in the messages. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion {

// Reasons that cross the network, and the words by which older nodes recognise them.
inline constexpr std::string_view kDriveFull = "drive_full", kDriveFullPrefix = "out of space: ";
inline constexpr std::string_view kFenced = "fenced", kFencedSuffix = "was fenced off when the metadata was recovered without it";
inline constexpr std::string_view kRemoved = "removed", kRemovedSuffix = " was removed from the cluster";
// Reasons in the errors of the admin API. Their words are in older_peers.cc.
inline constexpr std::string_view kUnknownRoute = "unknown_route", kStalePlan = "stale_plan", kNoSoundCopy = "no_sound_copy";
inline constexpr std::string_view kFewerVoters = "fewer_voters", kNoRedundancy = "no_redundancy";

// The error that another node has sent. An older one sends no reason.
Error error_of_peer(Errc code, std::string message, std::string_view reason);

// The answer of a server that has no files on demand.
bool refuses_locators(std::string_view message);

// Of CopyCheckReport.problems and Job.metadata_problems: those that do not fail the scrub.
inline constexpr std::string_view kCopyRepaired = "was damaged and has been repaired";
bool is_repaired_copy(std::string_view problem);
// Of Tenant.ldap_problem.
inline constexpr std::string_view kMassDeparture = "users are gone";
bool is_mass_departure(std::string_view problem);
// Of Row.missing in a backup repository.
inline constexpr std::string_view kContentGone = "it was deleted or destroyed before it was backed up";
bool is_content_gone(std::string_view problem);
// Of FailedVersion.reason.
bool is_undone_replica(std::string_view problem);
// Of Alarm.message, whose key release 0.5.0 cut at the subject's first space.
bool names_subject(std::string_view message, std::string_view subject);

}  // namespace gabion
