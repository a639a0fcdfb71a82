#include "io/programs/patronusctl/commands/keys/collection_output.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

void print_elements(const std::string& type, const std::vector<contract::CollectionElement>& elements) {
  using Names = std::vector<std::string>;
  Table rows;
  for (const contract::CollectionElement& one : elements) {
    if (type == "hash") rows.push_back({one.field.shown(), one.value.shown()});
    if (type == "set") rows.push_back({one.member.shown()});
    if (type == "zset") rows.push_back({one.score, one.member.shown()});
    if (type == "list") rows.push_back({std::to_string(rows.size()), one.value.shown()});
    for (const contract::FieldAndValue& pair : one.fields)
      rows.push_back({one.id, pair.field.shown(), pair.value.shown()});
  }
  print_table(type == "hash"   ? Names{"FIELD", "VALUE"}
              : type == "set"  ? Names{"MEMBER"}
              : type == "zset" ? Names{"SCORE", "MEMBER"}
              : type == "list" ? Names{"INDEX", "VALUE"}
                               : Names{"ID", "FIELD", "VALUE"},
              rows);
}

}  // namespace

int print_collection(Cluster& cluster, const Question& question, const HttpReply& first) {
  auto whole = contract::from_json<contract::WholeKey>(first.body);
  std::vector<contract::CollectionElement> elements;
  bool has_changed = false;
  for (contract::WholeKey page = whole;;) {
    if (!page.elements || !*page.elements || page.type != whole.type)
      throw Stop{kConflict,
                 "the " + whole.type + " has changed, and its previous elements are no longer available"};
    has_changed = has_changed || page.mod_revision != whole.mod_revision;
    for (contract::CollectionElement& element : **page.elements) elements.push_back(std::move(element));
    if (!page.cursor || !*page.cursor) break;
    Request<contract::WholeKey, contract::Nothing> next{question};
    page = call(cluster, next.query("limit", "1000").query("cursor", **page.cursor)).result;
  }
  const bool is_truncated =
      std::ranges::any_of(elements, [](const auto& one) { return one.truncated_from.has_value(); });
  whole.elements = std::move(elements);
  whole.cursor.reset();
  cluster.printer().result(contract::to_json(whole), [&] { print_elements(whole.type, **whole.elements); });
  flush_output();
  if (has_changed)
    throw Stop{kConflict,
               "the collection changed while it was being read, so elements may be missing or repeated"};
  if (is_truncated)
    throw Stop{kError, "elements larger than 1.5 MiB are truncated; use a Redis client to read them in full"};
  return kOk;
}

}  // namespace patronus::ctl
