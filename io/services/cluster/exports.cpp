#include "io/services/cluster/exports.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <variant>

#include "core/base/number_text.h"
#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/contract/cluster/export_record.h"

namespace patronus::api {

// Any operator can write these keys, so one that is no report is skipped.
void put_exports(json::Writer& out, const StateView& store, const Stamp& now) {
  constexpr size_t kExportsMax = 16;
  bool is_first = true;
  const std::string end = end_of_prefix(kExportRecordPrefix);
  store.kv().for_each(kExportNamespace, {kExportRecordPrefix, end}, kExportsMax, [&](const KeyView& one) {
    const auto parsed = json::parse(one.value, {.bytes_max = 1'024});
    const auto* record = std::get_if<picojson::value>(&parsed);
    if (record == nullptr || one.expires_lease_ms == 0 || !is_alphanumeric(one.key, ".-_")) return true;
    const auto number = [&](const char* name) {
      return exact_number(json::text_of(*record, name)).value_or(0);
    };
    const int64_t age_ms =
        std::max<int64_t>(in_ms(kExportRecordLife) - (one.expires_lease_ms - now.lease_ms), 0);
    if (std::exchange(is_first, false)) out.begin_array("exports");
    out.begin_object().field("key", one.key).field("place", json::text_of(*record, "place"));
    out.field("revision", number("revision")).field("age_seconds", age_ms / 1000);
    out.field("lags", age_ms - in_ms(kExportRecordPatience) > number("interval_ms")).end();
    return true;
  });
  if (!is_first) out.end();
}

}  // namespace patronus::api
