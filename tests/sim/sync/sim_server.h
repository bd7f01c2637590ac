// A disk on the server: conditional changes, a change feed that can expire, a trash, histories, moves from another disk, and
// restores from a snapshot or a backup.
#pragma once

#include "client/sync/feed.h"
#include "client/sync/jobs.h"
#include "tests/sim/sync/model.h"

namespace gabion::sync::sim {

class SimServer final : public Replica {
 public:
  explicit SimServer(Environment& environment) : environment_(environment) { nodes.all.front().id = kRootId; }

  void create(Number parent, const std::string& name, Kind kind, Token token) override {
    Node& node = add(new_id(), parent, name, kind);
    if (kind == Kind::file) set_user_content(node, token);
    publish(node);
  }
  void write(Number file, Token token, How) override {
    set_user_content(*nodes.find(file), token);
    publish(*nodes.find(file));
  }
  void set_attributes(Number file, Attributes attributes) override {
    Node& node = *nodes.find(file);
    node.stamp.attributes = attributes;
    if (node.revision % 2 == 0) node.content = sequence_ + 1;  // as a server before feature level 2 does
    publish(node);
  }
  void move(Number number, Number parent, const std::string& name) override {
    Node& node = *nodes.find(number);
    node.parent = parent;
    node.name = name;
    publish(node);
  }
  void remove(Number number) override {
    trash_.push_back(*nodes.find(number));
    feed_.push_back(describe(trash_.back()));
    feed_.back().deleted = true;
    feed_.back().moved_away = moves_away;
    nodes.erase(number);
  }
  // Returns the token of what came back from the trash.
  Token undelete() {
    if (trash_.empty()) return 0;
    Node node = trash_[environment_.below(trash_.size())];
    if (!nodes.find(node.parent) || nodes.at(node.parent, node.name) || with_id(node.id)) return 0;
    publish(nodes.all.emplace_back(std::move(node)));
    return nodes.all.back().token;
  }

  // As S3 does: the same bytes, as another content and without a digest.
  void rewrite(Number file) {
    Node& node = *nodes.find(file);
    node.content = sequence_ + 1;
    node.has_digest = false;
    publish(node);
  }
  // Whether neither the node nor a folder above it has changed since the cursor.
  bool was_seen(Number number, const std::string& cursor) {
    const Node& node = *nodes.find(number);
    return number == kTop || (node.position <= std::stoul(cursor) % kEpoch && was_seen(node.parent, cursor));
  }
  bool holds_lock(Number number) { return nodes.find(locked) != nullptr && nodes.is_within(locked, number); }

  // The request of a client, with the content that it has read.
  Result<JobOutput> apply(const Job& job, Token token) {
    if (job.action == Job::Action::move_in) return move_in(job);
    Error refused(Errc::conflict, "refused");
    Node* node = with_id(job.node);
    const Node* parent = with_id(job.parent);
    const bool creates = job.revision.empty();
    if (creates ? node != nullptr : node == nullptr || (job.revision != "*" && job.revision != std::to_string(node->revision))) {
      return refused;
    }
    if (!job.seen.empty() && !was_seen(node->number, job.seen)) return refused;
    if (!creates && holds_lock(node->number)) return Error(Errc::invalid, "locked");
    if (creates || job.action == Job::Action::move) {
      if (!parent || nodes.at(parent->number, job.name) || (node && nodes.is_within(parent->number, node->number)))
        return refused;
    }
    if (job.action == Job::Action::move) {
      move(node->number, parent->number, job.name);
    } else if (job.action == Job::Action::remove) {
      if (nodes.has_children(node->number)) return refused;
      Node& folder = *nodes.find(node->parent);
      const Number above = folder.number;
      const bool moved_away = std::exchange(moves_away, job.moves_away);
      remove(node->number);
      moves_away = moved_away;
      ++deletions;
      // An implied folder becomes explicit when the disk API removes its last child.
      if (above != kTop && !nodes.has_children(above) && environment_.chance(30)) publish(*nodes.find(above));
    } else {
      if (is_full && job.file.kind == Kind::file) return Error(Errc::exhausted, "quota");
      if (creates) node = &add(job.node, parent->number, job.name, job.file.kind);
      if (node->kind == Kind::file) {
        set_content(*node, token, job.file.stamp.size, job.file.stamp.attributes);
        ++transfers;
      }
      publish(*node);
    }
    return JobOutput();
  }

