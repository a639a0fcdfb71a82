// What trials about sites, policies and paths have in common.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "io/json/value.h"
#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

class TableTrials : public Trials {
 protected:
  using Trials::Trials;
  using Json = picojson::value;
  using Fields = picojson::object;

  // Runs a trial, and then deletes all sites and policies that it has made, also if it gives up. A site can
  // be deleted once no policy names it.
  void tidily(const std::function<void()>& trial);

  // Like ask(), but gives up if an upset may be why the request is refused for now.
  HttpAnswer sure(const Question& question);
  // Any number of requests, some of them at a time.
  std::vector<HttpAnswer> all_sure(const std::vector<Question>& questions);
  // The same for HEAD, whose answer has no body.
  HttpAnswer sure_head(Question question);
  Json json_in(const HttpAnswer& answer) const;

  // For a site or policy. It tells tidily() that a trial has made it.
  std::string new_name();
  static bool is_own(const Json& entity);
  // Each has another address.
  Json draw_endpoint();
  // `kind` is sites or policies.
  Json make(const std::string& kind, const Fields& fields);
  Json read(HostId node, const std::string& path);
  // A complete list, read in pages of any size.
  std::vector<Json> list(HostId node, const std::string& path, const std::string& filter = {});

  // A filtered list of paths has exactly those that match.
  void check_filters(HostId node);
  // The summary counts what the lists show.
  void check_summary(HostId node);
  // Kills a node and starts it. Its database is then filled again, and must hold what the state has.
  void restart(Host& one);

 private:
  using Texts = std::vector<std::string>;

  HttpAnswer judged(HttpAnswer answer) const;
  void delete_all();
  void delete_by_force();
  static Texts texts_of(const std::vector<Json>& items);
};

}  // namespace patronus::sim
