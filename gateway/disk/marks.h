// Marks tells which entries of a response are shared, have a link, or are new to the caller. It reads nothing for each entry of a
// folder. It belongs to one request, which must outlive it.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <forward_list>
#include <string>
#include <string_view>
#include <unordered_map>

#include "gateway/disk/policy_readers.h"
#include "gateway/disk/routes.h"
#include "gateway/favorites/store.h"
#include "gateway/iam/tenant_view.h"
#include "gateway/links/store.h"

namespace gabion::gateway::disk {

class Marks {
 public:
  Marks(const Service& service, const Request& request) : service_(service), request_(request) {}

  // Without the parameter `marks`, nothing gets any. A listing does not fail for its marks: see "unknown" in openapi.json.
  task<Outcome<>> load();

  // These set the member "marks" of `out`, without what the node has from the folders above it.
  void add_own(const objects::Entry& entry, json::object& out);
  void add_own(const metadata::JournalEntry& change, json::object& out);
  // entry_json() with all marks.
  task<json::object> describe(const objects::Entry& entry);
  // After the children of `folder`: sets "unseen" if something is new there.
  void add_unseen(const objects::Entry& folder, json::object& body) const;

 private:
  task<Outcome<>> load_links(const iam::TenantView& tenant);
  void load_members(const iam::TenantView& tenant);
  task<unsigned> read_inherited(std::string folder) const;
  std::string_view in_whole_disk(const std::string& node) const;
  unsigned marks_of(std::string_view node) const;
  unsigned policy_marks(const std::string& path, const metadata::Version& version);
  std::uint64_t seen_in(std::string_view folder) const;
  bool is_new(const objects::Entry& entry) const;

  const Service& service_;
  const Request& request_;
  bool is_wanted_ = false, is_incomplete_ = false;
  std::optional<favorites::Record> seen_;  // absent: nothing is new to this caller
  std::optional<PolicyReaders> readers_;   // absent: the disk has no bucket policy
  // These three own the keys of `marks_`.
  std::shared_ptr<const objects::Members> members_;
  links::LinkSummaries links_;
  std::forward_list<std::string> folders_with_news_;
  boost::unordered_flat_map<std::string_view, unsigned, std::hash<std::string_view>> marks_;  // by node
  std::unordered_map<std::string, unsigned> inherited_;                                       // by parent
  std::uint64_t newest_listed_ = 0;
};

}  // namespace gabion::gateway::disk
