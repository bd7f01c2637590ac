#include "gateway/links/allowance.h"

#include <algorithm>

#include "gateway/links/tokens.h"

namespace gabion::gateway::links {
namespace {

std::uint64_t remainder_of(std::uint64_t limit, std::uint64_t used) { return limit - std::min(limit, used); }

}  // namespace

std::optional<std::uint64_t> downloads_left(const Record& link) {
  return link.has_max_downloads() ? std::optional(remainder_of(link.max_downloads(), link.downloads())) : std::nullopt;
}

std::uint64_t files_left(const Record& link) { return remainder_of(link.max_files(), link.uploaded_files()); }

std::uint64_t bytes_left(const Record& link) { return remainder_of(link.max_bytes(), link.uploaded_bytes()); }

bool is_used_up(const Record& link) {
  return link.right() == Record::UPLOAD ? files_left(link) == 0 || bytes_left(link) == 0 : downloads_left(link) == 0U;
}

bool is_counted(const Record& link, const std::string& key, WallMicros now) {
  return std::ranges::any_of(link.counted(),
                             [&](const CountedDownload& one) { return one.key() == key && one.until_us() > now; });
}

objects::Outcome<> count_download(Record& link, const std::string& key, WallMicros now) {
  if (is_counted(link, key, now)) return {};
  if (downloads_left(link) == 0U) return objects::Failure(kNoDownloadsLeft);
  link.set_downloads(link.downloads() + 1);
  if (key.empty()) return {};
  auto& counted = *link.mutable_counted();
  while (!counted.empty() && (counted.size() >= kResumableMax || counted.Get(0).until_us() <= now)) counted.DeleteSubrange(0, 1);
  CountedDownload& added = *counted.Add();
  added.set_key(key);
  added.set_until_us(now + kSessionLifetime);
  return {};
}

objects::Outcome<> count_upload(Record& link, std::uint64_t files, std::uint64_t bytes) {
  if (files > files_left(link)) return objects::Failure(kUploadLimitReached);
  if (bytes > bytes_left(link)) return objects::Failure(kUploadLimitReached, "The file is larger than the link still accepts.");
  link.set_uploaded_files(link.uploaded_files() + files);
  link.set_uploaded_bytes(link.uploaded_bytes() + bytes);
  return {};
}

void uncount_upload(Record& link, std::uint64_t files, std::uint64_t bytes) {
  link.set_uploaded_files(remainder_of(link.uploaded_files(), files));
  link.set_uploaded_bytes(remainder_of(link.uploaded_bytes(), bytes));
}

}  // namespace gabion::gateway::links
