// Options and lines that follow from a table: one for each plain field that a request may set. The field
// quota_bytes is the option --quota and the line "quota".
#pragma once

#include <map>
#include <string>

#include "io/base/json/value.h"
#include "io/contract/fields.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl {

class FieldOptions {
 public:
  // The table must outlive this object.
  void add_to(const Verb& verb, const contract::Object& table);
  // The fields that were given; "none" is null. Throws Stop if one can't be read.
  [[nodiscard]] picojson::object given() const;

 private:
  struct Typed {
    const contract::Field* field = nullptr;
    std::string text;
    bool flag = false;
  };
  std::map<std::string, Typed> options_;
};

// Adds the lines that `rows` lacks.
void add_field_rows(Rows& rows, const contract::Object& table, const picojson::value& object);

// A size as people type it, or a number of bytes; "none" gives null. Otherwise it throws a Stop whose message
// begins with `what`.
[[nodiscard]] picojson::value size_option(const std::string& what, const std::string& text);

}  // namespace patronus::ctl
