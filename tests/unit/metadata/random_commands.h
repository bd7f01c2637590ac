// Random commands that mostly make sense, and the check of what must hold of any state.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "metadata/block_index.pb.h"
#include "metadata/state/apply.h"
#include "metadata/state/stored_usage.h"
#include "metadata/version_log.pb.h"
#include "tests/unit/metadata/commands.h"

namespace gabion::metadata::test {

class RandomCommands {
 public:
  // `versions`: of buckets that keep them, or do so now and then.
  explicit RandomCommands(Rng& rng, bool versions = false) : rng_(rng), versions_(versions) {}

  Command next() {
    Command command = make();
    if (versions_) keep_versions(command);
    command.set_time_us(++time_us_ * 1000 - rng_.below(3000));
    return command;
  }

  // Learns from what a command did.
  void note(const Command& command, const CommandResult& result) {
    if (result.outcome() != APPLIED) return;
    if (command.has_create_bucket()) buckets_.push_back(result.bucket().id());
    if (result.version().manifest() != 0) manifests_.push_back(result.version().manifest());
    if (result.version().sequence() != 0) made_.push_back(result.version().version_id());
    if (command.has_put_object()) last_ = {command.put_object().bucket(), command.put_object().key(), result.version()};
    if (command.has_create_upload()) {
      uploads_.push_back({command.create_upload().bucket(),
                          command.create_upload().upload().key(),
                          command.create_upload().upload().id(),
                          {}});
    }
    if (command.has_keep_block()) note_kept(command.keep_block(), result.manifest());
    if (command.has_put_part()) {
      for (auto& upload : uploads_) {
        if (upload.id == command.put_part().upload_id())
          upload.parts[command.put_part().part().number()] = command.put_part().part().md5();
      }
    }
  }

 private:
  struct KnownUpload {
    BucketId bucket;
    std::string key, id;
    std::map<std::uint32_t, std::string> parts;
  };

  struct Written {
    BucketId bucket = 1;
    std::string key = "none";
    Version version;
  };
  // Of an object whose blocks are deduplicated.
  struct KnownWrite {
    BucketId bucket;
    std::string key, id;
    Manifest manifest;
  };

  BucketId bucket() { return buckets_.empty() ? 1 : buckets_[rng_.below(buckets_.size())]; }
  std::string key() { return std::string(1, static_cast<char>('a' + rng_.below(5))) + (rng_.below(2) == 0 ? "/x" : ""); }
  ManifestId manifest() {
    return manifests_.empty()
               ? 1
               : manifests_[manifests_.size() - 1 - rng_.below(std::min<std::size_t>(manifests_.size(), 12))];
  }
  std::string block() { return "block" + std::to_string(++blocks_); }

  void keep_versions(Command& command) {
    const Versioning versioning = rng_.below(3) == 0 ? VERSIONING_SUSPENDED : VERSIONING_ENABLED;
    if (command.has_put_object()) command.mutable_put_object()->set_versioning(versioning);
    if (command.has_complete_upload()) command.mutable_complete_upload()->set_versioning(versioning);
    if (command.has_rename_object()) command.mutable_rename_object()->set_versioning(versioning);
    if (command.has_delete_object()) choose_version(*command.mutable_delete_object(), versioning);
    if (!command.has_delete_objects()) return;
    for (DeleteObject& object : *command.mutable_delete_objects()->mutable_objects()) choose_version(object, versioning);
  }
  // Most are not of this key, and then nothing goes.
  void choose_version(DeleteObject& object, Versioning versioning) {
    object.set_versioning(versioning);
    if (made_.empty() || rng_.below(4) == 0) return;
    object.set_version_id(made_[made_.size() - 1 - rng_.below(std::min<std::size_t>(made_.size(), 30))]);
  }

