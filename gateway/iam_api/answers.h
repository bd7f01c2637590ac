// How entities look in answers, and lists that are given page by page. Elements and their order are those of AWS's models.
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_Types.html
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// Everything inside the entity's element.
void write_fields(s3::XmlWriter& out, const TenantView& tenant, const User& user);
void write_fields(s3::XmlWriter& out, const TenantView& tenant, const Group& group);
void write_fields(s3::XmlWriter& out, const TenantView& tenant, const Role& role);

// A user, group or role.
template <class T>
void write_entity(s3::XmlWriter& out, std::string_view tag, const TenantView& tenant, const T& entity) {
  out.open(tag);
  write_fields(out, tenant, entity);
  out.close(tag);
}

template <class Tags>
void write_tags(s3::XmlWriter& out, const Tags& tags) {
  out.open("Tags");
  for (const Tag& tag : tags) {
    out.open("member");
    out.text("Key", tag.key());
    out.text("Value", tag.value());
    out.close("member");
  }
  out.close("Tags");
}

// The managed policies that somebody has, by their ARNs.
void write_attached(s3::XmlWriter& out, std::string_view list, const google::protobuf::RepeatedPtrField<std::string>& arns);

// Policies travel escaped as in a URL.
void write_document(s3::XmlWriter& out, std::string_view tag, std::string_view document);

// A page of a list in the order of its names: what comes after Marker, MaxItems at most.
class Page {
 public:
  static ApiResult<Page> of(const Call& call);
  // Whether this one belongs to the page. Asked for all in their order.
  bool takes(std::string_view name);
  // IsTruncated, and the Marker for the next page.
  void write_end(s3::XmlWriter& out) const;

 private:
  std::string after_, last_;
  std::size_t left_ = 0;
  bool truncated_ = false;
};

}  // namespace gabion::gateway::iam::api
