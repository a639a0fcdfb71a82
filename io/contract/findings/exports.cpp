#include <string>

#include "io/contract/cluster/export_record.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_exports(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const contract::ExportStatus& one : status.exports) {
    if (!one.lags) continue;
    findings.push_back(
        finding_of(Severity::kWarning, "export_lags", "",
                   "the export to " + one.place + " has not been updated for " +
                       (one.age_seconds > 0 ? plural(one.age_seconds / 60, "minute") : "an unknown period"),
                   {"check that the exporter is running and review its log for errors. Delete the export "
                    "record only if the export has been permanently stopped",
                    "patronusctl state delete " + std::string(kExportNamespace) + " " + one.key, true}));
    findings.back().subject = {contract::SubjectKind::kExport, one.key};
  }
}

}  // namespace patronus::findings
