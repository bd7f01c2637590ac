// The values of the object layer that the S3 dialect parses and renders, under their plain names.
#pragma once

#include "gateway/objects/checksums.h"
#include "gateway/objects/layer.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::s3 {

using objects::Acl, objects::AclOf, objects::Grant, objects::Permission, objects::kGrantsMax;
using objects::acl_of_object, objects::decode_acl, objects::group_of_uri, objects::group_uri, objects::parse_permission;
using objects::BucketName, objects::check_key, objects::is_addressable_bucket_name, objects::is_valid_bucket_name;
using objects::ByteRange, objects::KnownBucket, objects::PartToComplete, objects::TagSet, objects::kPartNumberMax;
using objects::can_be_composite, objects::can_be_full_object, objects::document_revision;
using objects::CustomerKey, objects::Encryption, objects::ObjectEncryption, objects::parse_key_id;
using objects::DefaultRetention, objects::lock_mode_name, objects::parse_lock_mode;
using objects::etag_text, objects::keeps_versions, objects::parse_version_text, objects::version_text;
using objects::Ownership, objects::PublicAccessBlock, objects::parse_ownership;
using objects::parse_bucket_name, objects::kKeyBytesMax;

}  // namespace gabion::gateway::s3
