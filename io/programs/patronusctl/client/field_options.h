// Derives command-line options and output rows from the field table of an API object. Each writable text,
// integer or boolean field gets both. For example, the field quota_bytes becomes the option --quota and the
// row "quota".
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
  // The fields whose options are on the command line. The value "none" becomes null. Throws Stop if a value
  // is invalid.
  [[nodiscard]] picojson::object given() const;

 private:
  struct Typed {
    const contract::Field* field = nullptr;
    std::string text;
    bool flag = false;
  };
  std::map<std::string, Typed> options_;
};

// Appends a row for each such field of `object`, unless `rows` already has a row with that name.
void add_field_rows(Rows& rows, const contract::Object& table, const picojson::value& object);

// Parses a size such as 64MiB, or a number of bytes; "none" gives null. Otherwise throws Stop, and names the
// option or setting `what` in the message.
[[nodiscard]] picojson::value size_option(const std::string& what, const std::string& text);

}  // namespace patronus::ctl