  Command make() {
    if (buckets_.empty() || rng_.below(60) == 0) return create_bucket("bucket" + std::to_string(rng_.below(4)));
    switch (rng_.below(20)) {
      case 0: return put(bucket(), key(), "inline");
      case 1:
      case 2: {
        const std::string name = block();
        Command command = put_blocks(bucket(), key(), name, 1000);
        if (rng_.below(3) == 0) {
          command.mutable_put_object()->add_intents()->set_block(etag_bytes(name));
          command.mutable_put_object()->mutable_intents(0)->add_shards(static_cast<std::uint32_t>(rng_.below(6)));
        }
        if (rng_.below(4) == 0) command.mutable_put_object()->mutable_conditions()->set_if_none_match_any(true);
        return command;
      }
      case 3: {
        Version source;
        source.set_manifest(manifest());
        return copy(bucket(), key(), source);
      }
      case 4: return remove(bucket(), key());
      case 5: {
        Command command;
        for (int i = 0; i < 3; ++i) *command.mutable_delete_objects()->add_objects() = remove(bucket(), key()).delete_object();
        return command;
      }
      case 6: return create_upload(bucket(), key(), "upload" + std::to_string(++upload_ids_));
      case 7:
      case 8:
      case 9: return part();
      case 10:
      case 11: return finish_upload();
      case 12: return maintenance();
      case 13: return append(last_.bucket, last_.key, block(), 1000, last_.version.size());
      case 14: {
        const std::string name = key();
        if (name != last_.key) return rename(last_.bucket, last_.key, name, last_.version.sequence());
        return remove(last_.bucket, name);
      }
      case 15:
      case 16:
      case 17:
      case 18: return deduplicated();
      default: return rng_.below(8) == 0 ? delete_bucket("bucket" + std::to_string(rng_.below(4))) : remove(bucket(), key());
    }
  }

  KnownUpload& upload() {
    if (uploads_.empty()) uploads_.push_back({bucket(), key(), "none", {}});
    return uploads_[uploads_.size() - 1 - rng_.below(std::min<std::size_t>(uploads_.size(), 6))];
  }

  Command part() {
    const KnownUpload& target = upload();
    const auto number = static_cast<std::uint32_t>(1 + rng_.below(4));
    if (rng_.below(3) != 0)
      return put_part(target.bucket, target.key, target.id, number, block(),
                      static_cast<std::uint32_t>(rng_.below(2) * 1000));
    Command command = put_part(target.bucket, target.key, target.id, number, block(), 0);
    for (std::size_t i = 1 + rng_.below(2); i > 0; --i) {
      Slice& slice = *command.mutable_put_part()->add_shares();
      slice.set_manifest(manifest());
      slice.set_offset(rng_.below(3) * 500);
      slice.set_length(rng_.below(3) * 500);
    }
    return command;
  }

  Command finish_upload() {
    const KnownUpload& target = upload();
    if (rng_.below(4) == 0) return abort_upload(target.bucket, target.key, target.id);
    std::vector<std::pair<std::uint32_t, std::string>> parts;
    Command command = complete(target.bucket, target.key, target.id, {});
    for (const auto& [number, md5] : target.parts) {
      if (rng_.below(5) == 0) continue;
      CompletedPart& part = *command.mutable_complete_upload()->add_parts();
      part.set_number(number);
      part.set_md5(md5);
    }
    return command;
  }

  void note_kept(const KeepBlock& kept, ManifestId manifest) {
    const auto write = std::find_if(writes_.begin(), writes_.end(), [&](const KnownWrite& w) { return w.id == kept.write(); });
    if (manifest == 0 || write == writes_.end()) return;
    Slice& slice = *write->manifest.add_slices();
    slice.set_manifest(manifest);
    slice.set_length(kept.length());
    write->manifest.set_size(write->manifest.size() + kept.length());
  }

  Command deduplicated() {
    if (writes_.empty() || rng_.below(6) == 0) {
      writes_.push_back({bucket(), key(), etag_bytes("write" + std::to_string(++write_ids_)), {}});
      writes_.back().manifest.set_write(writes_.back().id);
    }
    if (writes_.size() > 5) writes_.erase(writes_.begin());  // nobody ends it
    const auto write = writes_.begin() + static_cast<std::ptrdiff_t>(rng_.below(writes_.size()));
    const std::size_t what = rng_.below(8);
    if (what == 0) return end_writes(*write);
    if (what <= 2 && write->manifest.size() != 0) return commit_write(write);
    return keep(*write);
  }

