#include "io/contract/findings/exports.h"

#include <string>

#include "core/base/number_text.h"
#include "io/base/json/members.h"
#include "io/contract/cluster/export_record.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_exports(const picojson::value& status, std::vector<Finding>& findings) {
  for (const picojson::value& one : json::array_of(status, "exports")) {
    if (!json::is_true(one, "lags")) continue;
    const std::optional<uint64_t> age = number_in(one, "age_seconds");
    findings.push_back(finding_of(
        Severity::kWarning, "export_lags", "",
        "the " + json::text_of(one, "place") + " has not been brought up to date for " +
            (age ? plural(*age / 60, "minute") : "an unknown time"),
        {"check that the exporter runs; its log says what fails. Only if the export has ended for good",
         "patronusctl state delete " + std::string(kExportNamespace) + " " + json::text_of(one, "key"),
         true}));
  }
}

}  // namespace patronus::findings
