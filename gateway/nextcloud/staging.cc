#include "gateway/nextcloud/staging.h"

#include <algorithm>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/files/steps.h"
#include "gateway/webdav/resource.h"
#include "gateway/webdav/set_aside.h"

namespace gabion::gateway::nextcloud {
namespace {

constexpr std::string_view kUploadLabel = "nextcloud-upload";      // in the user metadata
constexpr std::string_view kUnplacedUpload = ".nextcloud-upload";  // the path of one that has no destination yet

std::string upload_label(const Request& request) {
  return hex_encode(as_bytes(sha256(as_bytes(request.access_key + "/" + request.arguments[1]))));
}

// A lesser role cannot list, read or abort uploads.
bool can_stage(const DiskPtr& disk) { return disk && disk->role >= objects::ROLE_EDITOR; }

// The home is first.
std::vector<DiskPtr> staging_disks(const UserTree& tree) {
  std::vector<DiskPtr> disks(1, tree.home);
  for (const Mount& mount : tree.mounts) disks.push_back(mount.disk);
  std::erase_if(disks, [](const DiskPtr& disk) { return !can_stage(disk); });
  return disks;
}

// The call is not recorded, as it is a part of the request's own work.
task<Outcome<std::optional<metadata::Upload>>> find_labelled(const Service& service, const Request& request, std::string name) {
  const std::string label = upload_label(request);
  const auto is_label = [&](const metadata::Pair& pair) { return pair.name() == kUploadLabel && pair.value() == label; };
  objects::InnerCall call(service.layer, request, objects::Step("ListMultipartUploads", "GET", name));
  const objects::BucketRef disk("", std::move(name));
  CO_CHECK(co_await service.layer.disks.open(call, disk));
  metadata::ListUploadsRequest query;
  for (bool more = true; more;) {
    CO_TRY(metadata::UploadPage page, co_await service.layer.uploads.list(call, query));
    for (metadata::Upload& upload : page.uploads) {
      // Somebody else could imitate the label, to receive the chunks.
      if (objects::is_begun_by(upload, call) && std::ranges::any_of(upload.attributes().user_metadata(), is_label)) {
        co_return std::optional(std::move(upload));
      }
    }
    more = page.truncated;
    query.key_marker = std::move(page.next_key_marker);
    query.upload_id_marker = std::move(page.next_upload_id_marker);
  }
  co_return std::optional<metadata::Upload>();
}

// The editors of a disk can read its unfinished uploads, so chunks never wait in a team disk that they may not be meant for.
task<Outcome<Place>> choose_staging(const Service& service, const Request& request, const std::optional<Place>& destination) {
  if (destination && can_stage(destination->disk)) co_return *destination;
  if (destination) {
    const std::string& path = destination->location.path;
    const auto check = [&](const objects::Call& step) { return webdav::authorize(service.webdav, step, "s3:PutObject", path); };
    const objects::BucketRef disk("", destination->disk->name);
    CO_CHECK(co_await files::run_step(service.layer, request, disk, objects::Step("HeadObject", "HEAD", {}, path), check));
  }
  CO_TRY(const TreePtr tree, co_await service.trees.recent(request));
  const std::vector<DiskPtr> disks = staging_disks(*tree);
  if (disks.empty() || (!disks.front()->is_home && (destination || disks.size() > 1))) {
    co_return Failure(webdav::kForbidden, "You have no home disk for the chunks of this upload. Use a newer app, or no chunks.");
  }
  co_return place_in(disks.front(), std::string(kUnplacedUpload));
}

}  // namespace

bool StagedUpload::suits(const Place& destination) const {
  return upload.key() == kUnplacedUpload || (disk->name == destination.disk->name && upload.key() == destination.location.path);
}

task<Outcome<std::optional<StagedUpload>>> find_staged(const Service& service, const Request& request,
                                                       const std::optional<Place>& destination) {
  CO_TRY(const TreePtr tree, co_await service.trees.recent(request));
  std::vector<DiskPtr> disks = staging_disks(*tree);
  std::ranges::stable_partition(disks, [&](const DiskPtr& disk) { return destination && disk->name == destination->disk->name; });
  for (const DiskPtr& disk : disks) {
    auto found = co_await find_labelled(service, request, disk->name);
    if (!found && found.error().code != &s3::kAccessDenied && found.error().code != &objects::kNoSuchDisk)
      co_return found.error();
    if (!found || !found->has_value()) continue;
    StagedUpload staged;
    staged.disk = disk;
    staged.upload = **std::move(found);
    co_return std::optional(std::move(staged));
  }
  co_return std::optional<StagedUpload>();
}

task<Outcome<>> begin_staged(const Service& service, Request& request, const std::optional<Place>& destination,
                             std::uint64_t expected_bytes) {
  CO_TRY(const Place place, co_await choose_staging(service, request, destination));
  CO_CHECK(co_await service.trees.open(request, place));
  CO_TRY(const webdav::Resource target, co_await webdav::look_up(service.webdav, request, place.location));
  if (target.is_folder()) co_return Failure(objects::kNameTaken, "A folder has this name.");
  objects::WriteOptions options;
  options.encryption = webdav::inherited_key(service.webdav, target);
  metadata::Pair& label = *options.attributes.add_user_metadata();
  label.set_name(std::string(kUploadLabel));
  label.set_value(upload_label(request));
  const std::string& path = place.location.path;
  CO_CHECK(co_await service.layer.uploads.begin(request, path, options, metadata::CHECKSUM_NONE, false, expected_bytes));
  co_return Outcome<>();
}

task<Outcome<>> discard_staged(const Service& service, const Request& request, const StagedUpload& staged) {
  const objects::UploadRef ref = staged.ref();
  const objects::BucketRef disk("", staged.disk->name);
  const auto abort = [&](const objects::Call& step) { return service.layer.uploads.abort(step, ref); };
  co_return co_await files::run_step(service.layer, request, disk, objects::Step("AbortMultipartUpload", "DELETE", {}, ref.key),
                                     abort);
}

task<Outcome<std::vector<metadata::Part>>> read_chunks(const Service& service, const objects::Call& call,
                                                       const StagedUpload& staged) {
  constexpr std::size_t kChunksPerPage = 1000;
  const objects::UploadRef ref = staged.ref();
  std::vector<metadata::Part> chunks;
  for (std::uint32_t after = 0;;) {
    CO_TRY(const auto page, co_await service.layer.uploads.list_parts(call, ref, after, kChunksPerPage));
    for (const metadata::Part& part : page.parts) {
      after = part.number();
      if (part.size() != 0) chunks.push_back(part);
    }
    if (!page.truncated || page.parts.empty()) co_return chunks;
  }
}

}  // namespace gabion::gateway::nextcloud
