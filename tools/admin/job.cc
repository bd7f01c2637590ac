#include <fmt/format.h>

#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

std::string job_text(const Session& session, const doc::Job& job) {
  std::string out = job_line(session, job) + "\n";
  out += fmt::format("reason    {}\nstarted   {}\n", job.reason, ago(job.started, session.clock.wall()));
  if (job.finished) out += fmt::format("finished  {}\n", ago(job.finished, session.clock.wall()));
  // A scrub counts the damage that it has found, also if that is repaired.
  const bool has_problems = job.type == serve::JobKind::scrub && session.terminal.out_is_terminal;
  out += fmt::format("blocks    {} of {}, {}\n", job.blocks_done, job.blocks_total,
                     has_problems ? number_and_noun(job.failed_blocks, "problem") + " found"
                                  : fmt::format("{} failed", job.failed_blocks));
  std::vector<std::string> workers;
  for (const doc::Worker& worker : job.workers) workers.push_back(worker.node + (worker.finished ? " (finished)" : ""));
  return workers.empty() ? out : out + fmt::format("workers   {}\n", joined(workers, ", "));
}

Table job_table(const Session& session, const doc::JobList& list) {
  Table table({"JOB", "TYPE", "STATE", "DONE", "PROBLEMS", "STARTED", "REASON"});
  const auto when = [&](doc::Time time) {
    return session.terminal.out_is_terminal ? ago(time, session.clock.wall()) : iso_date(time.micros);
  };
  for (const doc::Job& job : list.items) {
    table.add({job.name, doc::word_of(job.type), doc::word_of(job.state), percent(job.fraction),
               std::to_string(job.failed_blocks), when(job.started),
               job.reason + (job.waiting_for ? "; waits for " + *job.waiting_for : "")});
  }
  for (const doc::ServiceJob& job : list.services) {
    table.add({job.name, job.type, job.state, job.fraction ? percent(*job.fraction) : "-", std::to_string(job.failed),
               job.started ? when(*job.started) : "-", job.detail});
  }
  return table;
}

}  // namespace

int start_job(Session& session, const doc::Operation<doc::Job>& start) {
  const auto started = call(session, start);
  if (started.exit != Exit::ok) return session.fail(started);
  const std::string& job = started.value.name;
  if (session.options.wait) return follow_job(session, job);
  session.note(fmt::format("started {}; watch it with: gabion admin job watch {}\n", job, job));
  return session.show(started, [&](const boost::json::object&) { return job + "\n"; });
}

int job_list(Session& session) {
  const auto answer = call(session, doc::kListJobs);
  const int shown = show(session, answer, job_table);
  if (shown != 0 || !answer.value.incomplete) return shown;
  session.note(fmt::format("the list may be incomplete: {}\n", *answer.value.incomplete));
  return static_cast<int>(Exit::partial);
}

int job_show(Session& session, const std::string& job) { return show(session, call(session, doc::kGetJob, {job}), job_text); }

int job_watch(Session& session, const std::string& job) { return follow_job(session, job); }

int job_act(Session& session, const std::string& job, const std::string& action) {
  const auto& act = action == "pause" ? doc::kPauseJob : action == "resume" ? doc::kResumeJob : doc::kCancelJob;
  const auto answer = call(session, act, {job});
  if (answer.exit == Exit::ok && action == "pause") {
    session.note(fmt::format("resume it with: gabion admin job resume {}\n", job));
  }
  return show(session, answer, [](const Session&, const doc::Job& now) { return doc::word_of(now.state) + "\n"; });
}

}  // namespace gabion::admin
