// Files of policies. They name sites by their names; an import takes ids too.
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/contract/codec.h"
#include "io/services/sdwan/file_reading.h"
#include "io/services/sdwan/policy_json.h"
#include "io/services/sdwan/table_files.h"

namespace patronus::api {
namespace policy_sheet {
namespace {

enum : uint8_t { kName, kSource, kDestination, kEnabled, kPrefer, kLatency, kJitter, kLoss };
constexpr sheets::Column kColumns[] = {
    {"name", true, "policy policyname"},
    {"source_site", true, "source from"},
    {"destination_site", true, "destination to"},
    {"enabled"},
    {"prefer"},
    {"max_latency_ms", false, "maxlatency", true},
    {"max_jitter_ms", false, "maxjitter", true},
    {"max_packet_loss_pct", false, "maxpacketloss maxloss maxlosspct", true}};

// Replaces ids of sites by their names, and checks the rules of the state. `names` has the earlier policies.
std::vector<FieldFault> complete(ImportedPolicy& policy, const Tables& tables, std::set<std::string>& names) {
  std::vector<FieldFault> faults;
  for (const auto& [field, text] : {std::pair("source_site", &policy.source_site),
                                    std::pair("destination_site", &policy.destination_site)}) {
    const Site* site = tables.site_by_name(*text);
    if (site == nullptr) site = tables.site(*text);
    if (site == nullptr) site = tables.site_by_name(sheets::cleaned(*text));
    if (site == nullptr) faults.push_back({field, "there is no site " + sheets::shown(*text)});
    if (site != nullptr) *text = site->fields.name;
  }
  if (!faults.empty()) return faults;
  if (std::optional<FieldFault> fault = fault_of(with_defaults(policy))) return {std::move(*fault)};
  if (!names.insert(policy.name()).second) faults.push_back({"name", "is there twice"});
  return faults;
}

class Reader {
 public:
  Reader(const sheets::Sheet& sheet, SheetErrors& errors)
      : sheet_(sheet),
        errors_(errors),
        latencies_(sheet, kLatency, "ms", true),
        jitters_(sheet, kJitter, "ms", true),
        losses_(sheet, kLoss, "%", false) {}

  ImportedPolicy read(const sheets::SheetRow& row) {
    ImportedPolicy policy{sheets::text_in(row.cells[kName]), sheets::text_in(row.cells[kSource]),
                          sheets::text_in(row.cells[kDestination]), sheets::boolean_in(row.cells[kEnabled]),
                          preference_of(ascii_lower(sheets::cleaned(row.cells[kPrefer])))};
    if (!policy.enabled && !row.cells[kEnabled].empty())
      errors_.add(row.number, kEnabled, sheets::shown(row.cells[kEnabled]) + " is neither yes nor no");
    if (!policy.prefer && !row.cells[kPrefer].empty())
      errors_.add(row.number, kPrefer,
                  sheets::shown(row.cells[kPrefer]) + " must be score, latency, loss or cost");
    constexpr SheetErrors::Range kMilliseconds{1e3, 0, limits::kThresholdUsMax / 1e3};
    policy.max_latency_us = limit_in(row, kLatency, latencies_, kMilliseconds);
    policy.max_jitter_us = limit_in(row, kJitter, jitters_, kMilliseconds);
    policy.max_loss_ppm = limit_in(row, kLoss, losses_, {1e4, 0, 100});
    return policy;
  }

 private:
  // An empty cell removes the limit.
  ImportedPolicy::Limit limit_in(const sheets::SheetRow& row, size_t column,
                                 const sheets::NumberColumn& numbers, const SheetErrors::Range& range) {
    if (!sheet_.has_column[column]) return std::nullopt;
    const std::optional<int64_t> value = errors_.number(row, column, numbers, range);
    return std::make_optional(value ? std::optional(static_cast<uint32_t>(*value)) : std::nullopt);
  }

  const sheets::Sheet& sheet_;
  SheetErrors& errors_;
  sheets::NumberColumn latencies_;
  sheets::NumberColumn jitters_;
  sheets::NumberColumn losses_;
};

std::string limit_cell(const std::optional<uint32_t>& limit, int decimals) {
  return limit ? sheets::number_cell(*limit, decimals) : "";
}

}  // namespace
}  // namespace policy_sheet

TableFile<ImportPoliciesOp> read_policies_file(std::string_view bytes, const Tables& tables) {
  TableFile<ImportPoliciesOp> file;
  std::set<std::string> names;
  const auto read_item = [&](json::Fields& in) {
    const size_t known = in.errors().size();
    ImportedPolicy& policy = file.op.rows.emplace_back(read_policy_fields(in, limits::kTableNameBytesMax));
    if (in.errors().size() > known) return;
    for (const FieldFault& fault : policy_sheet::complete(policy, tables, names))
      in.error(fault.field, fault.reason);
  };
  const auto read_rows = [&](const sheets::Sheet& sheet, SheetErrors& errors) {
    policy_sheet::Reader reader(sheet, errors);
    for (const sheets::SheetRow& row : sheet.rows) {
      ImportedPolicy& policy = file.op.rows.emplace_back(reader.read(row));
      for (const FieldFault& fault : policy_sheet::complete(policy, tables, names))
        errors.add(row.number, fault.field, fault.reason);
    }
  };
  read_file(
      bytes,
      {"policies", limits::kPoliciesMax, policy_sheet::kColumns, limits::kPoliciesMax, read_item, read_rows},
      file.errors, file.notes);
  return file;
}

std::string policies_file(const Tables& tables, bool as_json) {
  sheets::SheetWriter sheet(policy_sheet::kColumns);
  std::string text = "{\"policies\":[";
  for (const Policy* policy : sorted_by_name(tables.policies())) {
    const PolicyFields& fields = policy->fields;
    const std::string& source = tables.site(fields.source_site)->fields.name;
    const std::string& destination = tables.site(fields.destination_site)->fields.name;
    if (as_json) {
      text += text.ends_with('[') ? "\n" : ",\n";
      text += contract::to_json(policy_body(fields, source, destination));
    } else {
      sheet.add_row({sheets::text_cell(fields.name), sheets::text_cell(source),
                     sheets::text_cell(destination), fields.enabled ? "yes" : "no",
                     std::string(preference_text(fields.prefer)),
                     policy_sheet::limit_cell(fields.max_latency_us, 3),
                     policy_sheet::limit_cell(fields.max_jitter_us, 3),
                     policy_sheet::limit_cell(fields.max_loss_ppm, 4)});
    }
  }
  return as_json ? text + "\n]}\n" : std::move(sheet).finish();
}

}  // namespace patronus::api
