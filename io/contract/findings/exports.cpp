#include <string>

#include "io/contract/cluster/export_record.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_exports(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const contract::ExportStatus& exporter : status.exports) {
    if (!exporter.lags) continue;
    findings.push_back(finding_of(
        Severity::kWarning, "export_lags", "",
        "the export to " + exporter.place + " has not been updated for " +
            (exporter.age_seconds > 0 ? plural(exporter.age_seconds / 60, "minute") : "an unknown period"),
        {"check that the exporter is running and review its log for errors. Delete the export "
         "record only if the export has been permanently stopped",
         "patronusctl state delete " + std::string(kExportNamespace) + " " + exporter.key, true}));
    findings.back().subject = {contract::SubjectKind::kExport, exporter.key};
  }
}

}  // namespace patronus::findings
