// Finds the statement whose form fits a line, and reads its arguments.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "sim/scenarios/language/scenario.h"
#include "sim/scenarios/language/tokens.h"

namespace patronus::sim::language {

class Matcher {
 public:
  // `names` are those that earlier lines have given to nodes.
  Matcher(const Line& line, uint32_t nodes, const std::set<std::string>& names)
      : tokens_(line.tokens), nodes_(nodes), names_(names) {}

  // If no form fits, throws BadLine with what the forms wanted that fit for longest.
  [[nodiscard]] Step match();

 private:
  // Each of these takes tokens and returns true, or notes what it wanted and returns false.
  bool take_form(std::string_view form, Step& step);
  bool take_argument(std::string_view kind, Step& step);
  bool take_condition(Step& step);
  bool take_nodes(Step& step, bool may_be_none);
  bool take_node(NodeSelector& selector);
  bool take_time(Step& step);
  bool take_word(std::string_view kind, Step& step);
  bool want(std::string_view what);
  // Takes these words if they come next.
  bool skip(std::string_view phrase);
  // The next token in lower case; empty at the end.
  std::string next(size_t ahead = 0) const;
  std::string describe_mismatch() const;

  const std::vector<Token>& tokens_;
  uint32_t nodes_;
  const std::set<std::string>& names_;
  size_t at_ = 0;
  const Statement* trying_ = nullptr;
  // The furthest token at which a form failed, what was wanted there, and by which statements.
  size_t furthest_ = 0;
  std::set<std::string> wanted_;
  std::set<const Statement*> closest_;
};

}  // namespace patronus::sim::language
