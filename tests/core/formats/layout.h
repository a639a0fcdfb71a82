// An archive that lists the fields of a type with their limits: what a decoder of one version accepts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>

#include "core/base/archive.h"
#include "core/state/result.h"

namespace patronus::formats {

class Layout {
 public:
  explicit Layout(int version) : version_(version) {}
  [[nodiscard]] const std::string& text() const { return text_; }

  template <typename T, typename... Limits>
  void operator()(T& value, Limits... limits) {
    if constexpr (requires { value.serialize(*this); }) {
      value.serialize(*this);
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, Blob>) {
      add("bytes", limits...);
    } else if constexpr (std::is_enum_v<T>) {
      add("enum", limits...);
    } else if constexpr (requires { value.has_value(); }) {
      add("optional");
      (*this)(value.emplace(), limits...);
    } else if constexpr (Sequence<T>) {
      list<typename T::value_type>(limits...);
    } else {
      add(std::is_same_v<T, bool> ? "bool" : "number" + std::to_string(sizeof(T)));
    }
  }
  // Its alternatives are listed by themselves.
  template <typename... Ts>
  void operator()(std::variant<Ts...>& /*value*/) {
    add("tag");
  }
  template <typename T, typename... Limits>
  void added(int since, T& value, Limits... limits) {
    if (has(since)) (*this)(value, limits...);
  }
  template <typename T>
  void compact(std::optional<T>& /*value*/, T last) {
    add("compact", last);
  }
  void time(int64_t /*ms*/) { add("time"); }
  void short_time(int64_t /*ms*/) { add("short_time"); }
  void short_number(uint64_t /*number*/) { add("short_number"); }
  void rest(const Blob& /*bytes*/) { add("rest"); }
  void last(const std::optional<uint64_t>& /*number*/) { add("last"); }
  // The first version has none.
  template <typename T>
  void last_struct(T& value) {
    if (has(2)) (*this)(value);
  }
  bool continues(bool /*is_set*/) {
    add("continues");
    return true;
  }
  void check(bool /*holds*/) { add("check"); }
  void needs(int /*version*/) {}
  [[nodiscard]] bool has(int since) const { return version_ >= since; }

  friend void serialize_version(Layout& layout, Record& /*record*/) { layout.add("version"); }

 private:
  template <typename... Limits>
  void add(const std::string& word, Limits... limits) {
    text_ += " " + word;
    ((text_ += "<=" + std::to_string(static_cast<uint64_t>(limits))), ...);
  }
  template <typename Element, typename... Limits>
  void list(auto count_max, auto /*bytes_each*/, Limits... limits) {
    add("list", count_max);
    Element element{};
    (*this)(element, limits...);
    add("end");
  }

  int version_;
  std::string text_;
};

template <typename T>
std::string layout_of(T value, int version) {
  Layout layout(version);
  layout(value);
  return layout.text();
}
template <typename... Ts>
std::string layout_of(const std::variant<Ts...>& value, int version) {
  return std::visit([&](const auto& alternative) { return layout_of(alternative, version); }, value);
}

}  // namespace patronus::formats