  Command keep(const KnownWrite& write) {
    Command command;
    KeepBlock& keep = *command.mutable_keep_block();
    keep.set_bucket(write.bucket);
    keep.set_key(write.key);
    keep.set_write(write.id);
    keep.set_place(static_cast<std::uint32_t>(write.manifest.slices_size()));
    const std::size_t content = rng_.below(7);
    keep.set_fingerprint(std::string(32, static_cast<char>('0' + content)));
    keep.set_domain(content < 5 ? "tenant" : "other");
    keep.set_length(1000 + static_cast<std::uint32_t>(content));
    if (rng_.below(3) == 0) return command;
    if (content == 0) {
      *keep.mutable_manifest() = inline_manifest(std::string(1000, '0'));
      return command;
    }
    const std::string name = block();
    *keep.mutable_manifest() = block_manifest(name, keep.length());
    if (rng_.below(4) != 0) return command;
    keep.add_intents()->set_block(etag_bytes(name));
    keep.mutable_intents(0)->add_shards(1);
    return command;
  }

  Command commit_write(std::vector<KnownWrite>::iterator write) {
    Command command;
    if (rng_.below(3) == 0) {
      const KnownUpload& target = upload();
      command = put_part(target.bucket, target.key, target.id, 1, block(), 0);
      *command.mutable_put_part()->mutable_manifest() = std::move(write->manifest);
    } else {
      command = put(write->bucket, write->key, "");
      command.mutable_put_object()->mutable_version()->set_size(write->manifest.size());
      *command.mutable_put_object()->mutable_manifest() = std::move(write->manifest);
    }
    writes_.erase(write);
    return command;
  }

