#include "io/services/backups/offsite/mailbox.h"

#include <algorithm>

#include "io/base/json/fields.h"
#include "io/base/json/json.h"
#include "io/base/json/writer.h"
#include "io/contract/codec.h"
#include "io/services/backups/offsite/limits.h"

namespace patronus::backup {
namespace {

constexpr int64_t kFormat = 1;

struct RequestsFile {
  BODY();
  Requests value;
  ROW("now", value.now, kWhole);
  ROW("verify", value.verify, kWhole);
  ROW("now_revision", value.now_revision, kWhole);
  ROW("now_asked_ms", value.now_asked_ms, kWhole);
};

struct VerifyOutput {
  BODY();
  std::vector<VerifyReport> FIELD_AS("verified", value, kPerTarget);
};

void cut(std::initializer_list<std::string*> texts, size_t bytes_max = kTextMax) {
  for (std::string* text : texts) text->resize(std::min(text->size(), bytes_max));
}

template <typename Message>
std::string with_format(const Message& message) {
  std::string text;
  json::Writer out(text);
  contract::write_fields(out.begin_object().field("format", kFormat), contract::table_of<Message>(),
                         &message);
  out.finish();
  return text;
}

// Nullopt if the text isn't valid JSON in this format, or has fields that the table lacks.
template <typename Value>
std::optional<Value> decode(std::string_view text) {
  const json::ParseLimits bounds{
      .bytes_max = limits::kBackupReportBytesMax, .depth_max = 8, .members_max = 1'000};
  auto parsed = json::parse(text, bounds);
  const auto* value = parsed.if_ok();
  if (value == nullptr) return std::nullopt;
  json::Fields in(*value);
  Value got;
  if (in.required_int("format", kFormat, kFormat) != kFormat) return std::nullopt;
  contract::read_fields(in, contract::table_of<Value>(), &got);
  if (!in.finish()) return std::nullopt;
  return got;
}

}  // namespace

std::string mailbox_of(const std::string& database) {
  const size_t slash = database.rfind('/');
  const size_t name = slash == std::string::npos ? 0 : slash + 1;
  return database.substr(0, name) + "." + database.substr(name) + "-backup";
}

std::string report_path(const std::string& mailbox) { return mailbox + "/report.json"; }
std::string requests_path(const std::string& mailbox) { return mailbox + "/requests.json"; }

std::string encode(const Report& report) {
  Report brief = report;
  cut({&brief.node, &brief.cluster, &brief.detail, &brief.now_fault});
  for (TargetReport& target : brief.targets) {
    cut({&target.name, &target.generation});
    cut({&target.url}, kUrlMax);
  }
  for (VerifyReport& one : brief.verified) cut({&one.target, &one.detail});
  return with_format(brief);
}

std::string encode(const Requests& requests) { return with_format(RequestsFile{requests}); }

std::string encode(const std::vector<VerifyReport>& verified) {
  VerifyOutput output{verified};
  for (VerifyReport& one : output.value) cut({&one.target, &one.detail});
  return with_format(output);
}

std::optional<Report> decode_report(std::string_view text) { return decode<Report>(text); }

std::optional<Requests> decode_requests(std::string_view text) {
  const auto read = decode<RequestsFile>(text);
  return read ? std::optional(read->value) : std::nullopt;
}

std::optional<std::vector<VerifyReport>> decode_verified(std::string_view text) {
  const auto read = decode<VerifyOutput>(text);
  return read ? std::optional(read->value) : std::nullopt;
}

}  // namespace patronus::backup
