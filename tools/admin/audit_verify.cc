// `gabion admin audit verify`: judges logs here, with a key that need not come from whoever wrote them.
#include <fmt/format.h>

#include <cerrno>
#include <fstream>
#include <map>
#include <memory>

#include "common/typed.h"
#include "gateway/audit/chain.h"
#include "tools/admin/audit_records.h"

namespace gabion::admin {
namespace {

using gateway::audit::Finding;
using gateway::audit::Verdict;
using gateway::audit::Verifier;

using Checkpoints = std::map<std::string, std::vector<std::string>>;  // by node

// Every checkpoint in a file of any lines that end with one: exports, what a webhook got, what a syslog server has written.
Result<Checkpoints> read_known(const std::string& file) {
  Checkpoints out;
  if (file.empty()) return out;
  std::ifstream in(file, std::ios::binary);
  if (!in) return errno_error(errno, "cannot open", file);
  bool any = false;
  for (std::string line; std::getline(in, line);) {
    if (line.ends_with('\r')) line.pop_back();
    const auto start = line.find("{\"node\":");
    if (start == std::string::npos) continue;
    line.erase(0, start);
    const auto record = gateway::audit::parse_record(line);
    if (!record || record->type != gateway::audit::kCheckpoint) continue;
    out[to_string(record->place.node)].push_back(line);
    any = true;
  }
  if (!any) return Error(Errc::invalid, fmt::format("{} has no checkpoint", file));
  return out;
}

boost::json::object verdict_json(const std::string& node, const Verdict& verdict) {
  boost::json::object out;
  out["node"] = node;
  out["intact"] = verdict.intact();
  out["records"] = verdict.records;
  out["first"] = verdict.first;
  out["last"] = verdict.last;
  out["vouched"] = verdict.vouched;
  out["problems"] = verdict.problems;
  auto& findings = out["findings"].emplace_array();
  for (const Finding& finding : verdict.findings) {
    boost::json::object one;
    one["kind"] = finding.kind == Finding::Kind::problem ? "problem" : "note";
    one["text"] = finding.text;
    findings.push_back(std::move(one));
  }
  return out;
}

std::string verdict_text(const std::string& node, const Verdict& verdict) {
  std::string out = fmt::format("{}\t{}\t{} records", node, verdict.intact() ? "intact" : "NOT INTACT", verdict.records);
  if (verdict.records != 0) out += fmt::format(", {} to {}", verdict.first, verdict.last);
  out += verdict.vouched == 0 ? ", not covered by a checkpoint\n" : fmt::format(", signed up to {}\n", verdict.vouched);
  for (const Finding& finding : verdict.findings) {
    out += fmt::format("{}\t{}\t{}\n", node, finding.kind == Finding::Kind::problem ? "problem" : "note", finding.text);
  }
  return out;
}

std::string verdict_for_terminal(const std::string& node, const Verdict& verdict) {
  const std::string signing = verdict.vouched == 0              ? "not covered by a checkpoint"
                              : verdict.vouched >= verdict.last ? "all signed"
                                                                : fmt::format("signed up to seq {}", verdict.vouched);
  std::string out = fmt::format("{} is {}: {}, {}\n", node, verdict.intact() ? "intact" : "NOT INTACT",
                                number_and_noun(verdict.records, "record"), signing);
  for (const Finding& finding : verdict.findings) {
    out += fmt::format("  {}: {}\n", finding.kind == Finding::Kind::problem ? "problem" : "note", finding.text);
  }
  return out;
}

using Verdicts = std::vector<std::pair<std::string, Verdict>>;

int show(Session& session, const Verdicts& verdicts) {
  bool intact = true;
  boost::json::object body;
  body["apiVersion"] = "gabion.admin/v1";
  body["kind"] = "AuditVerdictList";
  auto& items = body["items"].emplace_array();
  std::string text;
  for (const auto& [node, verdict] : verdicts) {
    intact = intact && verdict.intact();
    items.push_back(verdict_json(node, verdict));
    text += session.terminal.out_is_terminal ? verdict_for_terminal(node, verdict) : verdict_text(node, verdict);
  }
  session.terminal.out(session.options.json ? boost::json::serialize(body) + "\n" : text);
  return static_cast<int>(intact ? Exit::ok : Exit::no_change);
}

int verify_files(Session& session, const std::vector<std::string>& files, const std::string& key, Checkpoints known) {
  if (key.empty()) return session.fail(Exit::usage,
                                       "verifying files requires --key: the public key that `gabion admin audit status` shows");
  std::map<std::string, std::unique_ptr<Verifier>> nodes;
  const auto verifier = [&](const std::string& node) -> Verifier& {
    auto& found = nodes[node];
    if (!found) found = std::make_unique<Verifier>(key, known[node], Verifier::Extent::part);
    return *found;
  };
  std::string node = "n0";  // of the line before: what is no record is held against its log
  for (const std::string& file : files) {
    std::ifstream in(file, std::ios::binary);
    if (!in) return session.fail(Exit::usage, errno_error(errno, "cannot open", file).message);
    for (std::string line; std::getline(in, line);) {
      line = strip(line);
      if (const auto record = gateway::audit::parse_record(line)) node = to_string(record->place.node);
      verifier(node).add(line);
    }
  }
  for (const auto& [known_node, checkpoints] : known) {
    if (!checkpoints.empty()) verifier(known_node);
  }
  Verdicts verdicts;
  for (const auto& [name, judge] : nodes) verdicts.emplace_back(name, judge->finish());
  return show(session, verdicts);
}

int verify_nodes(Session& session, const std::string& key, Checkpoints known) {
  const auto status = call(session, doc::kListAuditLogs);
  if (status.exit != Exit::ok) return session.fail(status);
  Verdicts verdicts;
  int failed = 0;
  for (const auto& log : audited_nodes(status.value)) {
    const std::string& node = log.node;
    AuditRecords records(session, node, AuditChoice());
    Verifier verifier(key.empty() ? log.public_key.value_or("") : key, known[node], Verifier::Extent::whole);
    for (const std::string* line = records.front(); line != nullptr; line = records.front()) {
      verifier.add(*line);
      records.pop();
    }
    if (records.failure()) {
      failed = session.fail(records.failure()->exit, fmt::format("{} was not verified: {}", node, records.failure()->message));
      continue;
    }
    verdicts.emplace_back(node, verifier.finish());
  }
  if (key.empty()) session.note("the public key came from the cluster itself; pass a trusted copy with --key\n");
  const int shown = show(session, verdicts);
  return shown == 0 ? failed : shown;
}

}  // namespace

int audit_verify(Session& session, const std::vector<std::string>& files, const std::string& key, const std::string& known) {
  auto checkpoints = read_known(known);
  if (!checkpoints) return session.fail(Exit::usage, checkpoints.error().message);
  return files.empty() ? verify_nodes(session, key, std::move(*checkpoints))
                       : verify_files(session, files, key, std::move(*checkpoints));
}

}  // namespace gabion::admin
