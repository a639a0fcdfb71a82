// Random bytes for the strict JSON reader. What it accepts must stay the same when written and read again.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/base/json/base64.h"
#include "io/base/json/json.h"
#include "io/base/json/writer.h"

namespace {

using patronus::json::Writer;

void require(bool holds) {
  if (!holds) __builtin_trap();
}

// The reader limits the depth, so recursion is safe.
void write(Writer& out, const picojson::value& value) {
  if (value.is<picojson::object>()) {
    out.begin_object();
    for (const auto& [name, member] : value.get<picojson::object>()) {
      out.key(name);
      write(out, member);
    }
    out.end();
  } else if (value.is<picojson::array>()) {
    out.begin_array();
    for (const auto& element : value.get<picojson::array>()) write(out, element);
    out.end();
  } else if (value.is<std::string>()) {
    out.value(value.get<std::string>());
  } else if (value.is<bool>()) {
    out.value(value.get<bool>());
  } else if (value.is<int64_t>()) {
    out.value(value.get<int64_t>());
  } else if (value.is<double>()) {
    out.value(value.get<double>());
  } else {
    out.null();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  std::string quoted;
  patronus::json::append_quoted(quoted, text);
  require(patronus::json::parse(quoted).ok());
  if (const auto bytes = patronus::json::base64_decode(text)) {
    require(patronus::json::base64_encode(*bytes) == text);
  }

  const auto first = patronus::json::parse(text);
  if (const auto* error = first.if_error()) {
    require(error->offset <= text.size());
    return 0;
  }
  require(patronus::json::is_valid_utf8(text));
  const auto& value = *first;
  std::string written;
  Writer out(written);
  write(out, value);
  const auto second = patronus::json::parse(written, {.bytes_max = SIZE_MAX});
  require(second.ok());
  std::string again;
  Writer once_more(again);
  write(once_more, *second);
  // Compares texts, since picojson's comparison would convert integers to doubles.
  require(again == written);
  return 0;
}