  Command end_writes(const KnownWrite& write) {
    Command command;
    if (rng_.below(4) == 0) {
      command.mutable_drop_slices();
      return command;
    }
    EndWrite& end = *command.mutable_end_write();
    if (rng_.below(2) == 0) end.set_write(write.id);
    else end.set_before_us(time_us_ * 1000 - 100'000);
    end.set_limit(static_cast<std::uint32_t>(1 + rng_.below(10)));
    return command;
  }

  Command maintenance() {
    Command command;
    switch (rng_.below(6)) {
      case 0: command.mutable_confirm_doomed()->add_manifests(manifest()); break;
      case 1: command.mutable_finish_doomed()->add_manifests(manifest()); break;
      case 2:
        command.mutable_trim_journal()->set_before_us(time_us_ * 1000 - 200'000);
        command.mutable_trim_journal()->set_limit(static_cast<std::uint32_t>(rng_.below(50)));
        break;
      case 3: {
        RepairIntent& intent = *command.mutable_add_repairs()->add_intents();
        intent.set_block(etag_bytes("block" + std::to_string(1 + rng_.below(blocks_ + 1))));
        intent.set_manifest(manifest());
        intent.add_shards(static_cast<std::uint32_t>(rng_.below(6)));
        break;
      }
      case 4: {
        // Of the contents that manifests have at first: what was replaced once is refused from then on.
        ReplaceBlocks& replace = *command.mutable_replace_blocks();
        replace.set_manifest(manifest());
        replace.mutable_blocks()->set_data_shards(2);
        replace.mutable_blocks()->set_parity_shards(1);
        Block& fresh = *replace.mutable_blocks()->add_blocks();
        fresh.set_id(etag_bytes(block()));
        fresh.set_length(1000);
        break;
      }
      default:
        command.mutable_finish_repair()->set_block(etag_bytes("block" + std::to_string(1 + rng_.below(blocks_ + 1))));
        command.mutable_finish_repair()->add_shards(static_cast<std::uint32_t>(rng_.below(6)));
        break;
    }
    return command;
  }

  Rng& rng_;
  const bool versions_;
  std::vector<std::string> made_;  // ids of versions
  Written last_;                   // that was put, and may have gone since
  std::uint64_t time_us_ = 1'000'000;
  std::uint64_t blocks_ = 0;
  std::uint64_t upload_ids_ = 0;
  std::vector<BucketId> buckets_;
  std::vector<ManifestId> manifests_;
  std::vector<KnownUpload> uploads_;
  std::uint64_t write_ids_ = 0;
  std::vector<KnownWrite> writes_;
};

template <class Message, class Visit>
void for_each(const KvStore& store, Table table, const std::string& prefix, std::size_t skip, Visit visit) {
  const auto rows = store.iterate(table, keys::successor(prefix));
  for (rows->seek(prefix); rows->valid(); rows->next()) {
    Message message;
    REQUIRE(message.ParseFromArray(rows->value().data() + skip, static_cast<int>(rows->value().size() - skip)));
    visit(std::string(rows->key()), message);
  }
}

inline std::size_t count_rows(const KvStore& store, Table table, const std::string& prefix) {
  std::size_t n = 0;
  const auto rows = store.iterate(table, keys::successor(prefix));
  for (rows->seek(prefix); rows->valid(); rows->next()) ++n;
  return n;
}

// Adds up everything that is stored, and compares.
inline void check_usage(const KvStore& store) {
  std::map<BucketId, std::array<std::uint64_t, 3>> counted;  // bytes, objects, bytes of uploads
  for_each<Version>(store, Table::objects, "", 0, [&](const std::string& row, const Version& version) {
    auto& sums = counted[load_be64(row.data())];
    sums[0] += version.size();
    sums[1] += version.delete_marker() ? 0 : 1;
  });
  std::map<std::uint64_t, BucketId> uploads;
  const auto rows = store.iterate(Table::other, keys::successor(keys::all_uploads()));
  for (rows->seek(keys::all_uploads()); rows->valid(); rows->next()) {
    uploads[apply::decode_upload(rows->value()).value().number] = load_be64(rows->key().data() + 1);
  }
  for_each<Part>(store, Table::other, "p", 0, [&](const std::string& row, const Part& part) {
    auto& sums = counted[uploads.at(load_be64(row.data() + 1))];
    sums[0] += part.size();
    sums[2] += part.size();
  });
  const auto usage = store.iterate(Table::other, keys::successor(keys::all_usage()));
  for (usage->seek(keys::all_usage()); usage->valid(); usage->next()) {
    auto& sums = counted[load_be64(usage->key().data() + 1)];
    for (const StoredClass& stored : decode_usage(usage->value()).value().classes) {
      sums[0] -= stored.bytes;
      sums[1] -= stored.objects;
      sums[2] -= stored.upload_bytes;
    }
  }
  for (const auto& [bucket, left] : counted) {
    CAPTURE(bucket);
    REQUIRE(left == std::array<std::uint64_t, 3>{});
  }
}

// What deduplication is told to store and to save, and that every block is found which a fingerprint names.
inline void check_domains(const KvStore& store, const std::map<ManifestId, Manifest>& manifests,
                          std::map<ManifestId, std::uint64_t>& references) {
  std::map<std::string, std::array<std::uint64_t, 2>> counted;
  for (const auto& [id, manifest] : manifests) {
    if (manifest.fingerprint().empty()) continue;
    auto& sums = counted[manifest.domain()];
    sums[0] += manifest.size();
    sums[1] += (references[id] - 1) * manifest.size();
  }
  std::map<std::string, std::array<std::uint64_t, 2>> told;
  for_each<DeduplicatedBytes>(store, Table::other, keys::all_deduplicated(), 0,
                              [&](const std::string&, const DeduplicatedBytes& bytes) {
                                told[bytes.domain()] = {bytes.stored(), bytes.saved()};
                              });
  REQUIRE(told == counted);
  const auto rows = store.iterate(Table::other, keys::successor(keys::all_blocks_by_fingerprint()));
  for (rows->seek(keys::all_blocks_by_fingerprint()); rows->valid(); rows->next()) {
    const auto named = manifests.find(load_le<std::uint64_t>(rows->value().data()));
    REQUIRE(named != manifests.end());
    REQUIRE(named->second.fingerprint() == rows->key().substr(1));
  }
}

// A complete block index has exactly the blocks on drives that are in the manifests or in the GC queue.
inline void check_block_index(const KvStore& store) {
  BlockIndexState state;
  REQUIRE(state.ParseFromString(store.get(Table::other, keys::block_index_state(), ReadMode::wait).value().value_or("")));
  if (!state.has_epoch()) return;
  std::set<std::string> expected, indexed;
  const auto expect = [&](ManifestId id, const auto& holder) {
    if (holder.tier() != 0) return;
    for (const Block& block : holder.blocks()) expected.insert(keys::indexed_block(block.id(), id));
  };
  for_each<Manifest>(store, Table::manifests, "", 0,
                     [&](const std::string& key, const Manifest& manifest) { expect(load_be64(key.data()), manifest); });
  for_each<Doomed>(store, Table::other, keys::all_doomed(), 0, [&](const std::string&, const Doomed& entry) {
    expect(entry.pinned_as() != 0 ? entry.pinned_as() : entry.manifest(), entry);
  });
  const auto rows = store.iterate(Table::other, keys::successor(keys::all_indexed_blocks()));
  for (rows->seek(keys::all_indexed_blocks()); rows->valid(); rows->next()) indexed.emplace(rows->key());
  REQUIRE(indexed == expected);
}

// Counts every reference by a full scan and compares.
inline void check_references(const KvStore& store) {
  std::map<ManifestId, std::uint64_t> counted;
  std::size_t objects = 0;
  for_each<Version>(store, Table::objects, "", 0, [&](const std::string&, const Version& version) {
    ++objects;
    if (version.manifest() != 0) ++counted[version.manifest()];
  });
  for_each<Part>(store, Table::other, "p", 0, [&](const std::string&, const Part& part) {
    if (part.manifest() != 0) ++counted[part.manifest()];
  });
  for_each<Loan>(store, Table::other, keys::all_loans(), 0,
                 [&](const std::string&, const Loan& loan) { ++counted[loan.manifest()]; });
  for_each<KeptBlock>(store, Table::other, keys::all_kept_blocks(), 0,
                      [&](const std::string&, const KeptBlock& kept) { ++counted[kept.manifest()]; });
  for_each<Manifest>(store, Table::other, keys::all_slices_aside(), 0, [&](const std::string&, const Manifest& aside) {
    for (const Slice& slice : aside.slices()) ++counted[slice.manifest()];
  });
  for_each<VersionLogEntry>(store, Table::other, keys::all_version_logs(), 0, [&](const std::string&, const auto& entry) {
    for (const VersionChange& change : entry.changes()) {
      if (change.version().manifest() != 0) ++counted[change.version().manifest()];
    }
  });
  std::map<ManifestId, Manifest> manifests;
  for_each<Manifest>(store, Table::manifests, "", 0, [&](const std::string& key, const Manifest& manifest) {
    manifests[load_be64(key.data())] = manifest;
    for (const Slice& slice : manifest.slices()) ++counted[slice.manifest()];
  });
  REQUIRE(manifests.size() == counted.size());
  for (const auto& [id, manifest] : manifests) {
    CAPTURE(id);
    const Row stored = store.get(Table::other, keys::references(id), ReadMode::wait).value();
    REQUIRE(counted[id] == (stored ? load_le<std::uint64_t>(stored->data()) : 1));
    for (const Slice& slice : manifest.slices()) {
      REQUIRE(manifests.contains(slice.manifest()));
      REQUIRE(manifests[slice.manifest()].slices_size() == 0);
      REQUIRE(slice.offset() + slice.length() <= manifests[slice.manifest()].size());
    }
  }
  check_domains(store, manifests, counted);
  check_block_index(store);
  std::size_t replaced = 0;
  for (const auto& [id, manifest] : manifests) {
    if (manifest.contents() == 0) continue;
    ++replaced;
    const std::string row_of_name = store.get(Table::other, keys::contents(manifest.contents()), ReadMode::wait).value().value();
    REQUIRE(load_le<std::uint64_t>(row_of_name.data()) == id);
  }
  CHECK(replaced == count_rows(store, Table::other, "C"));
  for_each<RepairIntent>(store, Table::other, keys::all_repairs(), 0,
                         [&](const std::string&, const RepairIntent& intent) { REQUIRE(manifests.contains(intent.manifest())); });
  const std::string row = store.get(Table::other, keys::totals(), ReadMode::wait).value().value();
  const Totals totals = decode_totals(row).value();
  CHECK(totals.objects == objects);
  check_usage(store);
  CHECK(totals.buckets == count_rows(store, Table::other, keys::all_buckets()));
  CHECK(totals.doomed == count_rows(store, Table::other, keys::all_doomed()));
  CHECK(totals.repairs == count_rows(store, Table::other, keys::all_repairs()));
  CHECK(totals.uploads == count_rows(store, Table::other, keys::all_uploads()));
  CHECK(totals.completed == count_rows(store, Table::other, keys::all_completed()));
}

}  // namespace gabion::metadata::test
