// Writes JSON by appending to a string. It builds no tree in memory and can't fail.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace patronus::json {

// Appends `text` in quotes, escaped as in RFC 8259 section 7. Each byte that isn't part of valid UTF-8
// becomes U+FFFD, so any text from a client can be shown.
void append_quoted(std::string& out, std::string_view text);

// Appends a finite number so that it is read back as the same double, never as an integer. Infinity and NaN
// become null.
void append_double(std::string& out, double value);

// Appends one JSON value to `out`, which must outlive the writer. The writer adds commas and colons. Inside
// an object every value needs a key() before it, or use field(). end() closes the innermost object or array,
// or does nothing if none is open; finish() closes all.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  Writer& begin_object() { return begin('{', '}'); }
  Writer& begin_array() { return begin('[', ']'); }
  Writer& begin_object(std::string_view name) { return key(name).begin_object(); }
  Writer& begin_array(std::string_view name) { return key(name).begin_array(); }
  Writer& end();
  void finish();

  Writer& key(std::string_view name);
  // The same for a name that needs no escapes, such as that of a declared field.
  Writer& plain_key(std::string_view name);

  Writer& value(std::string_view text);
  Writer& value(const char* text) { return value(std::string_view(text)); }
  Writer& value(double number);
  Writer& value(std::nullptr_t);
  Writer& null() { return value(nullptr); }
  template <typename T>
    requires std::is_integral_v<T>
  Writer& value(T number) {
    if constexpr (std::is_same_v<T, bool>) {
      return boolean(number);
    } else if constexpr (std::is_signed_v<T>) {
      return integer(static_cast<int64_t>(number));
    } else {
      return integer(static_cast<uint64_t>(number));
    }
  }
  // Appends text that is already valid JSON.
  Writer& raw(std::string_view json);

  template <typename T>
  Writer& field(std::string_view name, const T& v) {
    return key(name).value(v);
  }

 private:
  Writer& begin(char opening, char closing);
  Writer& boolean(bool value);
  Writer& integer(int64_t number);
  Writer& integer(uint64_t number);
  void separate();

  std::string& out_;
  std::string open_;  // closing brackets still to write, innermost last
  bool needs_comma_ = false;
};

// Adds a field that is null if the text is empty.
void text_or_null(Writer& out, std::string_view name, std::string_view text);

}  // namespace patronus::json
