#include "io/programs/patronusctl/backups/restore_report.h"

#include "io/programs/patronusctl/base/shown.h"

namespace patronus::ctl {
namespace {

void print_section(const std::string& heading, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  print_line("");
  print_line(heading);
  for (const std::string& line : lines) print_line("  " + line);
}

}  // namespace

void RestoreReport::print(Printer printer) {
  printer.result(contract::to_json(*this), [&] {
    Rows rows{{"restored", "cluster " + lost_cluster_id + " from " + target},
              {"as of", shown(at) + ", revision " + shown(revision) + " (keys: " + shown(summary.keys) +
                            ", users: " + shown(summary.users) + ")"}};
    if (!node.empty()) {
      rows.emplace_back("database", "Litestream's copy from node " + node);
      rows.emplace_back("keys as of", state_revision ? shown(keys_at) + ", revision " + shown(state_revision)
                                                     : "none were restored");
    }
    rows.emplace_back("new cluster id", cluster_id);
    for (const WrittenFile& file : files) rows.emplace_back("written", file.path + ": " + file.what);
    print_rows(rows);
    print_credentials();
  });
}

void RestoreReport::print_credentials() const {
  print_section("These later revocations were applied:", revoked);
  print_section("These later revocations were NOT applied, so the access is back:", kept);
  std::vector<std::string> lines;
  lines.reserve(tokens.size());
  for (const IssuedToken& issued : tokens) lines.push_back(issued.app + "  " + issued.token);
  print_section("These removed applications are back, with new tokens that are shown only once:", lines);
  print_section("Review these items:", to_review);
}

void RestoreReport::print_next_step(const std::string& directory) const {
  print_line("");
  print_line("start patronusd with PATRONUS_DATA_DIR=" + directory + " as the first node of new cluster " +
             cluster_id + ", then start the other nodes with empty data directories so that they join");
  if (summary.sessions == 0) print_line("all users must log in again; accounts and passwords are preserved");
}

}  // namespace patronus::ctl
