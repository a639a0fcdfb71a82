// An index of which sites the policies connect. It is derived from sites and policies, so it has no rows.
//
// A pair is a policy with one of its source sites. A link is a source site and a destination site; several
// pairs may use the same link.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/sdwan/table_ops.h"

namespace patronus {

// The ids of a source site and a destination site. All policies that connect the two share the link's paths.
using SiteLink = std::pair<std::string, std::string>;

class PairIndex {
 public:
  using Ids = std::set<std::string, std::less<>>;
  struct Use {
    Ids policies;
    size_t enabled = 0;  // how many of the policies are enabled; the paths are probed if any is
  };

  [[nodiscard]] const std::map<SiteLink, Use>& links() const { return links_; }
  [[nodiscard]] size_t pair_count() const { return pair_count_; }
  // The links of which the site is the source, followed by those of which it is the destination.
  [[nodiscard]] std::vector<SiteLink> links_of(const std::string& site) const;
  // The ids of the sites that are or would be the sources of such a policy, in order.
  [[nodiscard]] std::vector<std::string> sources_of(const PolicyFields& policy) const;
  [[nodiscard]] const Ids& sites_with(std::string_view tag) const { return ids_in(tagged_, tag); }
  [[nodiscard]] const Ids& policies_from(std::string_view tag) const { return ids_in(from_tag_, tag); }
  // The policies that have the site as their source_site or destination_site.
  [[nodiscard]] const Ids& policies_naming(std::string_view site) const { return ids_in(naming_, site); }

  // None of these four adds or removes pairs.
  void add_tag(const std::string& site, const std::string& tag) { tagged_[tag].insert(site); }
  void remove_tag(const std::string& site, const std::string& tag) { remove_id(tagged_, tag, site); }
  void add_policy(const std::string& id, const PolicyFields& policy);
  void remove_policy(const std::string& id, const PolicyFields& policy);

  void add_pair(const SiteLink& link, const std::string& policy, bool is_enabled);
  void remove_pair(const SiteLink& link, const std::string& policy, bool is_enabled);

 private:
  using IdsByText = std::map<std::string, Ids, std::less<>>;
  static const Ids& ids_in(const IdsByText& all, std::string_view text);
  static void remove_id(IdsByText& all, const std::string& text, const std::string& id);

  std::map<SiteLink, Use> links_;
  IdsByText sources_;  // the source sites of all links, by destination
  IdsByText tagged_;
  IdsByText from_tag_;
  IdsByText naming_;
  size_t pair_count_ = 0;
};

}  // namespace patronus
