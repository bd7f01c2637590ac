#include "metadata/remote/metadata_service.h"

#include <algorithm>

#include "metadata/remote/rpc_values.h"

namespace gabion::metadata {
namespace {

template <class Value>
task<Result<std::string>> encoded(task<Result<Value>> work) {
  CO_TRY(const Value value, co_await std::move(work));
  co_return wire::encode(value).SerializeAsString();
}

template <class Message>
task<Result<std::string>> serialized(task<Result<Message>> work) {
  CO_TRY(const Message page, co_await std::move(work));
  co_return page.SerializeAsString();
}

ChangePosition position_of(const ReadRequest::OfChanges& of) {
  return of.has_since() ? ChangePosition(of.since()) : std::nullopt;
}

std::size_t limited(std::uint64_t limit) { return static_cast<std::size_t>(std::min(limit, wire::kLimitMax)); }

}  // namespace

task<Result<rpc::Reply>> MetadataService::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header,
                                                 Bytes payload) {
  if (peer.node == NodeId{}) co_return Error(Errc::denied, "only nodes of the cluster may use its metadata");
  Result<std::string> value = Error(Errc::invalid, "a metadata request cannot be decoded");
  GroupId group = kRootGroup;
  const Error nobody(Errc::not_leader, "this node has no replica of that metadata group");
  if (method == rpc::Method::metadata_commit) {
    Command command;
    if (command.ParseFromString(header)) {
      group = command.group();
      Metadata* const member = find_(group);
      if (member != nullptr) value = co_await encoded(member->commit(ctx, std::move(command)));
      else value = nobody;
    }
  } else if (method == rpc::Method::metadata_read) {
    ReadRequest request;
    if (request.ParseFromString(header)) {
      group = request.group();
      ctx.witness = static_cast<std::uint32_t>(peer.node);
      ctx.witness_term = request.witness_term();
      if (request.is_confirmed()) ctx.reads_since = created_;
      Metadata* const member = find_(group);
      if (member != nullptr) value = co_await read(ctx, *member, std::move(request));
      else value = nobody;
    }
  }
  if (value && value->size() > rpc::kPayloadMax) {
    value = Error(Errc::too_large, "the metadata response is too large to send");
  }
  AnswerStatus status;
  if (value) co_return rpc::Reply{status.SerializeAsString(), Bytes::copy_of(*value)};
  status.set_error(static_cast<std::uint32_t>(value.error().code));
  status.set_message(value.error().message);
  status.set_reason(value.error().cause().reason);
  if (value.error().code == Errc::not_leader) status.set_leader(static_cast<std::uint32_t>(leader_(group)));
  co_return rpc::Reply{status.SerializeAsString(), Bytes()};
}

task<Result<std::string>> MetadataService::read(Context ctx, Metadata& member, ReadRequest request) {
  switch (request.what_case()) {
    case ReadRequest::kBucket: co_return co_await encoded(member.bucket(ctx, request.bucket()));
    case ReadRequest::kBuckets: {
      const auto& of = request.bucket_page();
      co_return co_await encoded(member.bucket_page(ctx, of.after(), limited(of.limit())));
    }
    case ReadRequest::kSharing: co_return co_await serialized(member.sharing(ctx, request.group(), request.sharing()));
    case ReadRequest::kTree: co_return co_await serialized(member.tree(ctx, std::move(*request.mutable_tree())));
    case ReadRequest::kTiering: co_return co_await serialized(member.tiering(ctx, request.group(), request.tiering()));
    case ReadRequest::kBlocks: co_return co_await serialized(member.blocks(ctx, request.group(), request.blocks()));
    case ReadRequest::kVersionLog:
      co_return co_await serialized(member.version_log(ctx, std::move(*request.mutable_version_log())));
    case ReadRequest::kChangedBuckets:
      co_return co_await encoded(member.changed_buckets(ctx, request.group(), position_of(request.changed_buckets())));
    case ReadRequest::kDirectoryChanges:
      co_return co_await encoded(member.directory_changes(ctx, position_of(request.directory_changes())));
    case ReadRequest::kDocument:
      co_return co_await encoded(member.document(ctx, request.document().bucket(), request.document().kind()));
    case ReadRequest::kObject: {
      const auto& of = request.object();
      const auto with = of.with_manifest() ? Metadata::With::manifest : Metadata::With::version;
      if (of.has_version_id()) co_return co_await encoded(member.version(ctx, of.bucket(), of.key(), of.version_id(), with));
      co_return co_await encoded(member.object(ctx, of.bucket(), of.key(), with));
    }
    case ReadRequest::kManifest: co_return co_await encoded(member.manifest(ctx, request.group(), request.manifest()));
    case ReadRequest::kClusterState: co_return co_await encoded(member.cluster_state(ctx));
    case ReadRequest::kRevisions: co_return co_await encoded(member.revisions(ctx));
    case ReadRequest::kStatistics: co_return co_await encoded(member.statistics(ctx));
    default: co_return co_await read_page(ctx, member, std::move(request));
  }
}

