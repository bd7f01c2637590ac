#include "gateway/disk/marks.h"

#include <algorithm>

#include "gateway/disk/rendering.h"
#include "gateway/favorites/own_favorites.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/people.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {
namespace {

// In the order of their bits.
constexpr std::string_view kMarkNames[] = {"shared", "link",    "shared_above", "link_above", "upload_link",
                                           "new",    "unknown", "public",       "policy"};
constexpr unsigned kSharedMark = 1, kLinkMark = 2, kUploadLinkMark = 16, kNewMark = 32, kUnknownMark = 64;
constexpr unsigned kPublicMark = 128, kPolicyMark = 256;
constexpr std::size_t kAskedPrincipalsMax = 16;  // for each entry
constexpr int kSeenFoldersMax = 1000;
constexpr int kTracedLinksMax = 16;             // whose new files also mark the folders further up
constexpr std::size_t kTracedFoldersMax = 500;  // of one page of a search

unsigned inherited_from(unsigned marks) { return (marks & (kSharedMark | kLinkMark)) << 2; }

void set_marks(unsigned marks, json::object& out) {
  if (marks == 0) return;
  json::array& names = out["marks"].emplace_array();
  for (std::size_t bit = 0; bit < std::size(kMarkNames); ++bit) {
    if ((marks >> bit & 1) != 0) names.emplace_back(kMarkNames[bit]);
  }
}

void note_seen_folder(favorites::Record& record, const std::string& node, std::uint64_t sequence) {
  auto& folders = *record.mutable_seen_folders();
  if (const auto found = std::ranges::find(folders, node, &favorites::SeenFolder::node); found != folders.end()) {
    if (found->sequence() >= sequence) return;
    folders.erase(found);
  }
  if (folders.size() >= kSeenFoldersMax) folders.erase(folders.begin());
  favorites::SeenFolder& added = *folders.Add();
  added.set_node(node);
  added.set_sequence(sequence);
}

// A folder's number is the sequence of its creation.
std::uint64_t arrival_of(const objects::Entry& entry) {
  return entry.state().is_folder() ? entry.version().entry().folder() : entry.state().content();
}

}  // namespace

task<Outcome<>> Marks::load() {
  CO_TRY(const bool is_asked, request_.flag("marks"));
  if (!is_asked || !objects::is_own(request_, request_.bucket.record)) co_return Outcome<>();
  const iam::TenantPtr tenant = service_.links.service().directory.tenant(request_.identity->tenant);
  if (!tenant) co_return Failure(objects::kNoSuchDisk);
  is_wanted_ = true;
  load_members(*tenant);
  if (request_.bucket.policy) readers_.emplace(service_.layer, request_);
  const favorites::OwnFavorites own(service_.layer, service_.favorites, request_);
  if (auto seen = co_await own.read()) seen_ = *std::move(seen);
  is_incomplete_ = !co_await load_links(*tenant);
  co_return Outcome<>();
}

void Marks::load_members(const iam::TenantView& tenant) {
  members_ = request_.bucket.members;
  if (!members_) return;
  const auto is_present = [&](const objects::Member& member) {
    const auto person = iam::find_person(tenant, member.id());
    return person && !person->departed;
  };
  // The one member of a disk that is no present user's home is its owner.
  const bool is_private = !tenant.identity(request_.bucket.record.home_of()) && members_->members_size() == 1 &&
                          members_->members(0).id() == request_.identity->id;
  if (!is_private && std::ranges::any_of(members_->members(), is_present)) marks_[std::string_view()] = kSharedMark;
  for (const objects::Share& share : members_->shares()) {
    if (std::ranges::any_of(share.members(), is_present)) marks_[share.node()] = kSharedMark;
  }
}

task<Outcome<>> Marks::load_links(const iam::TenantView& tenant) {
  const links::Service& links = service_.links.service();
  if (!links.settings.enabled) co_return Outcome<>();
  const auto read = co_await links.store.summaries(request_.context, request_.bucket.record.id());
  if (!read) co_return objects::failure(request_, read.error());
  links_ = *read;
  const WallMicros now = links.layer.clock().wall();
  int traced = 0;
  marks_.reserve(marks_.size() + links_->size());
  iam::IdentityPtr creator;
  for (const links::LinkSummary& link : *links_) {
    if (!creator || creator->id != link.creator) creator = tenant.identity(link.creator);
    if (link.ends > now && creator) marks_[link.node] |= link.takes_uploads ? kUploadLinkMark : kLinkMark;
    if (link.last_arrival == 0 || link.last_arrival <= seen_in(link.node)) continue;
    marks_[link.node] |= kNewMark;
    if (link.creator != request_.identity->id || ++traced > kTracedLinksMax) continue;
    CO_TRY(const auto folders, co_await links.layer.disks.lineage(request_, link.node));
    for (const objects::Entry& folder : folders) marks_[folders_with_news_.emplace_front(folder.state().node())] |= kNewMark;
  }
  co_return Outcome<>();
}

std::string_view Marks::in_whole_disk(const std::string& node) const {
  return node.empty() && request_.bucket.share ? request_.bucket.share->root_node : node;
}

