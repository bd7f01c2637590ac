// Moving and undeleting the nodes of a disk.
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kMoveAttempts = 8;  // while other callers change either name

task<Outcome<>> authorize_node(const Backend& backend, const Call& call, std::string_view action, const std::string& path) {
  if (path.ends_with('/')) co_return authorize_below(backend, call, call.bucket, action, path);
  const KeyActions actions{action};
  const VersionId current;
  CO_CHECK(co_await admit_to_key(backend, call, call.bucket, actions, path, current));
  co_return Outcome<>();
}

// A deleted folder at the path would be renamed aside.
task<Outcome<>> authorize_replacing(const Backend& backend, const Call& call, const std::string& folder) {
  const Outcome<> allowed = authorize_setting_aside(backend, call, folder);
  if (allowed) co_return allowed;
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_HISTORY);
  request.set_path(folder);
  const auto found = co_await backend.metadata.tree(call.context, std::move(request));
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  co_return found ? allowed : Outcome<>();
}

// An expiry time deletes the file under its new name.
task<Outcome<>> authorize_moved_expiry(const Backend& backend, const Call& call, const Move& move) {
  const auto may_delete = co_await authorize_node(backend, call, "s3:DeleteObject", move.to);
  if (may_delete) co_return may_delete;
  CO_TRY(const auto file, co_await current_version(backend, call, move.from));
  co_return file && file->delete_at_us() != 0 ? may_delete : Outcome<>();
}

task<Outcome<>> authorize_move(const Backend& backend, const Call& call, const Move& move) {
  CO_CHECK(check_path(move.from));
  CO_CHECK(check_path(move.to));
  const bool is_folder = move.from.ends_with('/');
  if (is_folder != move.to.ends_with('/')) co_return Failure(kInvalidName, "Both paths of a move end with '/', or neither does.");
  CO_CHECK(co_await authorize_node(backend, call, "s3:GetObject", move.from));
  CO_CHECK(co_await authorize_node(backend, call, "s3:DeleteObject", move.from));
  CO_CHECK(co_await authorize_node(backend, call, "s3:PutObject", move.to));
  CO_CHECK(authorize_history_move(backend, call, move.from, move.to));
  if (is_folder) CO_CHECK(co_await authorize_replacing(backend, call, move.to));
  if (!is_folder) CO_CHECK(co_await authorize_moved_expiry(backend, call, move));
  if (move.from == move.to) co_return Failure(kNameTaken, "The file or folder has this name already.");
  if (is_folder && move.to.starts_with(move.from)) co_return Failure(kMoveIntoItself);
  co_return Outcome<>();
}

task<Outcome<metadata::Version>> commit_move(const Backend& backend, const Call& call, const Move& move, std::string token) {
  metadata::Command command;
  command.set_token(std::move(token));
  set_origin(call, metadata::CAUSE_COPY, command);
  metadata::MoveNode& node = *command.mutable_move_node();
  node.set_bucket(call.bucket.record.id());
  node.set_source(move.from);
  node.set_key(move.to);
  *node.mutable_source_conditions() = move.source;
  *node.mutable_conditions() = move.target;
  node.set_keeps_folder(move.keeps_folder);
  const Subject subject{move.from};
  CO_TRY(auto result, co_await commit(backend, call, std::move(command), subject));
  co_return std::move(*result.mutable_version());
}

// Makes the move conditional on what the dialect has checked.
task<Outcome<>> pin_rename(const Backend& backend, const Call& call, const RenameOptions& options, Move& move) {
  metadata::TreeRequest request = tree_request(call.bucket, metadata::TREE_FIND);
  request.set_path(move.from);
  const auto found = co_await backend.metadata.tree(call.context, std::move(request));
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  if (!found || found->subject().path() != move.from) {
    CO_CHECK(authorize_absence(backend, call, call.bucket, move.from));
    co_return no_such_key(move.from);
  }
  if (options.check_source) CO_CHECK(options.check_source(found->subject().version()));
  move.source.set_if_sequence(found->subject().state().revision());
  move.target = options.conditions.value_or(metadata::Preconditions());
  if (!options.check_replaced || move.to.ends_with('/')) co_return Outcome<>();
  CO_TRY(const auto replaced, co_await current_version(backend, call, move.to));
  move.target.set_if_sequence(replaced ? replaced->sequence() : 0);
  co_return options.check_replaced(replaced ? &*replaced : nullptr);
}

task<Outcome<metadata::Version>> rename_once(const Backend& backend, const Call& call, const RenameOptions& options, Move move,
                                             const std::string& token) {
  CO_CHECK(co_await pin_rename(backend, call, options, move));
  co_return co_await commit_move(backend, call, move, token.empty() ? std::string() : stored_token(call, token));
}

// A single deletion is sent as such, so that Call::token applies to it.
task<Outcome<std::vector<metadata::CommandResult>>> commit_deletions(const Backend& backend, const Call& call,
                                                                     metadata::Command command) {
  if (command.delete_objects().objects_size() != 1) {
    CO_TRY(const auto result, co_await commit(backend, call, std::move(command)));
    co_return std::vector<metadata::CommandResult>(result.each().begin(), result.each().end());
  }
  metadata::DeleteObject only = command.delete_objects().objects(0);
  *command.mutable_delete_object() = std::move(only);
  CO_TRY(const auto result, co_await try_commit(backend, call, std::move(command)));
  co_return std::vector<metadata::CommandResult>(1, result);
}

}  // namespace