  const Node* download(const Job& job) {
    const Node* node = nodes.resolve(job.path);
    ++transfers;
    if (const auto old = versions_.find(job.revision); old != versions_.end() && !job.compared_digest.empty())
      return &old->second;
    return node != nullptr && node->id == job.node && std::to_string(node->content) == job.content ? node : nullptr;
  }

  ListingPage list(const std::string& after) {
    std::vector<const Node*> sorted;
    for (const Node& node : nodes.all) {
      if (node.number != kTop && node.id > after) sorted.push_back(&node);
    }
    std::ranges::sort(sorted, {}, &Node::id);
    ListingPage page{{}, {}, head()};
    const std::size_t count = std::min(sorted.size(), 1 + environment_.below(6));
    page.nodes.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
      page.nodes.push_back(describe(*sorted[i]));
      page.nodes.back().stored_us = sorted[i]->stamp.ctime_ns / 1000;
    }
    if (count < sorted.size()) page.next = page.nodes.back().id;
    return page;
  }

  FeedPage changes(const std::string& cursor) {
    FeedPage page;
    const std::size_t position = std::stoul(cursor);
    if (position / kEpoch != epoch_) page.refusal = FeedPage::Refusal::foreign;
    page.restore = restore_point(cursor);
    if (position / kEpoch == epoch_ && position % kEpoch < trimmed_) page.refusal = FeedPage::Refusal::expired;
    if (page.refusal != FeedPage::Refusal::none) return page;
    std::size_t end = std::min(feed_.size(), position % kEpoch + 1 + environment_.below(12));
    if (is_share) {
      const std::size_t crossing = position % kEpoch / kChangesPerCrossing * kChangesPerCrossing + kChangesPerCrossing - 1;
      if (crossing == position % kEpoch && crossing < end) page.refusal = FeedPage::Refusal::list_again;
      end = std::min(end, crossing);
    }
    page.changes.assign(feed_.begin() + static_cast<std::ptrdiff_t>(position % kEpoch),
                        feed_.begin() + static_cast<std::ptrdiff_t>(end));
    page.cursor = std::to_string(epoch_ * kEpoch + end);
    page.more = end < feed_.size();
    return page;
  }

  std::string head() const { return std::to_string(epoch_ * kEpoch + feed_.size()); }
  std::string new_id() { return std::to_string(environment_.below(10)) + std::to_string(++environment_.numbers); }
  // Tells the clients something that is not true.
  void announce(RemoteNode node) { feed_.push_back(std::move(node)); }
  void trim_feed() { trimmed_ = feed_.size(); }
  bool was_restored() const { return epoch_ != 0; }
  void restore(const Nodes& snapshot) {
    nodes = snapshot;
    trash_.clear();
    point_.reset();
    histories_.clear();
    ++epoch_;
  }

  // From a backup, so that the clients learn what has become of the later changes.
  void recover(const Nodes& backup, RestorePoint::Later later) {
    restore(recovered_ = backup);
    point_ = RestorePoint{later, true, head()};
  }

  std::optional<RestorePoint> restore_point(const std::string& cursor) const {
    return std::stoul(cursor) / kEpoch == epoch_ ? std::nullopt : point_;
  }

  // The client uses only the first state of each node.
  FeedPage states_before(const std::string& cursor) {
    FeedPage page = changes(cursor);
    std::swap(nodes, recovered_);
    for (RemoteNode& change : page.changes) {
      change.deleted = true;
      if (const Node* node = with_id(change.id)) change = describe(*node);
    }
    std::swap(nodes, recovered_);
    return page;
  }

