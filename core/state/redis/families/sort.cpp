// SORT.
#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/state/redis/families/sorted_sets.h"
#include "core/state/redis/stored_string.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

struct SortOptions {
  bool is_descending = false;
  bool is_alpha = false;
  bool keeps_order = false;
  int64_t offset = 0;
  int64_t count = -1;
  std::optional<std::string_view> by = {};
  std::optional<std::string_view> store = {};
  std::vector<std::string_view> gets = {};
};

SortOptions read_sort_options(const Call& c) {
  SortOptions options;
  for (size_t i = 2; i < c.count(); ++i) {
    const size_t left = c.count() - 1 - i;
    if (c.is(i, "asc") || c.is(i, "desc")) {
      options.is_descending = c.is(i, "desc");
    } else if (c.is(i, "alpha")) {
      options.is_alpha = true;
    } else if (c.is(i, "limit") && left >= 2) {
      options.offset = c.integer(++i);
      options.count = c.integer(++i);
    } else if (c.is(i, "store") && left >= 1) {
      options.store = c[++i];
    } else if (c.is(i, "by") && left >= 1) {
      options.by = c[++i];
      options.keeps_order = options.keeps_order || !options.by->contains('*');
    } else if (c.is(i, "get") && left >= 1) {
      options.gets.push_back(c[++i]);
    } else {
      fail(kSyntaxError);
    }
  }
  return options;
}

// Resolves a BY or GET pattern. The element replaces the '*' in a key name, and a suffix "->name" selects a
// hash field.
std::optional<std::string> look_up(Call& c, std::string_view pattern, std::string_view element) {
  c.spend(1, pattern.size() + element.size());
  if (pattern == "#") return std::string(element);
  const size_t star = pattern.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  const size_t arrow = pattern.find("->", star);
  const bool has_field = arrow != std::string_view::npos && arrow + 2 < pattern.size();
  const Value value =
      c.find(std::string(pattern.substr(0, has_field ? arrow : pattern.size())).replace(star, 1, element));
  if (!value || !(has_field ? value.item.view().type == ValueType::kHash : value.item.view().is_string()))
    return std::nullopt;
  if (!has_field) return StoredString(c, {}, value).read(0, string_size(value.item.view()));
  const Object hash = c.open({}, ValueType::kHash, value);
  const Tree::Value payload = hash.elements.find(pattern.substr(arrow + 2));
  if (!payload || hash.has_ended(*payload)) return std::nullopt;
  const std::string_view found = Field::of(*payload, c.context.version).value;
  c.spend(limits::kRedisFindWork, found.size());
  return std::string(found);
}

std::vector<std::string_view> elements_to_sort(Call& c, const Object& source) {
  std::vector<std::string_view> elements;
  if (source.type == ValueType::kList) {
    for (const Tree::Entry& entry : entries_of(c, source.elements.rows, {0, source.size()}))
      elements.push_back(entry.value);
    return elements;
  }
  const bool is_set = source.type == ValueType::kSet;
  for (const Named& member : is_set ? all_named(c, source) : scored_members(c, source, {0, source.size()}))
    elements.push_back(member.name);
  return elements;
}

void sort_elements(Call& c, std::vector<std::string_view>& elements, const SortOptions& options) {
  c.spend(elements.size() * 2 * limits::kRedisFindWork);
  std::vector<std::tuple<double, std::optional<std::string>, std::string_view>> keyed;
  for (const std::string_view element : elements) {
    std::optional<std::string> weight = look_up(c, options.by.value_or("#"), element);
    // Redis 7.0 ends a number at a zero byte, and takes an empty text for 0.
    const bool is_lenient = weight && !options.is_alpha && !c.is_redis_74();
    if (is_lenient) weight->erase(std::min(weight->find('\0'), weight->size()));
    const bool is_zero = options.is_alpha || !weight || (is_lenient && weight->empty());
    const std::optional<double> score = is_zero ? 0 : real_number(*weight);
    if (!score) fail("ERR One or more scores can't be converted into double");
    keyed.emplace_back(*score, options.is_alpha ? std::move(weight) : std::nullopt, element);
  }
  std::ranges::sort(keyed);
  std::ranges::transform(keyed, elements.begin(), [](const auto& row) { return std::get<2>(row); });
}

void sort_key(Call& c) {
  SortOptions options = read_sort_options(c);
  Value value = c.find(c[1]);
  const ValueType type = value ? value.item.view().type : ValueType::kList;
  const bool is_sortable = type == ValueType::kSet || type == ValueType::kSortedSet;
  const Object source = c.open(c[1], is_sortable ? type : ValueType::kList, std::move(value));
  std::vector<std::string_view> elements = elements_to_sort(c, source);
  // A set has no order to keep.
  if (options.keeps_order && type == ValueType::kSet) {
    options.keeps_order = false;
    options.is_alpha = true;
    options.by.reset();
  }
  if (!options.keeps_order) sort_elements(c, elements, options);
  if (options.is_descending) std::ranges::reverse(elements);
  const size_t first = std::min(static_cast<size_t>(std::max<int64_t>(options.offset, 0)), elements.size());
  const size_t count = std::min(static_cast<size_t>(options.count), elements.size() - first);
  if (options.gets.empty()) options.gets.emplace_back("#");
  Object result{options.store.value_or(""), ValueType::kList};
  std::string position;
  if (!options.store) c.out.array(count * options.gets.size());
  for (const std::string_view element : std::span(elements).subspan(first, count)) {
    for (const std::string_view pattern : options.gets) {
      const std::optional<std::string> found = look_up(c, pattern, element);
      options.store ? put_row(c, result, position = position_after(position), found.value_or(""))
                    : c.text_or_null(found);
    }
  }
  if (options.store) c.replace(result, "sortstore");
}

constexpr CommandInfo kSortCommands[] = {
    {"sort", sort_key, -2, kAdds, kOneKey, "Sorts a list or set, and perhaps stores it", kSince2,
     "by limit get asc desc alpha store"},
    {"sort_ro", sort_key, -2, kReads, kOneKey, "Sorts a list or set", kSince2, "by limit get asc desc alpha"},
};

}  // namespace

std::span<const CommandInfo> sort_commands() { return kSortCommands; }

}  // namespace patronus::redis