task<Result<std::string>> MetadataService::read_page(Context ctx, Metadata& member, ReadRequest request) {
  switch (request.what_case()) {
    case ReadRequest::kObjects: {
      const auto& of = request.objects();
      ListRequest list{of.bucket(), of.prefix(), of.delimiter(), of.after(), limited(of.limit()),
                       of.range_from(), of.range_to(), of.broken_off(), of.before(), of.reverse(), of.exact_after(),
                       of.attributes()};
      co_return co_await encoded(member.list_objects(ctx, std::move(list)));
    }
    case ReadRequest::kOwnedBuckets: {
      const auto& of = request.owned_buckets();
      co_return co_await encoded(member.owned_buckets(ctx, {of.owner(), of.prefix(), of.after(), limited(of.limit())}));
    }
    case ReadRequest::kVersions: {
      const auto& of = request.versions();
      ListVersionsRequest list{of.bucket(), of.prefix(), of.delimiter(), of.key_marker(), std::nullopt, limited(of.limit()),
                               of.range_from(), of.range_to(), of.before(), of.reverse(), of.attributes()};
      if (of.has_version_marker()) list.version_marker = of.version_marker();
      co_return co_await encoded(member.list_versions(ctx, std::move(list)));
    }
    case ReadRequest::kUsage: {
      const auto& of = request.usage();
      co_return co_await encoded(member.usage(ctx, request.group(), {of.bucket(), of.writer()}, limited(of.limit())));
    }
    case ReadRequest::kUploads: {
      const auto& of = request.uploads();
      ListUploadsRequest list{of.bucket(),     of.prefix(),           of.delimiter(),
                              of.key_marker(), of.upload_id_marker(), limited(of.limit()),
                              of.range_from(), of.range_to()};
      co_return co_await encoded(member.list_uploads(ctx, std::move(list)));
    }
    case ReadRequest::kParts: {
      const auto& of = request.parts();
      co_return co_await encoded(
          member.list_parts(ctx, of.bucket(), of.key(), of.upload_id(), of.after(), limited(of.limit())));
    }
    case ReadRequest::kJournal: {
      const auto& of = request.journal();
      co_return co_await encoded(member.journal(ctx, request.group(), of.bucket(), of.after(), limited(of.limit())));
    }
    case ReadRequest::kRepairs: {
      const auto& of = request.repairs();
      co_return co_await encoded(member.repairs(ctx, request.group(), of.after_block(), limited(of.limit())));
    }
    case ReadRequest::kDoomed: {
      const auto& of = request.doomed();
      co_return co_await encoded(member.doomed(ctx, request.group(), of.after(), limited(of.limit())));
    }
    case ReadRequest::kManifests: {
      const auto& of = request.manifests();
      co_return co_await encoded(member.manifests(ctx, request.group(), of.after(), limited(of.limit())));
    }
    case ReadRequest::kRecords: {
      const auto& of = request.records();
      co_return co_await encoded(member.records(ctx, {of.after(), of.began()}, limited(of.limit())));
    }
    case ReadRequest::kCounts: {
      const auto& of = request.counts();
      CountRequest counts{{of.buckets().begin(), of.buckets().end()}, of.range_from()};
      co_return co_await encoded(member.counts(ctx, std::move(counts)));
    }
    case ReadRequest::kExpired: {
      const auto& of = request.expired();
      ExpiredRequest expired{{of.after_row(), of.after_order()}, of.until(), limited(of.limit())};
      co_return co_await encoded(member.expired(ctx, request.group(), std::move(expired)));
    }
    case ReadRequest::kLive: {
      const auto& ids = request.live().ids();
      co_return co_await encoded(member.live_manifests(ctx, request.group(), {ids.begin(), ids.end()}));
    }
    default: co_return Error(Errc::invalid, "unknown metadata request type");
  }
}

}  // namespace gabion::metadata
