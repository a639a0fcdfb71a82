// Random bytes as a file of sites. What is accepted must be importable, and must survive an export unchanged.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/sdwan/tables.h"
#include "io/services/sdwan/table_files.h"
#include "tests/io/services/sdwan/workbook_bytes.h"

namespace {

void require(bool holds) {
  if (!holds) __builtin_trap();
}

void import_and_export(std::string_view bytes) {
  using namespace patronus;
  api::TableFile<ImportSitesOp> file = api::read_sites_file(bytes);
  Tables tables;
  file.op.id = "import00000";
  if (file.errors.empty()) require(tables.apply(file.op, Index{1}, Stamp{1, 1}).outcome == Outcome::kOk);
  (void)api::read_policies_file(bytes, tables);
  for (const bool as_json : {false, true}) {
    const api::TableFile<ImportSitesOp> again = api::read_sites_file(api::sites_file(tables, as_json));
    require(again.errors.empty() && again.op.rows.size() == tables.sites().size());
    const auto plan = tables.plan(again.op);
    require(plan.outcome == Outcome::kOk && plan.steps.empty());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  import_and_export(bytes);
  import_and_export("name,address,interface_type,cost_per_gb,tags,latitude,longitude\n" + bytes);
  import_and_export("address,interface_type,name,tags,cost_per_gb\nh:1,lte," + bytes);
  import_and_export("name,ip,port,line type,networks,gateway,interface\na," + bytes);
  // Random bytes would not pass the checksums of an archive, so they also become each part of a workbook.
  using patronus::test::WorkbookXml;
  const std::string header = patronus::test::xml_row({"name", "address", "type", "cost"});
  const std::string row = "<row><c s='0'><v>1.5</v></c><c t='s'><v>0</v></c><c t='s'><v>0</v></c></row>";
  import_and_export(WorkbookXml{{{"name='a'", header + bytes}}}.bytes());
  import_and_export(WorkbookXml{{{"name='a'", header + row}},
                                "<si><t>" + bytes + "</t></si>",
                                "<numFmt numFmtId='0' formatCode='" + bytes + "'/><cellXfs><xf/></cellXfs>"}
                        .bytes());
  return 0;
}
