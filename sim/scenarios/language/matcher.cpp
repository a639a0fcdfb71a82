#include "sim/scenarios/language/matcher.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"

namespace patronus::sim::language {
namespace {

using Quantifier = NodeSelector::Quantifier;

constexpr uint32_t kTimeoutsMax = 1'000;
constexpr size_t kListedMax = 12;  // words or forms in a message
constexpr std::string_view kWantsNodes = "a node (such as n1, the leader, or a name from an earlier \"let\")";
constexpr std::string_view kWordsOfRoles =
    "all the leader follower followers candidate candidates others node nodes one none of no not and does do";

struct Role {
  std::string_view words;
  std::string_view name;
  bool is_one = false;
};
constexpr Role kRoles[] = {{"all nodes", "all"},
                           {"all", "all"},
                           {"the leader", "leader"},
                           {"the followers", "followers"},
                           {"the others", "others"},
                           {"a node", "all", true},
                           {"a follower", "followers", true},
                           {"a candidate", "candidates", true}};

std::optional<uint32_t> whole_number(std::string_view text) {
  uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

bool consists_of(std::string_view text, std::string_view signs) {
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || signs.contains(c);
  });
}

std::vector<std::string> spellings(std::string word) {
  std::ranges::replace(word, '/', ' ');
  return list_items(word);
}

// The words that mean something where a node may stand, so that no node can be named so.
bool is_reserved(const std::string& word) {
  std::string keywords = std::string(kWordsOfRoles) + " for within through by as";
  for (const Statement& statement : statements()) {
    if (statement.kind == Statement::Kind::kCondition)
      keywords += " " + std::string(statement.form.substr(0, statement.form.find(' ')));
  }
  const std::vector<std::string> all = spellings(keywords + " never always status value success failure");
  return std::ranges::find(all, word) != all.end() || (word.starts_with('n') && whole_number(word.substr(1)));
}

}  // namespace

std::string Matcher::next(size_t ahead) const {
  return at_ + ahead < tokens_.size() ? tokens_[at_ + ahead].lower : std::string();
}

bool Matcher::skip(std::string_view phrase) {
  const std::vector<std::string> all = list_items(phrase);
  for (size_t i = 0; i < all.size(); ++i) {
    if (next(i) != all[i]) return false;
  }
  at_ += all.size();
  return true;
}

bool Matcher::want(std::string_view what) {
  if (at_ < furthest_) return false;
  if (std::exchange(furthest_, at_) < at_) {
    wanted_.clear();
    closest_.clear();
  }
  wanted_.emplace(what);
  closest_.insert(trying_);
  return false;
}

Step Matcher::match() {
  for (const Statement& statement : statements()) {
    if (statement.kind == Statement::Kind::kCondition) continue;
    Step step;
    step.statement = trying_ = &statement;
    at_ = 0;
    if (take_form(statement.form, step) && (at_ == tokens_.size() || want("the end of the line")))
      return step;
  }
  throw BadLine(describe_mismatch());
}

bool Matcher::take_form(std::string_view form, Step& step) {
  // Only conditions can be negated: "is not ready", "does not lead".
  const bool is_condition = step.statement->kind == Statement::Kind::kCondition;
  if (is_condition) step.is_negated = skip("does not") || skip("do not");
  for (const std::string& part : list_items(form)) {
    if (part.front() >= 'A' && part.front() <= 'Z') {
      if (!take_argument(part, step)) return false;
      continue;
    }
    const std::vector<std::string> forms = spellings(part);
    if (!std::ranges::any_of(forms, [&](const std::string& word) { return skip(word); })) {
      for (const std::string& word : forms) want("\"" + word + "\"");
      return false;
    }
    if (is_condition && !step.is_negated && part != "=") step.is_negated = skip("not");
  }
  return true;
}

bool Matcher::take_argument(std::string_view kind, Step& step) {
  if (kind == "CONDITION") return take_condition(step);
  if (kind == "NODES") return take_nodes(step, false);
  if (kind == "TIME") return take_time(step);
  if (kind == "SIDES") {
    while (take_nodes(step, false)) {
      if (!skip("|")) return step.nodes.size() > 1 || want("\"|\"");
    }
    return false;
  }
  if (kind != "NUMBER") return take_word(kind, step);
  const std::optional<uint32_t> number = whole_number(next());
  if (!number) return want("a whole number");
  step.number = *number;
  ++at_;
  return true;
}

bool Matcher::take_word(std::string_view kind, Step& step) {
  const std::string word = next();
  if (kind == "NAME" && !consists_of(word, "-_")) return want("a name of letters, digits, - and _");
  if (kind == "NAME" && is_reserved(word))
    throw BadLine("\"" + word + "\" has a meaning of its own; choose another name");
  if (kind == "KEY" && !consists_of(word, "-_")) return want("a key of letters, digits, - and _");
  const std::string typed = at_ < tokens_.size() ? tokens_[at_].text : "";  // also in quotes
  if (kind == "PATH" && !(typed.starts_with('/') && consists_of(typed, "/-_.?=&")))
    return want("a path such as /health/ready");
  if (at_ == tokens_.size() || word == "=" || word == "|" || word == "," || word == "->")
    return want("a word, or a text in quotes");
  step.words.push_back(kind == "NAME" ? word : tokens_[at_].text);
  ++at_;
  return true;
}

