// Tags of objects and buckets: as XML, as the header x-amz-tagging, and what AWS allows in them. Beyond ASCII all characters are
// taken, where AWS takes letters, digits and spaces of all scripts. Pure.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-tagging.html, .../API/API_PutBucketTagging.html
#pragma once

#include <string>
#include <string_view>

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

inline constexpr int kObjectTagsMax = 10;
inline constexpr int kBucketTagsMax = 50;
inline constexpr std::size_t kTaggingBytesMax = 128 * KiB;  // 50 tags of the longest text, each character escaped

class XmlElement;
class XmlWriter;

// The body of PutObjectTagging and PutBucketTagging. MalformedXML, or InvalidTag for what a tag may not be.
S3Result<TagSet> parse_tagging(std::string body, int tags_max);
// The same for the elements <Tag> inside another one.
S3Result<TagSet> parse_tags(const XmlElement& set, int tags_max);
// "team=storage&stage=test", percent-encoded as a query is. InvalidArgument when it is not that, or has a key twice.
S3Result<TagSet> parse_tag_header(std::string_view header);

// The elements <Tag>.
void write_tags(XmlWriter& xml, const TagSet& tags);
// What GetObjectTagging and GetBucketTagging answer.
std::string tagging_xml(const TagSet& tags);
// The inverse of parse_tag_header().
std::string tag_header(const TagSet& tags);

}  // namespace gabion::gateway::s3
