#include <fmt/format.h>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

// Name and value of each finding.
std::string finding_lines(const doc::Findings& found) {
  std::string out;
  for (const auto& [name, count] : {std::pair("badShards", found.bad_shards), {"unreadShards", found.unread_shards},
                                    {"lostObjects", found.lost_objects}, {"suspectObjects", found.suspect_objects},
                                    {"failedListings", found.failed_listings}}) {
    if (count != 0) out += fmt::format("{}\t{}\n", name, count);
  }
  if (!found.metadata_problems.empty()) out += fmt::format("metadataProblems\t{}\n", joined(found.metadata_problems, "; "));
  return found.unread_drives.empty() ? out : out + fmt::format("unreadDrives\t{}\n", joined(found.unread_drives, ","));
}

std::string scrub_result(const doc::Job& job) {
  const auto& found = job.findings;
  const bool only_bad = !found || (job.failed_blocks == found->bad_shards && found->metadata_problems.empty());
  std::string out = only_bad ? fmt::format("{} bad", job.failed_blocks) : found->summary;
  if (job.deep != true || !found) return out;
  return out + fmt::format("\nobjects   {} verified   {} only decrypted   {} under destroyed keys   {} suspect   {} unreadable",
                           found->verified_objects, found->decrypted_objects, found->destroyed_objects, found->suspect_objects,
                           found->lost_objects);
}

}  // namespace

int scrub_status(Session& session) {
  return show(session, call(session, doc::kGetScrub), [](const Session& s, const doc::ScrubStatus& status) -> std::string {
    if (!status.job) return s.terminal.out_is_terminal ? "no scrub has run; start one: gabion admin scrub start\n" : "";
    const doc::Job& job = *status.job;
    if (!s.terminal.out_is_terminal) {
      return fmt::format("{}\t{}\t{}\t{}\n{}", job.name, doc::word_of(job.state), job.blocks_done, job.failed_blocks,
                         job.findings ? finding_lines(*job.findings) : "");
    }
    return fmt::format("{}\nstarted {}   {} blocks read   {}\n", job_line(s, job), ago(job.started, s.clock.wall()),
                       job.blocks_done, scrub_result(job));
  });
}

int scrub_start(Session& session) { return start_job(session, doc::kStartScrub); }

int scrub_start_deep(Session& session) { return start_job(session, doc::kStartDeepScrub); }

}  // namespace gabion::admin
