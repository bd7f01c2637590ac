#include <fmt/format.h>

#include <algorithm>

#include "common/span_text.h"
#include "tools/admin/change.h"

namespace gabion::admin {
namespace {

constexpr std::size_t kBarCells = 20;
constexpr Duration kRefresh = std::chrono::milliseconds(500);
constexpr Duration kLineInterval = std::chrono::seconds(5);
// A node that is asked may restart while its cluster goes on.
constexpr Duration kPatience = std::chrono::seconds(60);

bool frees(const doc::Job& job) { return job.type == serve::JobKind::orphans; }

std::string what_failed(const doc::Job& job) {
  if (job.findings && !job.findings->summary.empty()) return job.findings->summary;
  if (job.type == serve::JobKind::scrub) return number_and_noun(job.failed_blocks, "problem") + " found";
  return fmt::format("{} {}", job.failed_blocks, frees(job) ? "drives were skipped" : "blocks failed");
}

// How a job that has come to its end ends the command.
int end_of(Session& session, const Reply<doc::Job>& answer) {
  const doc::Job& job = answer.value;
  if (session.options.json) session.terminal.out(boost::json::serialize(answer.body) + "\n");
  if (job.state == serve::JobState::cancelled) return session.fail(Exit::job_failed, fmt::format("{} was cancelled", job.name));
  MemberReader reader;
  const std::uint64_t failed = reader.read(answer.body, &doc::Job::failed_blocks);
  if (reader.failure()) return session.fail(*reader.failure());
  if (failed != 0) {
    return session.fail(Exit::job_failed, fmt::format("{0} is done, but {1}; see: gabion admin job show {0}", job.name,
                                                      what_failed(job)));
  }
  const std::string findings = job.findings ? job.findings->summary : "";
  session.note(fmt::format("{} is done{}{}\n", job.name, findings.empty() ? "" : "; ", findings));
  return static_cast<int>(Exit::ok);
}

}  // namespace

std::string job_line(const Session& session, const doc::Job& job) {
  std::string out = fmt::format("{} {}  {} {}", job.name, doc::word_of(job.type), progress_bar(job.fraction, kBarCells),
                                percent(job.fraction));
  if (job.bytes_moved != 0) out += fmt::format("  {} {}", session.size(job.bytes_moved), frees(job) ? "freed" : "moved");
  if (job.bytes_per_second != 0) out += fmt::format("  {}/s", session.size(job.bytes_per_second));
  if (job.seconds_left) out += "  ETA " + span_text(*job.seconds_left);
  if (job.state != serve::JobState::running) out += "  " + doc::word_of(job.state);
  if (job.failed_blocks != 0) out += "  " + what_failed(job);
  if (job.waiting_for) out += "  waits for " + *job.waiting_for;
  return out;
}

int follow_job(Session& session, const std::string& job) {
  const auto line = [&session](const doc::Job& now) { return job_line(session, now); };
  const auto end = [&session](const Reply<doc::Job>& answer) -> std::optional<int> {
    const doc::Job& now = answer.value;
    if (now.state != serve::JobState::done && now.state != serve::JobState::cancelled) return std::nullopt;
    if (now.state == serve::JobState::cancelled || now.failed_blocks != 0 || !now.next) return end_of(session, answer);
    session.note(fmt::format("{} is done, {} continues it\n", now.name, *now.next));
    return follow_job(session, *now.next);
  };
  return follow(session, doc::kGetJob, {job}, job, "gabion admin job watch " + job, line, end);
}

int follow(Session& session, const Followed& followed) {
  const TimePoint start = session.clock.now();
  const bool drawing = session.terminal.err_is_terminal && !session.options.quiet;
  const Duration limit = std::chrono::seconds(session.options.wait_seconds);
  TimePoint heard = start, said = start - kLineInterval;
  const auto erase = [&] {
    if (drawing) session.terminal.err(kEraseLine);
  };
  for (;;) {
    const Answer answer = session.client.get(followed.path);
    const TimePoint now = session.clock.now();
    if (answer.exit == Exit::interrupted) break;
    if (answer.exit == Exit::ok) {
      heard = now;
      erase();
      if (const auto ended = followed.end(answer.body)) return *ended;
      if (drawing) {
        session.terminal.err(followed.line(answer.body));
      } else if (now - said >= kLineInterval) {
        said = now;
        session.note(boost::json::serialize(answer.body) + "\n");
      }
    } else if (answer.exit != Exit::unavailable || now - heard > kPatience) {
      erase();
      return session.fail(answer);
    }
    if (session.options.wait_seconds != 0 && now - start >= limit) {
      erase();
      return session.fail(Exit::timeout, fmt::format("{} is still running; watch it with: {}", followed.what, followed.command));
    }
    if (!session.client.pause(kRefresh)) break;
  }
  erase();
  return session.fail(Exit::interrupted, fmt::format("{} continues; watch it with: {}", followed.what, followed.command));
}

}  // namespace gabion::admin
