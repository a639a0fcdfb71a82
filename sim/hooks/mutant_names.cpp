#include "sim/hooks/hooks.h"

#ifdef PATRONUS_MUTANTS
#include <cstddef>
#include <utility>

namespace patronus {
namespace {

// What follows the k of the enumerator, as the compiler writes it; empty if no enumerator has this value.
template <Mutant mutant>
constexpr std::string_view enumerator() {
  constexpr std::string_view kBefore = "Mutant::k";
  const std::string_view text = __PRETTY_FUNCTION__;
  const size_t begin = text.rfind(kBefore);
  if (begin == std::string_view::npos) return {};
  const std::string_view rest = text.substr(begin + kBefore.size());
  return rest.substr(0, rest.find_first_of(";]"));
}

// VoteTwice is called vote-twice.
std::string name_of(std::string_view enumerator) {
  std::string name;
  for (const char c : enumerator) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    if (is_capital && !name.empty()) name += '-';
    name += is_capital ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return name;
}

template <size_t... kValues>
std::vector<std::string> names_of(std::index_sequence<kValues...>) {
  std::vector<std::string> names;
  for (const std::string_view one : {enumerator<static_cast<Mutant>(kValues)>()...}) {
    if (!one.empty()) names.push_back(name_of(one));
  }
  return names;
}

constexpr size_t kMutantsMax = 256;
static_assert(enumerator<static_cast<Mutant>(kMutantsMax)>().empty());

}  // namespace

std::vector<std::string> mutant_names() {
  std::vector<std::string> names = names_of(std::make_index_sequence<kMutantsMax>());
  names.erase(names.begin());
  return names;
}

Mutant mutant_by_name(std::string_view name) {
  const std::vector<std::string> names = mutant_names();
  for (size_t i = 0; i < names.size(); ++i) {
    if (names[i] == name) return static_cast<Mutant>(i + 1);
  }
  return Mutant::kNone;
}

}  // namespace patronus
#endif