unsigned Marks::marks_of(std::string_view node) const {
  const auto found = marks_.find(node);
  return found == marks_.end() ? 0 : found->second;
}

unsigned Marks::policy_marks(const std::string& path, const metadata::Version& version) {
  if (!readers_) return 0;
  std::size_t asked = 0;
  for (const iam::IdentityPtr& who : readers_->candidates()) {
    if (++asked > kAskedPrincipalsMax) return kUnknownMark;
    if (readers_->admits(who, path, version)) return who ? kPolicyMark : kPublicMark;
  }
  return 0;
}

std::uint64_t Marks::seen_in(std::string_view folder) const {
  if (!seen_) return UINT64_MAX;
  const auto found = std::ranges::find(seen_->seen_folders(), folder, &favorites::SeenFolder::node);
  return found == seen_->seen_folders().end() ? 0 : found->sequence();
}

// A file that somebody has filed elsewhere has been dealt with.
bool Marks::is_new(const objects::Entry& entry) const {
  if (!entry.version().has_arrived_in()) return false;
  const std::string& folder = entry.version().arrived_in();
  return folder == in_whole_disk(entry.state().parent()) && arrival_of(entry) > seen_in(folder);
}

void Marks::add_own(const objects::Entry& entry, json::object& out) {
  if (!is_wanted_) return;
  const bool has_arrived = is_new(entry);
  if (has_arrived) newest_listed_ = std::max(newest_listed_, arrival_of(entry));
  set_marks(marks_of(entry.state().node()) | policy_marks(entry.path(), entry.version()) | (has_arrived ? kNewMark : 0), out);
}

void Marks::add_own(const metadata::JournalEntry& change, json::object& out) {
  if (change.node().deleted()) return;
  const bool has_arrived = seen_ && change.origin().author() == objects::kVisitorAuthor;
  const unsigned by_policy = policy_marks(change.key(), metadata::Version::default_instance());
  set_marks(marks_of(change.node().node()) | by_policy | (has_arrived ? kNewMark : 0), out);
}

task<unsigned> Marks::read_inherited(std::string folder) const {
  if (inherited_.size() > kTracedFoldersMax) co_return kUnknownMark;
  const auto above = co_await service_.layer.disks.lineage(request_, std::move(folder));
  if (!above) co_return kUnknownMark;
  unsigned marks = 0;
  for (const objects::Entry& each : *above) marks |= inherited_from(marks_of(each.state().node()));
  co_return marks;
}

task<json::object> Marks::describe(const objects::Entry& entry) {
  json::object out = entry_json(request_.version_ids, entry);
  if (!is_wanted_) co_return out;
  const metadata::NodeState& state = entry.state();
  const auto share = request_.bucket.share;
  const bool is_outside = state.node().empty() && share && share->is_file;  // the folder of a shared file
  unsigned marks = is_outside ? 0 : marks_of(in_whole_disk(state.node())) | (is_new(entry) ? kNewMark : 0);
  if (!is_outside) marks |= policy_marks(entry.path(), entry.version());
  if (!marks_.empty() && (share || !state.node().empty())) {
    const auto [known, is_first] = inherited_.try_emplace(state.parent(), inherited_from(marks_of({})));
    if (is_first && marks_.size() > marks_.count(std::string_view())) known->second |= co_await read_inherited(state.parent());
    marks |= known->second;
  }
  set_marks(marks | (is_incomplete_ ? kUnknownMark : 0), out);
  co_return out;
}

// The link's own count covers the files that were deleted or moved away unseen.
void Marks::add_unseen(const objects::Entry& folder, json::object& body) const {
  const std::string_view node = in_whole_disk(folder.state().node());
  std::uint64_t newest = newest_listed_;
  if (links_ && !(request_.bucket.share && request_.bucket.share->is_file)) {
    for (const links::LinkSummary& link : *links_) {
      if (link.last_arrival > newest && link.node == node) newest = link.last_arrival;
    }
  }
  if (newest > seen_in(node)) body["unseen"] = objects::revision_text(request_.version_ids, newest);
}

task<Outcome<>> mark_seen(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const objects::Entry folder, co_await service.layer.trees.find(request, ref));
  request.subject = folder.path();
  if (!folder.state().is_folder()) co_return invalid("This is a file, not a folder.");
  const std::string* const text = request.parameter("up_to");
  const auto sequence = text ? objects::parse_revision(request.version_ids, *text) : std::nullopt;
  if (text && !sequence) co_return invalid("'up_to' must be the 'unseen' of a listing, or the 'content' of a file.");
  const std::string node =
      folder.path().empty() && request.bucket.share ? request.bucket.share->root_node : folder.state().node();
  const favorites::Store::Edit edit = [&](favorites::Record& record) {
    record.set_seen_joined(service.layer.disks.invited(request));
    if (sequence) note_seen_folder(record, node, *sequence);
  };
  const favorites::OwnFavorites own(service.layer, service.favorites, request);
  CO_CHECK(co_await own.update(edit));
  co_return co_await request.respond(json::object());
}

}  // namespace gabion::gateway::disk