// Of the forms that fit, the longest counts: "has KEY = VALUE" is the beginning of another.
bool Matcher::take_condition(Step& step) {
  Step subject;
  if (!take_nodes(subject, true)) return false;
  const size_t begin = at_;
  size_t end = begin;
  for (const Statement& statement : statements()) {
    if (statement.kind != Statement::Kind::kCondition) continue;
    Step condition = subject;
    condition.statement = &statement;
    at_ = begin;
    if (!take_form(statement.form, condition) || at_ <= end) continue;
    end = at_;
    step.condition = {std::move(condition)};
  }
  at_ = end;
  return end > begin;
}

bool Matcher::take_nodes(Step& step, bool may_be_none) {
  NodeSelector selector;
  if (may_be_none && skip("no node")) {
    step.nodes.push_back({Quantifier::kNone, {"all"}});
    return true;
  }
  for (const Role& role : kRoles) {
    if (!role.is_one || !skip(role.words)) continue;
    step.nodes.push_back({Quantifier::kOne, {std::string(role.name)}});
    return true;
  }
  if (skip("one of")) {
    selector.quantifier = Quantifier::kOne;
  } else if (may_be_none && skip("none of")) {
    selector.quantifier = Quantifier::kNone;
  }
  for (bool needs_more = true;;) {
    if (!take_node(selector)) {
      if (needs_more) return false;
      break;
    }
    needs_more = next() == ",";
    at_ += needs_more ? 1 : 0;
    needs_more = skip("and") || needs_more;
  }
  step.nodes.push_back(std::move(selector));
  return true;
}

bool Matcher::take_node(NodeSelector& selector) {
  for (const Role& role : kRoles) {
    if (role.is_one || !skip(role.words)) continue;
    selector.names.emplace_back(role.name);
    return true;
  }
  std::string word = next();
  const std::optional<uint32_t> number = word.starts_with('n') ? whole_number(word.substr(1)) : std::nullopt;
  if (number && (*number == 0 || *number > nodes_))
    throw BadLine("there is no node " + word + ": the nodes are n1 to n" + std::to_string(nodes_));
  if (number) word = "n" + std::to_string(*number);
  if (number || names_.contains(word)) {
    selector.names.push_back(word);
    ++at_;
    return true;
  }
  if (word != "the" && word != "a") return want(kWantsNodes);
  ++at_;
  for (const Role& role : kRoles) {
    const bool is_allowed =
        !role.is_one || (selector.names.empty() && selector.quantifier == Quantifier::kEach);
    if (is_allowed && role.words.starts_with(word + " "))
      want("\"" + std::string(role.words.substr(word.size() + 1)) + "\"");
  }
  --at_;
  return want(kWantsNodes);
}

bool Matcher::take_time(Step& step) {
  if (const std::optional<uint32_t> count = whole_number(next())) {
    ++at_;
    if (skip("timeouts") || skip("timeout") || skip("election timeouts") || skip("election timeout")) {
      if (*count > kTimeoutsMax)
        throw BadLine("a time has at most " + std::to_string(kTimeoutsMax) + " timeouts");
      step.timeouts = *count;
      return true;
    }
    for (const char* unit : {"\"ms\"", "\"s\"", "\"min\"", "\"timeouts\""}) want(unit);
    --at_;
  }
  // "2 s" or "2s". A number alone could mean any unit.
  for (const size_t count : {2U, 1U}) {
    std::string text = next() + (count == 2 ? next(1) : "");
    if (const size_t at = text.find("millisecond"); at != std::string::npos) text = text.substr(0, at) + "ms";
    const std::optional<Duration> time = parse_duration(text);
    if (at_ + count > tokens_.size() || !time || text.back() < 'a') continue;
    if (*time > kLengthMax) throw BadLine("a time is at most " + spell_duration(kLengthMax));
    step.time = *time;
    at_ += count;
    return true;
  }
  return want("a time such as 500ms, 1.5s or 3 timeouts");
}

std::string Matcher::describe_mismatch() const {
  const bool is_at_end = furthest_ >= tokens_.size();
  const std::string word = is_at_end ? "" : tokens_[furthest_].text;
  std::string text = is_at_end ? "the line ends too early" : "\"" + word + "\" is not understood here";
  if (furthest_ == 0) text = "no statement begins with \"" + word + "\"";
  std::set<std::string> known;
  std::string list;
  for (const std::string& expected : wanted_) {
    if (expected.starts_with('"')) known.insert(expected.substr(1, expected.size() - 2));
    list += (list.empty() ? "" : expected == *wanted_.rbegin() ? " or " : ", ") + expected;
  }
  if (wanted_.contains(std::string(kWantsNodes))) {
    known.insert(names_.begin(), names_.end());
    known.insert({"all", "the"});
  }
  std::string nearest = nearest_word(ascii_lower(word), known);
  for (const Role& role : kRoles) {
    if (known.contains("the") && role.words.ends_with(" " + ascii_lower(word))) nearest = role.words;
  }
  if (!nearest.empty()) {
    text += "; did you mean \"" + nearest + "\"?";
  } else if (furthest_ > 0) {
    text += "; expected " + list;
  }
  if (furthest_ == 0 || closest_.size() > kListedMax)
    return text + "\n  patronus-sim --statements lists all statements";
  for (const Statement* statement : closest_) text += "\n  " + std::string(statement->form);
  return text;
}

}  // namespace patronus::sim::language
