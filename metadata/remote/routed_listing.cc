// Pages that go over several ranges: asked for range by range, until they are full or there is nothing more.
#include "metadata/cluster/splits.h"
#include "metadata/remote/routed_asking.h"

namespace gabion::metadata {
namespace {

template <class T>
void append(std::vector<T>& to, std::vector<T> from) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
}

std::size_t entries(const ObjectPage& page) { return page.objects.size() + page.common_prefixes.size(); }
std::size_t entries(const VersionPage& page) { return page.versions.size() + page.common_prefixes.size(); }
std::size_t entries(const UploadPage& page) { return page.uploads.size() + page.common_prefixes.size(); }

void add(ObjectPage& page, ObjectPage next) {
  page.broken_off = next.broken_off && entries(page) == 0;
  if (entries(next) != 0 || page.broken_off) page.last = std::move(next.last);
  append(page.objects, std::move(next.objects));
  append(page.common_prefixes, std::move(next.common_prefixes));
  page.truncated = next.truncated;
}

void add(VersionPage& page, VersionPage next) {
  if (entries(next) != 0) {
    page.next_key_marker = std::move(next.next_key_marker);
    page.next_version_marker = std::move(next.next_version_marker);
  }
  append(page.versions, std::move(next.versions));
  append(page.common_prefixes, std::move(next.common_prefixes));
  page.truncated = next.truncated;
}

void add(UploadPage& page, UploadPage next) {
  if (entries(next) != 0) {
    page.next_key_marker = std::move(next.next_key_marker);
    page.next_upload_id_marker = std::move(next.next_upload_id_marker);
  }
  append(page.uploads, std::move(next.uploads));
  append(page.common_prefixes, std::move(next.common_prefixes));
  page.truncated = next.truncated;
}

// From here on; a common prefix that goes over the boundary of a range is skipped in the next one.
void go_on(ListRequest& request, const ObjectPage& page) {
  if (page.last.empty()) return;
  (request.reverse ? request.before : request.after) = page.last;
  request.broken_off = false;
}
void go_on(ListVersionsRequest& request, const VersionPage& page) {
  if (!page.next_key_marker.empty()) request.key_marker = page.next_key_marker;
  request.version_marker.reset();  // it is of a key in the range before
}
void go_on(ListUploadsRequest& request, const UploadPage& page) {
  if (!page.next_key_marker.empty()) request.key_marker = page.next_key_marker;
  request.upload_id_marker.clear();  // it is of a key in the range before
}

// The rows that a listing has still to go through.
struct ListedRows {
  std::string from, to;
  bool reverse = false;

  const cluster::OwnedRange& next_range(const cluster::RangeTable& table) const {
    if (!reverse) return table.find(from);
    const auto begins_before = [this](const cluster::OwnedRange& range) { return range.start < to; };
    return *std::prev(std::partition_point(table.ranges().begin(), table.ranges().end(), begins_before));
  }
};

template <class Request>
ListedRows rows_between(const Request& request, const std::string& marker, const std::string& before, bool reverse) {
  ListedRows rows{cluster::boundary_at(request.bucket, std::max(request.prefix, marker)),
                  cluster::end_of_rows(request.bucket, request.prefix), reverse};
  if (!before.empty()) rows.to = std::min(rows.to, cluster::boundary_at(request.bucket, before));
  return rows;
}
ListedRows listed_rows(const ListRequest& request) {
  return rows_between(request, request.after, request.before, request.reverse);
}
ListedRows listed_rows(const ListUploadsRequest& request) { return rows_between(request, request.key_marker, {}, false); }
ListedRows listed_rows(const ListVersionsRequest& request) {
  ListedRows rows = rows_between(request, request.reverse ? std::string() : request.key_marker, request.before, request.reverse);
  // Backwards the marker's own key may have versions left.
  if (request.reverse && !request.key_marker.empty()) {
    rows.to = std::min(rows.to, cluster::boundary_at(request.bucket, request.key_marker + '\x01'));
  }
  return rows;
}

}  // namespace

template <class Page, class Request, class Ask>
task<Result<Page>> RoutedMetadata::list(Context ctx, Request request, Ask ask) {
  Page page;
  if (request.limit == 0) co_return page;
  const std::size_t limit = request.limit;
  ListedRows left = listed_rows(request);
  Attempts attempts;
  while (left.from < left.to) {
    const auto held = table();
    const Table& known = *held;
    const cluster::OwnedRange& range = left.next_range(known);
    request.range_from = std::max(range.start, left.from);
    request.range_to = range.end.empty() ? left.to : std::min(range.end, left.to);
    // When the page is full, whether there is more.
    request.limit = entries(page) < limit ? limit - entries(page) : 1;
    Result<Page> next = Error(Errc::moved, "");
    for (std::size_t i = 0; i < range.owners.size() && has_moved(next); ++i) {
      next = co_await ask(group(range.owners[i]), ctx, request);
    }
    if (has_moved(next)) {
      CO_CHECK(co_await look_again(ctx, known, attempts));
      continue;
    }
    if (!next) co_return next;
    if (entries(page) >= limit) page.truncated = entries(*next) != 0 || next->truncated;
    else add(page, *std::move(next));
    if (page.truncated) co_return page;
    go_on(request, page);
    if (left.reverse) left.to = request.range_from;
    else left.from = request.range_to;
  }
  co_return page;
}

task<Result<ObjectPage>> RoutedMetadata::list_objects(Context ctx, ListRequest request) {
  if (table()->single()) {
    auto page = co_await group(kRootGroup).list_objects(ctx, request);
    if (!has_moved(page)) co_return page;
  }
  const auto ask = [](ClusterMetadata& to, Context c, const ListRequest& r) { return to.list_objects(c, r); };
  co_return co_await list<ObjectPage>(ctx, std::move(request), ask);
}

task<Result<VersionPage>> RoutedMetadata::list_versions(Context ctx, ListVersionsRequest request) {
  if (table()->single()) {
    auto page = co_await group(kRootGroup).list_versions(ctx, request);
    if (!has_moved(page)) co_return page;
  }
  const auto ask = [](ClusterMetadata& to, Context c, const ListVersionsRequest& r) { return to.list_versions(c, r); };
  co_return co_await list<VersionPage>(ctx, std::move(request), ask);
}

task<Result<UploadPage>> RoutedMetadata::list_uploads(Context ctx, ListUploadsRequest request) {
  if (table()->single()) {
    auto page = co_await group(kRootGroup).list_uploads(ctx, request);
    if (!has_moved(page)) co_return page;
  }
  const auto ask = [](ClusterMetadata& to, Context c, const ListUploadsRequest& r) { return to.list_uploads(c, r); };
  co_return co_await list<UploadPage>(ctx, std::move(request), ask);
}

}  // namespace gabion::metadata
