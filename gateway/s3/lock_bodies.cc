#include "gateway/s3/lock_bodies.h"

#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::uint64_t kRetentionDaysMax = 36'500;
constexpr std::uint64_t kYearsMax = 100;
constexpr ErrorCode kIllegalVersioning{"IllegalVersioningConfigurationException", 400,
                                       "The Versioning element must be specified"};
constexpr ErrorCode kInvalidRetentionPeriod{"InvalidRetentionPeriod", 400,
                                            "Default retention period must be a positive integer value"};

// "Enabled" or the other word, exactly; nullopt for anything else.
std::optional<bool> choice(const XmlElement& element, std::string_view yes, std::string_view no) {
  const std::string text = element.text();
  if (text == yes) return true;
  return text == no ? std::optional(false) : std::nullopt;
}

S3Result<std::uint32_t> parse_period(const XmlElement& element, std::uint64_t most) {
  if (!element.exists()) return 0u;
  const std::string text = element.text();
  if (text.starts_with('-') && parse_u64(text.substr(1))) return S3Error(kInvalidRetentionPeriod);
  const auto number = parse_u64(text);
  if (!number) return S3Error(kMalformedXML);
  if (*number == 0) return S3Error(kInvalidRetentionPeriod);
  if (*number > most) return S3Error(kInvalidRetentionPeriod, "The default retention period is too large");
  return static_cast<std::uint32_t>(*number);
}

}  // namespace

S3Result<VersioningBody> parse_versioning(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "VersioningConfiguration"));
  const XmlElement status = document.root().child("Status");
  const XmlElement mfa_delete = document.root().child("MfaDelete");
  if (!status.exists()) return S3Error(kIllegalVersioning);
  const auto enabled = choice(status, "Enabled", "Suspended");
  if (!enabled) return S3Error(kMalformedXML);
  VersioningBody out;
  out.versioning = *enabled ? metadata::VERSIONING_ENABLED : metadata::VERSIONING_SUSPENDED;
  if (!mfa_delete.exists()) return out;
  out.mfa_delete = choice(mfa_delete, "Enabled", "Disabled");
  if (!out.mfa_delete) return S3Error(kMalformedXML);
  return out;
}

S3Result<DefaultRetention> parse_lock_configuration(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "ObjectLockConfiguration"));
  if (document.root().child("ObjectLockEnabled").text() != "Enabled") return S3Error(kMalformedXML);
  DefaultRetention out;
  const XmlElement rule = document.root().child("Rule");
  if (!rule.exists()) return out;
  const XmlElement retention = rule.child("DefaultRetention");
  const auto mode = parse_lock_mode(retention.child("Mode").text());
  const XmlElement days = retention.child("Days"), years = retention.child("Years");
  if (!mode || days.exists() == years.exists()) return S3Error(kMalformedXML);
  out.mode = *mode;
  TRY(out.days, parse_period(days, kRetentionDaysMax));
  TRY(out.years, parse_period(years, kYearsMax));
  return out;
}

std::string lock_configuration_xml(const DefaultRetention& retention) {
  XmlWriter xml("ObjectLockConfiguration");
  xml.text("ObjectLockEnabled", "Enabled");
  if (retention.mode != metadata::LOCK_NONE) {
    xml.open("Rule");
    xml.open("DefaultRetention");
    xml.text("Mode", lock_mode_name(retention.mode));
    xml.number(retention.days != 0 ? "Days" : "Years", retention.days + retention.years);
    xml.close("DefaultRetention");
    xml.close("Rule");
  }
  return std::move(xml).finish();
}

std::optional<metadata::LockMode> parse_lock_mode(std::string_view text) {
  if (text == "GOVERNANCE") return metadata::LOCK_GOVERNANCE;
  return text == "COMPLIANCE" ? std::optional(metadata::LOCK_COMPLIANCE) : std::nullopt;
}

std::string_view lock_mode_name(metadata::LockMode mode) {
  return mode == metadata::LOCK_COMPLIANCE ? "COMPLIANCE" : "GOVERNANCE";
}

S3Result<metadata::Lock> parse_retention(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "Retention"));
  metadata::Lock out;
  if (document.root().children().empty()) return out;
  const auto mode = parse_lock_mode(document.root().child("Mode").text());
  const auto until = parse_iso_date(document.root().child("RetainUntilDate").text());
  if (!mode || !until) return S3Error(kMalformedXML);
  out.set_mode(*mode);
  out.set_until_us(*until);
  return out;
}

S3Result<bool> parse_legal_hold(std::string body) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "LegalHold"));
  const auto on = choice(document.root().child("Status"), "ON", "OFF");
  if (!on) return S3Error(kMalformedXML);
  return *on;
}

}  // namespace gabion::gateway::s3
