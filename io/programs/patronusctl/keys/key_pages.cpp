#include "io/programs/patronusctl/keys/key_pages.h"

#include "io/base/percent.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

int read_keys(Cluster& cluster, const std::string& ns, std::string* revision,
              const std::function<void(const picojson::value&)>& take) {
  KeyProgress progress;
  size_t count = 0;
  std::string rest;
  for (std::string cursor; cursor != "-";) {
    const HttpReply reply =
        cluster.ask(get("/api/v1/state/" + percent_encoded(ns) + "?meta=1&limit=1000" + rest));
    if (reply.status == 410) {
      print_error(
          "the keys changed faster than the namespace's history reaches; give it a longer one with "
          "patronusctl namespace set, or pause its writers");
      return kConflict;
    }
    if (reply.status != 200) return explain(reply);
    const picojson::value page = json_of(reply);
    for (const picojson::value& item : array_of(page, "items")) take(item);
    progress.tell(count += array_of(page, "items").size(), "read");
    cursor = text_of(page, "cursor");
    if (revision != nullptr) *revision = text_of(page, "revision");
    rest = "&cursor=" + percent_encoded(cursor) + (revision == nullptr ? "" : "&revision=" + *revision);
  }
  return kOk;
}

}  // namespace patronus::ctl
