#include <string>

#include "io/contract/cluster/export_record.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_exports(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const contract::ExportStatus& one : status.exports) {
    if (!one.lags) continue;
    findings.push_back(finding_of(
        Severity::kWarning, "export_lags", "",
        "the " + one.place + " has not been brought up to date for " +
            (one.age_seconds > 0 ? plural(one.age_seconds / 60, "minute") : "an unknown time"),
        {"check that the exporter runs; its log says what fails. Only if the export has ended for good",
         "patronusctl state delete " + std::string(kExportNamespace) + " " + one.key, true}));
    findings.back().subject = {contract::SubjectKind::kExport, one.key};
  }
}

}  // namespace patronus::findings
