#include "gateway/links/arrival.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <utility>
#include <vector>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/files/steps.h"
#include "gateway/iam/notices.h"
#include "gateway/links/names.h"
#include "gateway/links/tokens.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kUploadTagBytes = 4, kFolderLevelsMax = 32, kTopFolderBytesMax = 240;

Outcome<std::string> checked_name(std::string_view name) {
  if (!objects::check_name(name)) return Failure(kBadVisit, "A name must be 1 to 255 bytes of UTF-8, and not . or ..");
  return visitor_name(name);
}

Outcome<std::string> plan_folder(const Visit& visit) {
  std::string sender(trim(visit.parameter("sender")));
  if (sender.empty() && visit.link.asks_name()) return Failure(kBadVisit, "This link needs your name in the parameter 'sender'.");
  std::ranges::replace(sender, '/', '_');
  const std::string path = sender + '/' + visit.parameter("folder");
  std::vector<std::string_view> names = split(path, '/');
  std::erase(names, std::string_view());
  if (names.size() > kFolderLevelsMax || (!names.empty() && names.front().size() > kTopFolderBytesMax)) {
    return Failure(kBadVisit, "A file can be at most 32 folders deep, and the first name can have at most 240 bytes.");
  }
  const std::string mac = hmac_sha256(visit.link.id(), visit.parameter("batch"));
  const std::string tag = " (" + hex_encode(as_bytes(mac).first(kUploadTagBytes)) + ")";
  std::string out;
  for (const std::string_view name : names) {
    TRY(const std::string portable, checked_name(name));
    out += (out.empty() ? visitor_name(std::string(name) + tag) : portable) + '/';
  }
  return out;
}

// Returns the id of the folder at `path` in `parent`, which it creates if necessary.
task<Outcome<std::string>> open_subfolder(const Visit& visit, std::string path, std::string parent) {
  const objects::Layer& layer = visit.service.layer;
  const auto ref = objects::NodeRef::by_path(path);
  auto found = co_await layer.trees.find(visit, ref);
  if (!found) {
    const auto make = [&](const objects::Call& step) { return files::make_folder(layer, step, path, {}, parent); };
    const auto made =
        co_await files::run_step(layer, visit, files::disk_of(visit), objects::Step("PutObject", "PUT", {}, path), make);
    if (made) co_return made->entry().node();
    found = co_await layer.trees.find(visit, ref);  // another upload may have been faster
    if (!found) co_return made.error();
  }
  if (found->state().parent() != parent) co_return Failure(objects::kParentMoved);
  co_return found->state().node();
}

task<Outcome<>> move_to_place(Visit& visit, const Arrival& arrival, const metadata::Version& stored) {
  std::string folder = visit.top.path(), parent = visit.link.node();
  for (const std::string_view name : split(arrival.folder, '/')) {
    if (name.empty()) continue;
    folder.append(name).append("/");
    CO_TRY(parent, co_await open_subfolder(visit, folder, parent));
  }
  objects::Move move;
  move.from = visit.subject;
  move.to = folder + arrival.name;
  move.source.set_if_sequence(stored.sequence());
  move.target.set_if_none_match_any(true);
  move.target.set_if_parent(parent);
  if (!co_await visit.service.layer.trees.move(visit, move)) {
    if (arrival.folder.empty()) co_return Outcome<>();
    move.to = folder + arrival.tagged;
    const auto moved = co_await visit.service.layer.trees.move(visit, move);
    // After a repeated request, the file has left already.
    if (!moved && moved.error().code != &s3::kNoSuchKey && moved.error().code != &objects::kStaleRevision)
      co_return moved.error();
  }
  visit.subject = move.to;
  co_return Outcome<>();
}

}  // namespace

Outcome<Arrival> plan_arrival(const Visit& visit) {
  const std::string sent = visit.parameter("name");
  Arrival out;
  // Some clients send the whole path that the file has on their side.
  TRY(out.name, checked_name(trim(std::string_view(sent).substr(sent.find_last_of("/\\") + 1))));
  out.tagged = tagged_name(out.name, hex_encode(as_bytes(random_bytes(visit.service.layer.rng(), kUploadTagBytes))));
  TRY(out.folder, plan_folder(visit));
  if (out.folder.empty()) return out;
  const std::string folder = visit.top.path() + out.folder;
  TRY_OK(objects::check_path(folder + out.tagged));
  if (!visit.service.layer.objects.allows(visit, "s3:PutObject", folder + out.name)) return upload_failure(s3::kAccessDenied);
  return out;
}

metadata::Preconditions prepare_write(Visit& visit, const Arrival& arrival) {
  visit.subject = visit.top.path() + arrival.tagged;
  visit.visited_folder = visit.link.node();
  metadata::Preconditions out;
  out.set_if_none_match_any(true);
  out.set_if_parent(visit.link.node());
  return out;
}

task<Outcome<>> finish_arrival(Visit& visit, const Arrival& arrival, const metadata::Version& stored) {
  const auto note_arrival = [&stored](Record& link) {
    link.set_last_arrival(std::max(link.last_arrival(), stored.sequence()));
    return Outcome<>();
  };
  // After a failure only the file is marked as new, and not its folder.
  (void)co_await visit.change_link(note_arrival);
  if (!co_await move_to_place(visit, arrival, stored)) {
    co_return Failure(kNotPermitted, "The file has arrived, but could not be put into its folder.");
  }
  if (iam::Notices* const notices = visit.service.settings.notices) {
    const Creator& creator = visit.link.creator();
    notices->post(
        {iam::Notice::Kind::upload, creator.tenant(), creator.id(), std::string(visit.bucket.name()), stored.entry().node()});
  }
  boost::json::object out;
  out["name"] = arrival.name;
  out["size"] = stored.size();
  out["receipt"] = objects::node_text(stored.entry().node());
  co_return co_await visit.respond_json(std::move(out), 201);
}

Failure upload_failure(const Failure& failure) {
  return failure.code == &s3::kAccessDenied ? Failure(kNotPermitted, "The link does not accept this file.") : failure;
}

}  // namespace gabion::gateway::links
