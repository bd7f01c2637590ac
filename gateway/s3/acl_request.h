// The ACL that a request asks for: a canned one (x-amz-acl), grants in headers (x-amz-grant-read: id="acme"), or a body.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html#setting-acls,
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectAcl.html
#pragma once

#include <string>
#include <string_view>

#include "gateway/aws/xml.h"
#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

bool has_acl_headers(const Request& request);
// Of a request that has such headers. `owner` is that of the bucket or object which gets the ACL.
S3Result<Acl> read_acl_headers(const Service& service, const Request& request, AclOf of, std::string_view owner,
                               std::string_view bucket_owner);
// An AccessControlPolicy of something that `owner` owns, and goes on owning. MalformedACLError, or InvalidArgument for a grantee
// that there is not.
S3Result<Acl> parse_acl(const CredentialSource& tenants, std::string body, std::string_view owner);

// A list of <Grant>, as bodies have it: AccessControlList, TargetGrants.
S3Result<Acl> parse_grants(const CredentialSource& tenants, const XmlElement& list);
void write_grants(XmlWriter& xml, const Acl& acl);

}  // namespace gabion::gateway::s3
