// The parts of a workbook: XML files in a zip archive. minizip unpacks them, and expat parses them in chunks.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/work.h"

namespace patronus::sheets {

// Names of elements and attributes are without their prefix.
class XmlAttributes {
 public:
  explicit XmlAttributes(const char** pairs) : pairs_(pairs) {}
  // Empty if it is missing.
  [[nodiscard]] std::string_view operator[](std::string_view name) const;

 private:
  const char** pairs_;
};

struct XmlHandlers {
  std::function<void(std::string_view name, const XmlAttributes&)> begin;
  // `text` is what stands directly before the end tag, cut after limits::kSheetCellBytesMax + 1 bytes.
  std::function<void(std::string_view name, std::string_view text)> end = nullptr;
  std::function<bool()> has_enough = nullptr;  // called after each chunk; true stops the reading
};

class Package {
 public:
  // `bytes` and `meter` must outlive the Package.
  Package(std::string_view bytes, WorkMeter& meter);
  Package(const Package&) = delete;
  Package& operator=(const Package&) = delete;
  ~Package();

  [[nodiscard]] bool has(std::string_view part) const;
  // Parses the XML file `part` and calls the handlers. Does nothing once refuse() has been called.
  void read(std::string_view part, const XmlHandlers& handlers);

  // Rejects the workbook and stops all reading. refusal() returns the first reason, as an error message about
  // the file.
  void refuse(std::string reason);
  void refuse_as_damaged();
  // `limit` is such as "64 sheets".
  void refuse_as_too_large(const std::string& limit);
  [[nodiscard]] const std::optional<std::string>& refusal() const { return refusal_; }

 private:
  struct Zip;
  struct Parser;

  std::unique_ptr<Zip> zip_;
  WorkMeter& meter_;
  size_t unpacked_bytes_ = 0;
  size_t elements_ = 0;
  size_t attributes_ = 0;
  std::optional<std::string> refusal_;
};

}  // namespace patronus::sheets
