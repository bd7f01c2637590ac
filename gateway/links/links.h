// Links creates, lists and revokes the share links of a disk. Each call was admitted by Disks::open(). A creator sees and revokes
// its own links, and a manager all links of the disk. Thread-safe. References must outlive the tasks.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/links/rules.h"
#include "gateway/objects/call.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::links {

using objects::Failure;
using objects::Outcome;

struct Service;

inline constexpr WallMicros kDefaultLifetime = 7 * 86'400'000'000ULL;
inline constexpr std::size_t kCodeBytesMin = 6, kCodeBytesMax = 128;
inline constexpr std::size_t kLinksPerCreatorMax = 1000;  // on one disk
// The caps of an upload link that was created without any.
inline constexpr std::uint64_t kDefaultUploadFiles = 1000, kDefaultUploadBytes = 10 * GiB;

inline constexpr s3::ErrorCode kNoSuchLink{"NoSuchLink", 404, "The link does not exist, has expired or was revoked."};
inline constexpr s3::ErrorCode kLinksDisabled{"LinksDisabled", 403, "Share links are turned off on this server (disk.links)."};
inline constexpr s3::ErrorCode kTooManyLinks{"TooManyLinks", 409, "A user can have at most 1000 links on a disk. Revoke some."};
inline constexpr s3::ErrorCode kLinkWouldNotWork{
    "LinkWouldNotWork", 403,
    "A policy allows this to the caller, but not to the visitors of a link. They give no two-factor code and no signature "
    "(aws:MultiFactorAuthPresent, s3:authType, s3:signatureversion), and come by the link's URL (aws:SecureTransport)."};

enum class Access : std::uint8_t { view, download, upload };
std::string_view name_of(Access access);
// Ignores case and surrounding spaces. InvalidArgument.
Outcome<Access> parse_access(std::string_view text);

struct NewLink {
  NewLink() = default;

  objects::NodeRef node;
  Access access = Access::download;
  std::optional<std::string> code;    // case and surrounding spaces do not count
  std::optional<WallMicros> expires;  // absent: kDefaultLifetime or the disk's limit, unless `never_expires`
  bool never_expires = false;
  std::optional<std::uint64_t> max_downloads;         // only with Access::download
  std::optional<std::uint64_t> max_files, max_bytes;  // only with Access::upload
  bool asks_name = false;                             // likewise
  std::string origin;                                 // "https://host:port" of the S3 port; used if disk.url is not set
};

// What is absent stays as it is. An empty inner value removes the code, the expiry or the limit.
struct LinkChange {
  LinkChange() = default;

  std::optional<Access> access;  // only between view and download
  std::optional<std::optional<std::string>> code;
  std::optional<std::optional<WallMicros>> expires;
  std::optional<std::optional<std::uint64_t>> max_downloads;
  std::optional<std::uint64_t> max_files, max_bytes;
};

// Why a link does not work.
enum class Cause : std::uint8_t {
  expired,
  used_up,
  target_deleted,
  creator_deleted,
  creator_disabled,
  creator_removed,
  key_revoked,
  denied,
  disk_rules,
  public_access_block,
  links_off,
};
std::string_view name_of(Cause cause);

struct Death {
  // `why`: a sentence for users; empty for the usual one of the cause.
  explicit Death(Cause of, std::string why = {});

  Cause cause;
  std::string reason;
};

// What a creator or manager is told of a link. It has neither the token nor the code.
struct Link {
  Link() = default;

  std::string id;
  std::string node;                 // as objects::node_text() has it
  std::optional<std::string> path;  // absent: the node is deleted, or the caller may not see it
  std::string former_path;          // without `path`: the last one that is known, if any
  bool is_folder = false;
  Access access = Access::download;
  bool has_code = false;
  bool asks_name = false;
  WallMicros created = 0;
  std::string creator;  // the user's name, or "root"
  std::string creator_display_name;
  bool mine = false;  // the caller is its creator
  std::optional<WallMicros> expires;
  bool expired = false;
  std::optional<Death> death;
  bool depends_on_address = false;  // a policy admits visitors by their address, so one refusal does not show that it is dead
  std::optional<std::uint64_t> max_downloads, max_files, max_bytes;
  std::uint64_t downloads = 0, uploaded_files = 0, uploaded_bytes = 0;
  std::uint64_t wrong_codes = 0;
};

// As the disk API shows it.
boost::json::object to_json(const Link& link);

struct CreatedLink {
  CreatedLink() = default;

  Link link;
  std::string url;  // contains the token: never log it
};

struct LinkPage {
  LinkPage() = default;

  std::vector<Link> links;  // by creator, then the oldest first
  std::string next;         // empty: there is no more
};

struct ReachingLinks {
  ReachingLinks() = default;

  std::vector<Link> managed;  // those that Links::list() shows the caller
  std::size_t others = 0;     // that work
};

struct DiskRules {
  DiskRules() = default;

  objects::LinkRules rules;
  bool may_create = false;  // the caller has a role that they allow
};

class Links {
 public:
  explicit Links(const Service& service) : service_(service) {}

  // The caller is a user or the root of the disk's tenant, and may itself do what the link allows. kLinkNotAllowed by the disk's
  // rules; kLinkWouldNotWork.
  task<Outcome<CreatedLink>> create(const objects::Call& call, const NewLink& wanted) const;
  // At most 1,000 links a page. AccessDenied for a caller that has neither a role nor a link on the disk.
  task<Outcome<LinkPage>> list(const objects::Call& call, const objects::PageQuery& query) const;
  // The links to the first node, and those that show it through the other nodes, which are the folders above it. The caller has
  // found the node, and belongs to the disk's tenant.
  task<Outcome<ReachingLinks>> reaching(const objects::Call& call, std::vector<std::string> nodes) const;
  // These two are for the creator alone, while it may do what the link allows. `origin` is as in NewLink. The URL is empty for a
  // link whose record has no token.
  task<Outcome<CreatedLink>> show(const objects::Call& call, const std::string& id, const std::string& origin) const;
  // The changed link must pass the checks of a new one. It keeps its URL and its counts.
  task<Outcome<Link>> change(const objects::Call& call, const std::string& id, const LinkChange& wanted) const;
  // kNoSuchLink also for a link that the caller may not see.
  task<Outcome<>> revoke(const objects::Call& call, const std::string& id) const;

  // For callers with a role on the disk.
  Outcome<DiskRules> rules(const objects::Call& call) const;
  // For managers. Returns the new rules.
  task<Outcome<DiskRules>> change_rules(objects::Call& call, const RuleChange& change) const;

  const Service& service() const { return service_; }

 private:
  const Service& service_;
};

}  // namespace gabion::gateway::links
