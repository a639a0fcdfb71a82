#include "io/programs/patronusctl/commands/keys/key_pages.h"

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

void read_keys(Cluster& cluster, const std::string& ns, std::string* revision,
               const std::function<void(const contract::KeyItem&)>& take, bool shows_progress) {
  KeyProgress progress;
  size_t count = 0;
  std::string cursor;
  do {
    auto request = to(contract::kListKeys, ns).query("meta", "1").query("limit", "1000");
    if (revision != nullptr) request.query("revision", *revision);
    const auto page = attempt(cluster, request.query("cursor", cursor));
    if (page.status == 410) {
      throw Stop{kConflict,
                 "the namespace history is too short for the current write rate; increase it with "
                 "patronusctl namespace set NAMESPACE --history SIZE, or pause writes"};
    }
    if (page.status != 200) throw Stop{explain(page)};
    for (const contract::KeyItem& item : page->items) take(item);
    if (shows_progress) progress.print_if_due(count += page->items.size(), "read");
    cursor = page->cursor;
    if (revision != nullptr) *revision = shown(page->revision);
  } while (!cursor.empty());
}

}  // namespace patronus::ctl
