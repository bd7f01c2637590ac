// Jobs as the operations of a batch.
#include <boost/json/serialize.hpp>

#include "client/sync/remote/responses.h"
#include "client/sync/remote/work.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

Outcome<std::string> read_small_file(Files& files, const Job& job) {
  TRY(const auto file, files.open(job.file));
  std::string data(job.file.stamp.size, '\0');
  TRY_OK(file->read(0, std::as_writable_bytes(std::span(data))));
  if (sha256(as_bytes(data)) != job.digest) return file_changed();
  return data;
}

Outcome<std::string> operation_text(JobContext& context, const Job& job) {
  json::object operation;
  if (job.action == Job::Action::upload) {
    TRY(const std::string data, read_small_file(context.files, job));
    operation = describe_write(job);
    operation["op"] = "put";
    operation["data"] = base64_encode(as_bytes(data));
  } else {
    const bool creates = job.action == Job::Action::make_folder, removes = job.action == Job::Action::remove;
    operation["op"] = creates ? "mkdir" : removes ? "delete" : "move";
    operation["node"] = id_text(job.node);
    if (!creates) operation["if_revision"] = job.revision;
    if (!removes) operation["parent"] = id_text(job.parent);
    if (!removes) operation["name"] = job.name;
    if (removes && !job.deletion.empty()) operation["deletion"] = id_text(sha256(as_bytes(job.deletion)).substr(0, kIdBytes));
  }
  operation["token"] = id_text(context.tokens.next());
  return json::serialize(operation);
}

struct Unanswered {
  std::string text;
  Outcome<>* result;
};

// Sends the operations once, and leaves those that failed transiently.
Outcome<> attempt_operations(JobContext& context, Caller& caller, std::vector<Unanswered>& operations) {
  Request request("POST", api_path(context.disk, "operations"), Access::write);
  std::string text = R"({"operations":[)";
  for (const Unanswered& operation : operations) text.append(operation.text).push_back(',');
  text.back() = ']';
  request.body = Body(std::move(text) + '}');
  request.obeys_limits = true;
  TRY(const json::object document, caller.attempt_for_json(request));
  TRY(auto results, read_results(document, operations.size()));
  for (std::size_t i = 0; i < results.size(); ++i) *operations[i].result = std::move(results[i]);
  const auto is_final = [](const Unanswered& each) { return each.result->has_value() || !each.result->error().is_transient; };
  const bool made_progress = std::erase_if(operations, is_final) != 0;
  if (operations.empty()) return {};
  Failure failure = operations.front().result->error();
  failure.made_progress = made_progress;
  return failure;
}

void send_operations(JobContext& context, Caller& caller, std::vector<Unanswered> operations) {
  const Outcome<> sent = caller.retry([&] { return attempt_operations(context, caller, operations); });
  if (sent) return;
  // A proxy may take a smaller request, and one malformed operation must not hold up the others.
  if (operations.size() > 1 && (sent.error().code == Errc::too_large || sent.error().reason == "InvalidArgument")) {
    const auto begin = std::make_move_iterator(operations.begin()), end = std::make_move_iterator(operations.end());
    const auto middle = begin + (end - begin) / 2;
    send_operations(context, caller, {begin, middle});
    send_operations(context, caller, {middle, end});
    return;
  }
  for (const Unanswered& operation : operations) *operation.result = sent;
}

}  // namespace

int mode_of(const Job& job) { return job.file.stamp.attributes.executable ? 0755 : 0644; }

json::object describe_write(const Job& job) {
  json::object members;
  members["node"] = id_text(job.node);
  members["parent"] = id_text(job.parent);
  members["name"] = job.name;
  if (!job.revision.empty()) members["if_revision"] = job.revision;
  members["mtime_ns"] = job.file.stamp.attributes.mtime_ns;
  members["mode"] = mode_of(job);
  return members;
}

std::vector<Outcome<>> run_batch(JobContext& context, Caller& caller, std::span<const Job> jobs) {
  std::vector<Outcome<>> results(jobs.size());
  std::vector<Unanswered> operations;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    Outcome<std::string> text = operation_text(context, jobs[i]);
    if (text) {
      operations.push_back({*std::move(text), &results[i]});
    } else {
      results[i] = text.error();
    }
  }
  if (!operations.empty()) send_operations(context, caller, std::move(operations));
  return results;
}

}  // namespace gabion::sync::remote