task<Outcome<metadata::Version>> rename_on_disk(const Backend& backend, const Call& call, const std::string& from,
                                                const std::string& to, const RenameOptions& options) {
  Move move;
  move.from = from;
  move.to = to;
  CO_CHECK(co_await authorize_move(backend, call, move));
  const std::string token = options.token.empty() ? std::string() : options.token + '\0' + to + options.parameters;
  for (int attempt = 1;; ++attempt) {
    auto renamed = co_await rename_once(backend, call, options, move, token);
    if (renamed) co_return renamed;
    CO_TRY(auto earlier, co_await find_token(backend, call, token));
    if (earlier) co_return *std::move(earlier);
    if (renamed.error().code != &kStaleRevision) co_return renamed;
    if (attempt == kMoveAttempts) co_return Failure(kChangedMeanwhile);
  }
}

task<Outcome<metadata::Version>> Trees::move(const Call& call, const Move& move) const {
  CO_CHECK(co_await authorize_move(backend_, call, move));
  auto moved = co_await commit_move(backend_, call, move, std::string());
  if (!moved && moved.error().code == &s3::kPreconditionFailed && move.target.if_none_match_any()) co_return Failure(kNameTaken);
  co_return moved;
}

task<Outcome<std::vector<Outcome<>>>> Trees::undelete(const Call& call, const std::vector<Entry>& files) const {
  std::vector<Outcome<>> out(files.size());
  std::vector<std::size_t> sent;
  metadata::Command command;
  for (std::size_t i = 0; i < files.size(); ++i) {
    for (const std::string_view action : {"s3:GetObjectVersion", "s3:PutObject"}) {
      if (out[i]) out[i] = authorize_tagged(backend_, call, call.bucket, action, files[i].path(), files[i].version().tags());
    }
    if (!out[i]) continue;
    metadata::DeleteObject& removal = *command.mutable_delete_objects()->add_objects();
    removal.set_bucket(call.bucket.record.id());
    removal.set_key(files[i].path());
    removal.set_version_id(files[i].marker().version_id());
    removal.mutable_conditions()->set_if_sequence(files[i].marker().sequence());
    removal.set_undeletes(true);
    sent.push_back(i);
  }
  if (!sent.empty()) {
    set_origin(call, metadata::CAUSE_PLAIN, command);
    CO_TRY(const auto results, co_await commit_deletions(backend_, call, std::move(command)));
    for (std::size_t i = 0; i < sent.size(); ++i) {
      const metadata::CommandResult& each = results[i];
      if (each.outcome() == metadata::APPLIED) continue;
      out[sent[i]] = each.outcome() == metadata::STALE ? Failure(kNodeMoved, "The file is no longer in the trash at this path.")
                                                       : refusal(call, each);
    }
  }
  for (std::size_t i = 0; i < files.size(); ++i) {
    call.state.items.push_back({files[i].path(), out[i] ? std::string_view() : out[i].error().code->name});
  }
  co_return out;
}

task<Outcome<metadata::Version>> Trees::restore_buried(const Call& call, const Entry& file, const std::string& to) const {
  CO_CHECK(check_path(to));
  const auto require = [&](std::string_view action, const std::string& path) {
    return authorize_tagged(backend_, call, call.bucket, action, path, file.version().tags());
  };
  CO_CHECK(require("s3:GetObjectVersion", file.path()));
  CO_CHECK(require("s3:PutObject", to));
  if (to != file.path()) {
    CO_CHECK(require("s3:DeleteObject", file.path()));
    CO_CHECK(authorize_history_move(backend_, call, file.path(), to));
  }
  metadata::Command command;
  set_origin(call, metadata::CAUSE_COPY, command);
  metadata::MoveNode& node = *command.mutable_move_node();
  node.set_bucket(call.bucket.record.id());
  node.set_source(file.path());
  node.set_key(to);
  node.set_restored_marker(file.marker().sequence());
  const Subject subject{file.path()};
  CO_TRY(auto result, co_await commit(backend_, call, std::move(command), subject));
  co_return std::move(*result.mutable_version());
}

task<Outcome<>> Trees::keep_folder(const Call& call, const Entry& folder) const {
  const bool is_needed = folder.path().ends_with('/') && !folder.version().entry().kept();
  if (!is_needed) co_return Outcome<>();
  metadata::Command command;
  metadata::ChangeVersion& change = *command.mutable_change_version();
  change.set_bucket(call.bucket.record.id());
  change.set_key(folder.path());
  change.set_keep_folder(folder.state().node());
  CO_CHECK(co_await commit(backend_, call, std::move(command)));
  co_return Outcome<>();
}

task<Outcome<std::optional<metadata::Version>>> Trees::find_result(const Call& call) const {
  return find_token(backend_, call, call.token);
}

}  // namespace gabion::gateway::objects
