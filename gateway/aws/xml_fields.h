// Reading the XML bodies that configure buckets strictly: every element is known, and there as often as S3's schema has it.
// Views: valid while their document lives.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "common/rng.h"
#include "gateway/aws/xml.h"

namespace gabion::gateway::s3 {

using XmlFields = std::multimap<std::string_view, XmlElement>;
using XmlNames = std::initializer_list<std::string_view>;

// MalformedXML, with a message that ends in the reason.
S3Error malformed_xml(std::string_view why);
S3Error unexpected_element(const XmlElement& element, const XmlElement& parent);

// The children of an element by name, in the order of the document. MalformedXML for one that is neither `once` there nor
// `repeated`.
S3Result<XmlFields> fields_of(const XmlElement& element, XmlNames once, XmlNames repeated = {});
// nullptr: there is none.
const XmlElement* find_field(const XmlFields& fields, std::string_view name);
// The text without white space around it.
std::string trimmed_text(const XmlElement& element);

// For an element that came without one.
std::string new_id(Rng& rng);

}  // namespace gabion::gateway::s3
