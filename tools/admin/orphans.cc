#include <fmt/format.h>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {

int orphans_status(Session& session) {
  return show(session, call(session, doc::kGetOrphans), [](const Session& s, const doc::OrphansStatus& status) -> std::string {
    if (!status.job) return s.terminal.out_is_terminal ? "no orphan scan has run; start one: gabion admin orphans start\n" : "";
    const doc::Job& job = *status.job;
    if (!s.terminal.out_is_terminal) {
      return fmt::format("{}\t{}\t{}\t{}\n", job.name, doc::word_of(job.state), job.bytes_moved, job.failed_blocks);
    }
    return fmt::format("{}\nstarted {}   {} freed   {} drives skipped\n", job_line(s, job), ago(job.started, s.clock.wall()),
                       s.size(job.bytes_moved), job.failed_blocks);
  });
}

int orphans_start(Session& session) { return start_job(session, doc::kRemoveOrphans); }

}  // namespace gabion::admin
