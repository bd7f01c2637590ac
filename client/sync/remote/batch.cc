// Jobs as the operations of a batch.
#include <boost/json/serialize.hpp>

#include "client/sync/remote/responses.h"
#include "client/sync/remote/work.h"

namespace gabion::sync::remote {
namespace {

Outcome<std::string> read_small_file(Files& files, const Job& job) {
  TRY(const auto file, files.open(job.file));
  std::string data(job.file.stamp.size, '\0');
  TRY_OK(file->read(0, std::as_writable_bytes(std::span(data))));
  if (sha256(as_bytes(data)) != job.digest) return file_changed();
  return data;
}

// The disk API knows a move by the prefix.
std::string deletion_id(const Job& job) {
  return id_text(((job.moves_away ? "diskmove" : "") + sha256(as_bytes(job.deletion))).substr(0, kIdBytes));
}

json::object describe_operation(JobContext& context, const Job& job) {
  json::object operation;
  if (job.action == Job::Action::upload) {
    operation = describe_write(job);
    operation["op"] = "put";
  } else {
    const bool creates = job.action == Job::Action::make_folder, removes = job.action == Job::Action::remove;
    operation["op"] = creates ? "mkdir" : removes ? "delete" : "move";
    operation["node"] = id_text(job.node);
    if (!creates) operation["if_revision"] = job.revision;
    if (!job.seen.empty()) operation["seen"] = job.seen;
    if (!removes) operation["parent"] = id_text(job.parent);
    if (!removes) operation["name"] = job.name;
    if (removes && !job.deletion.empty()) operation["deletion"] = deletion_id(job);
  }
  operation["token"] = id_text(context.tokens.next());
  return operation;
}

struct Unanswered {
  json::object members;
  std::optional<std::string> data;  // of a put
  Outcome<>* result;
};

Body batch_body(const std::vector<Unanswered>& operations) {
  json::array list;
  std::string attached;
  for (const Unanswered& operation : operations) {
    json::object& members = list.emplace_back(operation.members).get_object();
    if (!operation.data) continue;
    members["length"] = operation.data->size();
    attached += *operation.data;
  }
  std::string text = json::serialize(json::object{{"operations", std::move(list)}});
  if (!attached.empty()) text.push_back('\0');
  Body body(std::move(text));
  body.add_text(std::move(attached));
  return body;
}

Outcome<json::object> post_batch(JobContext& context, Caller& caller, const std::vector<Unanswered>& operations) {
  Request request("POST", api_path(context.disk, "operations"), Access::write);
  request.body = batch_body(operations);
  request.obeys_limits = true;
  request.announces_body = false;  // the server reads a batch before it refuses any of it
  std::uint64_t sent = 0;
  request.on_sent = [&](std::uint64_t count) { sent = count; };
  const TimePoint began = context.upstream.clock.now();
  Outcome<json::object> document = caller.attempt_for_json(request);
  if (document) {
    context.pace.note_success(sent, context.upstream.clock.now() - began);
  } else if (document.error().is_of_network()) {
    context.pace.note_break(sent);
  }
  return document;
}

// Sends the operations once, and leaves those that failed transiently.
Outcome<> attempt_operations(JobContext& context, Caller& caller, std::vector<Unanswered>& operations) {
  TRY(const json::object document, post_batch(context, caller, operations));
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
  if (!job.kms_key.empty()) members["kms_key"] = job.kms_key;
  members["mtime_ns"] = job.file.stamp.attributes.mtime_ns;
  members["mode"] = mode_of(job);
  return members;
}

std::vector<Outcome<>> run_batch(JobContext& context, Caller& caller, std::span<const Job> jobs) {
  std::vector<Outcome<>> results(jobs.size());
  std::vector<Unanswered> operations;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    if (jobs[i].action != Job::Action::upload) {
      operations.push_back({describe_operation(context, jobs[i]), std::nullopt, &results[i]});
    } else if (Outcome<std::string> data = read_small_file(context.files, jobs[i])) {
      operations.push_back({describe_operation(context, jobs[i]), *std::move(data), &results[i]});
    } else {
      results[i] = data.error();
    }
  }
  if (!operations.empty()) send_operations(context, caller, std::move(operations));
  return results;
}

}  // namespace gabion::sync::remote
