#include "io/programs/patronusctl/keys/collection_output.h"

#include <utility>
#include <vector>

#include "io/base/percent.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

std::string element_part(const picojson::value& element, const std::string& name) {
  return element.contains(name) ? text_of(element, name) : "(base64) " + text_of(element, name + "_base64");
}

void print_elements(const std::string& type, const picojson::array& elements) {
  using Names = std::vector<std::string>;
  Table rows;
  for (const picojson::value& one : elements) {
    if (type == "hash") rows.push_back({element_part(one, "field"), element_part(one, "value")});
    if (type == "set") rows.push_back({element_part(one, "member")});
    if (type == "zset") rows.push_back({text_of(one, "score"), element_part(one, "member")});
    if (type == "list") rows.push_back({std::to_string(rows.size()), element_part(one, "value")});
    for (const picojson::value& pair : array_of(one, "fields"))
      rows.push_back({text_of(one, "id"), element_part(pair, "field"), element_part(pair, "value")});
  }
  print_table(type == "hash"   ? Names{"FIELD", "VALUE"}
              : type == "set"  ? Names{"MEMBER"}
              : type == "zset" ? Names{"SCORE", "MEMBER"}
              : type == "list" ? Names{"INDEX", "VALUE"}
                               : Names{"ID", "FIELD", "VALUE"},
              rows);
}

}  // namespace

int print_collection(Cluster& cluster, const std::string& path, const HttpReply& first) {
  picojson::value whole = json_of(first);
  picojson::array elements;
  bool has_changed = false;
  for (picojson::value page = whole;;) {
    if (!page.get("elements").is<picojson::array>() || text_of(page, "type") != text_of(whole, "type")) {
      print_error("the " + text_of(whole, "type") + " has changed, and its earlier elements aren't kept");
      return kConflict;
    }
    has_changed = has_changed || text_of(page, "mod_revision") != text_of(whole, "mod_revision");
    for (const picojson::value& element : array_of(page, "elements")) elements.push_back(element);
    if (text_of(page, "cursor") == "-") break;
    const HttpReply reply =
        cluster.ask(get(path + "&limit=1000&cursor=" + percent_encoded(text_of(page, "cursor"))));
    if (reply.status != 200) return explain(reply);
    page = json_of(reply);
  }
  if (has_changed) print_warning("it has changed while it was read, so elements may be missing or repeated");
  if (cluster.format() == Format::kJson) {
    whole.get<picojson::object>()["elements"] = picojson::value(std::move(elements));
    whole.get<picojson::object>().erase("cursor");
    print_line(whole.serialize());
  } else {
    print_elements(text_of(whole, "type"), elements);
  }
  return kOk;
}

}  // namespace patronus::ctl
