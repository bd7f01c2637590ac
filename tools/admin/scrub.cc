#include <fmt/format.h>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

// Name and value of each finding.
std::string finding_lines(const boost::json::object& job) {
  if (!job.contains("findings")) return "";
  const auto& findings = object_of(job, "findings");
  std::string out;
  for (const char* name : {"badShards", "unreadShards", "lostObjects", "suspectObjects", "failedListings"}) {
    if (number_of(findings, name) != 0) out += fmt::format("{}\t{}\n", name, number_of(findings, name));
  }
  const auto& problems = list_of(findings, "metadataProblems");
  if (!problems.empty()) out += fmt::format("metadataProblems\t{}\n", joined(problems, "; "));
  const auto& drives = list_of(findings, "unreadDrives");
  return drives.empty() ? out : out + fmt::format("unreadDrives\t{}\n", joined(drives, ","));
}

std::string scrub_result(const boost::json::object& job) {
  const auto& findings = object_of(job, "findings");
  const bool only_bad =
      number_of(job, "failedBlocks") == number_of(findings, "badShards") && list_of(findings, "metadataProblems").empty();
  std::string out = job.contains("findings") && !only_bad ? text_of(findings, "summary")
                                                          : fmt::format("{} bad", number_of(job, "failedBlocks"));
  if (!flag_of(job, "deep") || !job.contains("findings")) return out;
  return out + fmt::format("\nobjects   {} verified   {} only decrypted   {} under destroyed keys   {} suspect   {} unreadable",
                           number_of(findings, "verifiedObjects"), number_of(findings, "decryptedObjects"),
                           number_of(findings, "destroyedObjects"), number_of(findings, "suspectObjects"),
                           number_of(findings, "lostObjects"));
}

}  // namespace

int scrub_status(Session& session) {
  return session.show(session.client.get("scrub"), [&](const boost::json::object& body) -> std::string {
    if (!body.contains("job")) {
      return session.terminal.out_is_terminal ? "no scrub has run; start one: gabion admin scrub start\n" : "";
    }
    const auto& job = object_of(body, "job");
    if (!session.terminal.out_is_terminal) {
      return fmt::format("{}\t{}\t{}\t{}\n", text_of(job, "name"), text_of(job, "state"), number_of(job, "blocksDone"),
                         number_of(job, "failedBlocks")) + finding_lines(job);
    }
    return fmt::format("{}\nstarted {}   {} blocks read   {}\n", job_line(session, job),
                       ago(text_of(job, "started"), session.clock.wall()), number_of(job, "blocksDone"), scrub_result(job));
  });
}

int scrub_start(Session& session) { return start_job(session, "scrub"); }

int scrub_start_deep(Session& session) { return start_job(session, "scrub/deep"); }

}  // namespace gabion::admin