  std::vector<RemoteNode> history(const std::string& path) {
    const Node* node = nodes.resolve(path);
    return node != nullptr ? histories_[node->id] : std::vector<RemoteNode>();
  }

  SimServer* other_disk = nullptr;  // from which it can move files
  bool is_full = false;
  bool is_share = false;  // then some changes can only be learned from a listing
  int deletions = 0;      // by clients
  int transfers = 0;
  Number locked = kNone;    // through WebDAV
  bool moves_away = false;  // what is removed goes to another disk
  bool keeps_versions = false;
  std::vector<std::string> approvals;  // all computers are one person's

 private:
  static constexpr std::size_t kEpoch = 100000;
  static constexpr std::size_t kChangesPerCrossing = 7;

  Result<JobOutput> move_in(const Job& job) {
    const Node *original = other_disk != nullptr ? other_disk->with_id(job.source_node) : nullptr, *parent = with_id(job.parent);
    if (!original || !parent || with_id(job.node) || nodes.at(parent->number, job.name))
      return Error(Errc::denied, "cannot move");
    Node& copy = add(job.node, parent->number, job.name, Kind::file);
    for (const RemoteNode& version : other_disk->histories_[original->id]) {
      if (version.digest.empty() || version.content == std::to_string(original->content)) continue;
      set_content(copy, std::stoi(version.digest), version.size, version.attributes);
      publish(copy);
    }
    set_content(copy, original->token, original->stamp.size, original->stamp.attributes);
    copy.has_digest = original->has_digest;
    publish(copy);
    other_disk->moves_away = true;
    other_disk->remove(original->number);
    other_disk->moves_away = false;
    return JobOutput();
  }

  Node* with_id(const std::string& id) {
    const auto found = std::ranges::find(nodes.all, id, &Node::id);
    return found == nodes.all.end() ? nullptr : &*found;
  }
  Node& add(const std::string& id, Number parent, const std::string& name, Kind kind) {
    return nodes.all.emplace_back(Node{++environment_.numbers, parent, name, kind, 0, {}, id});
  }
  void set_content(Node& node, Token token, std::uint64_t size, Attributes attributes) const {
    if (node.token != token || !node.has_digest) node.content = sequence_ + 1;
    node.token = token;
    node.stamp.size = size;
    node.stamp.attributes = attributes;
    node.stamp.ctime_ns = environment_.wall_ns();
    node.has_digest = true;
  }
  void set_user_content(Node& node, Token token) {
    const bool keeps_size = node.token != 0 && environment_.sizes_repeat && environment_.chance(50);
    set_content(node, token, keeps_size ? node.stamp.size : static_cast<std::uint64_t>(token),
                {environment_.wall_ns() + 1, false});
    node.has_digest = environment_.chance(50);
  }
  RemoteNode describe(const Node& node) {
    return {node.id,
            nodes.find(node.parent)->id,
            node.name,
            node.kind,
            false,
            std::to_string(node.revision),
            std::to_string(node.content),
            node.has_digest ? std::to_string(node.token) : "",
            node.stamp.size,
            node.stamp.attributes};
  }
  void publish(Node& node) {
    node.revision = ++sequence_;
    feed_.push_back(describe(node));
    node.position = feed_.size();
    if (node.kind == Kind::file) histories_[node.id].push_back(feed_.back());
    if (keeps_versions) versions_[std::to_string(node.revision)] = node;
  }

  Environment& environment_;
  std::vector<RemoteNode> feed_;
  std::vector<Node> trash_;
  std::map<std::string, Node> versions_;                      // by revision
  std::map<std::string, std::vector<RemoteNode>> histories_;  // by id
  Nodes recovered_;
  std::optional<RestorePoint> point_;
  std::size_t epoch_ = 0;
  std::size_t trimmed_ = 0;
  int sequence_ = 0;
};

}  // namespace gabion::sync::sim
