#include "maintenance/backup/restore/browsing.h"

#include <memory>
#include <utility>

#include "maintenance/backup/restore/pass.h"
#include "maintenance/backup/restore/source.h"

namespace gabion::backup::restore {
namespace {

constexpr std::size_t kFolderPageEntries = 200;

bool is_within_folder(std::string_view key, std::string_view folder) { return folder.ends_with('/') && key.starts_with(folder); }

// Adds the entry, or the subfolder that contains it. `last` is the key that was listed last.
void add_listed(const repository::Entry& entry, const std::string& prefix, std::string& last, FolderPage& page) {
  if (entry.key == prefix || is_within_folder(entry.key, last)) return;
  page.has_more = page.entries.size() == kFolderPageEntries;
  if (page.has_more) return;
  const std::size_t slash = entry.key.find('/', prefix.size());
  const metadata::Version& version = entry.row.version();
  page.entries.push_back(slash == std::string::npos ? ListedEntry{entry.key, version.size(), version.modified_us()}
                                                    : ListedEntry{entry.key.substr(0, slash + 1)});
  last = page.entries.back().key;
}

}  // namespace

task<Result<FolderPage>> list_folder(const Services& services, Context ctx, Wish wish, std::string after) {
  CO_TRY(const Job job, co_await plan_reading(services, std::move(wish)));
  CO_TRY(const Source source, co_await open_source(services, job, [] { return false; }));
  const SourceBucket& bucket = source.buckets.front();
  if (bucket.id.empty()) co_return Error(Errc::invalid, bucket.problem);
  FolderPage page;
  page.is_disk = metadata::is_disk(bucket.saved.id());
  std::unique_ptr<repository::Reader> reader;
  for (bool is_last = false; !is_last && !page.has_more;) {
    if (services.clock.now() > ctx.deadline) co_return Error(Errc::deadline, "listing this folder of the backup takes too long");
    if (!reader) {
      repository::Query query;
      query.at = job.at_us();
      query.prefix = job.prefix();
      query.after = after.ends_with('/') ? after + '\xff' : after;  // no key contains this byte
      CO_TRY(reader, co_await repository::Reader::open(source.repository, bucket.id, std::move(query)));
    }
    CO_TRY(const repository::Batch batch, co_await reader->next());
    is_last = batch.last;
    if (!batch.damage.empty()) page.is_damaged = true;
    for (const repository::Entry& entry : batch.entries) {
      const bool is_destroyed = entry.purged || source.destroyed.covers(bucket.saved, entry.key, entry.row.version());
      if (is_live_entry(entry) && !is_destroyed) add_listed(entry, job.prefix(), after, page);
    }
    // The rest of a large subfolder is skipped.
    if (!batch.entries.empty() && is_within_folder(batch.entries.back().key, after)) reader.reset();
  }
  co_return page;
}

}  // namespace gabion::backup::restore
