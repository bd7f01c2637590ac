// Buckets and objects.
#include <fmt/format.h>

#include <vector>

#include "common/span_text.h"
#include "common/typed.h"
#include "server/admin/buckets/inspection_documents.h"
#include "tools/admin/inspection.h"
#include "tools/admin/typed_answer.h"
#include "tools/admin/unfinished.h"

namespace gabion::admin {
namespace {

// With the tenant, the bucket and the key apart.
BucketWish split_bucket_name(BucketWish wish) {
  constexpr std::string_view kScheme = "s3://";
  if (wish.name.starts_with(kScheme)) wish.name.erase(0, kScheme.size());
  if (const std::size_t slash = wish.name.find('/'); slash != std::string::npos && wish.key.empty()) {
    wish.key = wish.name.substr(slash + 1);
    wish.name.resize(slash);
  }
  if (const std::size_t colon = wish.name.find(':'); colon != std::string::npos) {
    wish.tenant = wish.name.substr(0, colon);
    wish.name.erase(0, colon + 1);
  }
  return wish;
}

int not_a_bucket(Session& session, const BucketWish& given) {
  return session.fail(Exit::usage, fmt::format("'{}' is not the name of a bucket", given.name));
}

template <class Response, class Request>
Reply<Response> ask_about_object(Session& session, const BucketWish& given, const doc::Operation<Response, Request>& operation,
                                 Request request = {}) {
  const BucketWish wish = split_bucket_name(given);
  if (wish.key.empty() || wish.name.empty()) return Answer{Exit::usage, "name an object as BUCKET/KEY", {}};
  request.key = wish.key;
  request.version = doc::text_if_set(wish.version);
  return call(session, operation, {wish.tenant, wish.name}, request);
}

std::string object_lines(const boost::json::object& body) {
  const auto info = read_leniently<doc::ObjectInfo>(body);
  std::string pairs;
  for (const auto& [list, each] : {std::pair(info.headers, "header"), {info.metadata, "metadata"}, {info.tags, "tag"}}) {
    for (const auto& [name, value] : list) pairs += fmt::format("{}\t{}={}\n", each, printable(name), printable(value));
  }
  boost::json::object rest;
  for (const auto& member : body) {
    if (!member.value().is_array()) rest.insert(member);
  }
  return lines_of(rest) + pairs;
}

Table shard_table(const Session& session, const doc::ObjectLocation& location) {
  Table table({"OFFSET", "SIZE", "CODE", "BLOCK", "SHARD", "DRIVE", "STATE"});
  table.spare({"BLOCK"});
  for (const doc::LocatedBlock& block : location.items) {
    const auto add = [&](const std::string& shard, const std::string& drive, const std::string& state) {
      table.add(
          {std::to_string(block.offset), session.size(block.bytes), block.code, block.id.value_or("-"), shard, drive, state});
    };
    if (block.shards.empty()) add("-", fmt::format("metadata group {}", location.metadata_group), "ok");
    for (const auto& shard : block.shards) add(std::to_string(shard.index), shard.drive.value_or("-"), doc::word_of(shard.state));
  }
  return table;
}

struct ListedUpload {
  std::string bucket;
  doc::UnfinishedUpload upload;
};

std::string uploads_text(const Session& session, const std::vector<ListedUpload>& uploads) {
  std::uint64_t bytes = 0;
  for (const ListedUpload& each : uploads) bytes += each.upload.bytes;
  return fmt::format("{} unfinished {} of {}", uploads.size(), uploads.size() == 1 ? "upload" : "uploads", session.size(bytes));
}

// The last answer, or the first that failed.
Answer list_uploads(Session& session, const BucketWish& wish, std::vector<ListedUpload>& out) {
  std::vector<std::string> names;
  Answer last;
  if (wish.name.empty()) {
    const auto buckets = call_pages(session, doc::kListBuckets, {wish.tenant});
    last = buckets;
    for (const doc::BucketInfo& bucket : buckets.value.items) {
      if (bucket.upload_bytes != 0U) names.push_back(bucket.name);
    }
  } else {
    names.push_back(wish.name);
  }
  for (const std::string& name : names) {
    const auto uploads = call_pages(session, doc::kListUploads, {wish.tenant, name});
    last = uploads;
    if (last.exit != Exit::ok) break;
    for (const doc::UnfinishedUpload& upload : uploads.value.items) out.push_back({name, upload});
  }
  return last;
}

int show_uploads(Session& session, Answer answer, const std::vector<ListedUpload>& uploads) {
  Table table({"BUCKET", "SIZE", "IDLE", "KEY"});
  answer.body["kind"] = "UploadList";
  boost::json::array& items = answer.body["items"].emplace_array();
  for (const auto& [bucket, upload] : uploads) {
    table.add({bucket, session.size(upload.bytes), span_text(upload.idle_seconds), escaped_text(upload.key)});
    items.emplace_back(doc::to_json(upload)).get_object()["bucket"] = bucket;
  }
  return session.show_table(answer, [&table](const boost::json::object&) { return table; });
}

}  // namespace

// Only the uploads that were listed are aborted, not those that begin meanwhile.
int bucket_abort_uploads(Session& session, const BucketWish& given, const AbortWish& choice) {
  const BucketWish wish = split_bucket_name(given);
  if (!wish.key.empty() || wish.name.empty() != given.name.empty()) return not_a_bucket(session, given);
  std::vector<ListedUpload> all, idle, active;
  const Answer listed = list_uploads(session, wish, all);
  if (listed.exit != Exit::ok) return session.fail(listed);
  for (const ListedUpload& each : all) (each.upload.idle_seconds >= choice.idle_seconds ? idle : active).push_back(each);
  const int shown = show_uploads(session, listed, idle);
  if (all.empty()) session.note("there are no unfinished uploads\n");
  if (!active.empty()) {
    session.note(fmt::format("left out, as they were active in the last {}: {}; --idle 0 includes them\n",
                             span_text(choice.idle_seconds), uploads_text(session, active)));
  }
  if (all.empty() || choice.dry_run) return shown;
  if (idle.empty()) return session.fail(Exit::no_change, "nothing was aborted");
  if (!choice.yes && !session.terminal.confirm(fmt::format("Abort {}? They cannot be resumed.", uploads_text(session, idle)))) {
    return session.fail(Exit::no_change, "nothing was aborted; pass --yes to confirm without a terminal");
  }
  std::vector<ListedUpload> aborted;
  for (const ListedUpload& each : idle) {
    const doc::UploadName name{each.upload.key, each.upload.upload_id};
    const Answer done = answer_to(session, doc::kAbortUpload, {wish.tenant, each.bucket}, name);
    if (done.exit == Exit::not_found) continue;  // it has ended meanwhile
    if (done.exit != Exit::ok) return session.fail(done);
    aborted.push_back(each);
  }
  session.note(fmt::format("aborted {}\n", uploads_text(session, aborted)));
  return shown;
}

int bucket_list(Session& session, const BucketWish& wish) {
  const auto answer = call_pages(session, doc::kListBuckets, {wish.tenant});
  const int shown = show(session, answer, [](const Session& s, const doc::BucketList& list) {
    Table table({"BUCKET", "TYPE", "OBJECTS", "SIZE", "VERSIONING", "CREATED"});
    for (const doc::BucketInfo& bucket : list.items) {
      table.add({bucket.name, bucket.type, count_text(bucket.objects), size_text(s, {bucket.bytes}), bucket.versioning,
                 iso_date(bucket.created.micros)});
    }
    return table;
  });
  note_unfinished_in(session, answer.value.items);
  return shown;
}

int bucket_show(Session& session, const BucketWish& given) {
  const BucketWish wish = split_bucket_name(given);
  if (wish.name.empty() || !wish.key.empty()) return not_a_bucket(session, given);
  return session.show(call(session, doc::kGetBucket, {wish.tenant, wish.name}), lines_of);
}

int bucket_create(Session& session, const BucketWish& given) {
  const BucketWish wish = split_bucket_name(given);
  if (!wish.key.empty()) return not_a_bucket(session, given);
  if (wish.with_key) return bucket_create_with_key(session, wish);
  return session.show(call(session, doc::kCreateBucket, {wish.tenant}, {wish.name, wish.versioning, wish.object_lock}), lines_of);
}

int bucket_remove(Session& session, const BucketWish& given) {
  const BucketWish wish = split_bucket_name(given);
  if (wish.name.empty() || !wish.key.empty()) return not_a_bucket(session, given);
  return session.show(call(session, doc::kDeleteBucket, {wish.tenant, wish.name}), [](const auto&) { return std::string(); });
}

int object_stat(Session& session, const BucketWish& wish) {
  return session.show(ask_about_object(session, wish, doc::kStatObject), object_lines);
}

int object_locate(Session& session, const BucketWish& given) {
  auto all = ask_about_object(session, given, doc::kLocateObject);
  BucketWish wish = given;
  wish.version = all.value.version;
  for (auto next = all.value.next; all.exit == Exit::ok && next;) {
    const auto page = ask_about_object(session, wish, doc::kLocateObject, {"", {}, next});
    if (page.exit != Exit::ok) return session.fail(page);
    for (const auto& item : list_of(page.body, "items")) all.body["items"].as_array().push_back(item);
    next = page.value.next;
  }
  all.body.erase("next");
  return show(session, Reply<doc::ObjectLocation>(Answer(all)), shard_table);
}

}  // namespace gabion::admin
