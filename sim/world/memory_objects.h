// A backup target in memory, without faults. Unit tests and fuzz targets use it too.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/storage/archive/objects.h"

namespace patronus::sim {

class MemoryObjects final : public backup::Objects {
 public:
  // As list(), without the objects that `is_listed` refuses.
  backup::Listing list_some(const std::string& folder,
                            const std::function<bool(const std::string&)>& is_listed) const {
    backup::Listing listing;
    const std::string prefix = folder.empty() ? "" : folder + "/";
    for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at) {
      if (is_listed && !is_listed(at->first)) continue;
      const std::string_view rest = std::string_view(at->first).substr(prefix.size());
      const std::string_view name = rest.substr(0, rest.find('/'));
      if (name == rest) {
        listing.objects.push_back({std::string(name), at->second.size()});
      } else if (listing.folders.empty() || listing.folders.back() != name) {
        listing.folders.emplace_back(name);
      }
    }
    return listing;
  }

  Result<backup::Listing> list(const std::string& folder) override { return list_some(folder, nullptr); }
  Result<> write(const std::string& name, std::string_view bytes) override {
    all[name] = bytes;
    return {};
  }
  Result<std::optional<std::string>> read(const std::string& name, size_t bytes_max) override {
    const auto at = all.find(name);
    if (at == all.end()) return std::optional<std::string>();
    if (at->second.size() > bytes_max) return Error::failed(name + " is too large");
    return std::optional(at->second);
  }
  Result<> remove(const std::string& name) override {
    all.erase(name);
    return {};
  }

  std::map<std::string, std::string> all;  // by name
};

}  // namespace patronus::sim
