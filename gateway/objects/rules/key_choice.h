// Decides how an object is encrypted, and whether a caller has the key to read one. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// For a new object in Call::bucket: as the caller asks, or else as the bucket says.
task<Outcome<Encryption>> choose_encryption(const Backend& backend, const Call& call, const EncryptionChoice& choice);
// The same, but a file of a disk keeps its named key unless the caller asks for another: browsers and sync clients name none.
task<Outcome<Encryption>> choose_encryption(const Backend& backend, const Call& call, const std::string& key,
                                            const WriteOptions& options);
// For a part: as chosen when the upload was created, with the same key of the client's.
Outcome<Encryption> encryption_of_part(const Backend& backend, const Call& call, const metadata::Upload& upload,
                                       const PartOptions& part);
// InvalidRequest without the client's key that the version needs, or with one that it does not need; AccessDenied with another.
// `owner` is the tenant of its bucket.
Outcome<Encryption> encryption_to_read(const Backend& backend, std::string_view owner, const metadata::Version& version,
                                       const std::optional<CustomerKey>& customer);
// For a version that is described and not read.
Encryption describe_encryption(const Backend& backend, std::string_view owner, const metadata::Version& version);

// Notes it in the version that is to be stored.
void keep_encryption(const Encryption& encryption, metadata::Version& version);
// Whether bytes that are stored one way may be shared by an object that is to be stored the other way.
bool are_alike(const Encryption& one, std::string_view its_owner, const Encryption& other, std::string_view others_owner);
// The key's name for the data store: TENANT#BUCKET or TENANT/NAME#BUCKET, with the bucket's number.
std::string key_name(const metadata::Bucket& bucket, const Encryption& encryption);
// 16 random bytes, in place of an MD5 that must not reveal anything about the content.
std::string opaque_digest(Rng& rng);

}  // namespace gabion::gateway::objects
