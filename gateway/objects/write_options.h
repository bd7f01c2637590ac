// What a caller asks for when it writes an object. Whatever is absent gets the default of the bucket or tenant. Policies see the
// options as the condition keys of the matching S3 headers, so one policy holds for every dialect.
#pragma once

#include <optional>
#include <string>

#include "gateway/objects/acl.h"
#include "gateway/objects/encryption.h"
#include "gateway/objects/stamp.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {

struct WriteOptions {
  WriteOptions() = default;
  // Only these fields count: content_type, headers, user_metadata, tags, link and delete_at_us. On a disk also the node,
  // mtime_ns and mode of `entry`.
  metadata::Version attributes;
  std::optional<metadata::Preconditions> conditions;
  std::optional<std::string> canned_acl;    // a name that Acl::canned() knows
  std::optional<Acl> acl;                   // explicit grants
  std::optional<metadata::Lock> retention;  // its mode and time
  std::optional<bool> legal_hold;
  std::optional<std::string> storage_class;
  EncryptionChoice encryption;
  std::optional<Stamp> replica;  // of a PUT or a new upload: see rules/replicas.h
  bool binds_upload = false;     // of a new upload: it may replace only what meets the conditions now
  bool appendable = false;       // the first piece of an object that will be appended to; the key must be free
  bool absorbs = false;          // on a disk: if the current version has the same bytes, it is not kept
  bool keeps_writer = false;     // the server moves the object: the writer and the link's creator are those of `attributes`
  bool keeps_time = false;       // of a copy or a new upload: modified_us and source are those of `attributes`
  metadata::Cause cause = metadata::CAUSE_PLAIN;  // CAUSE_POST for the upload of a form
};

}  // namespace gabion::gateway::objects
