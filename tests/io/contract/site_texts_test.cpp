// The fields of sites as people type them.
#include "io/contract/sdwan/site_texts.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/base/natural_order.h"

namespace patronus::typed::site_texts_test {
namespace {

using TextCases = std::vector<std::pair<std::string, std::string>>;

// `describe` makes a text of a value. A case that begins with '!' wants a mistake with the rest in its
// reason.
void expect_read(const auto& read, const auto& describe, const TextCases& cases) {
  for (const auto& [text, expected] : cases) {
    const auto result = read(text);
    const std::optional<Error> error = result.failure();
    const std::string got = error ? "!" + error->message : describe(*result);
    const bool is_wanted_mistake = error && expected.starts_with('!') && got.contains(expected.substr(1));
    EXPECT_TRUE(is_wanted_mistake || got == expected) << text << " gives " << got << ", not " << expected;
  }
}

std::string thousandths(std::optional<double> number) {
  return number ? std::to_string(static_cast<int>(*number * 1'000 + (*number < 0 ? -0.5 : 0.5))) : "none";
}

TEST(SiteTexts, Networks) {
  const std::string two = "10.1.0.0/24, 10.2.0.0/16";
  std::string many;
  for (int i = 0; i < 17; ++i) many += " 10." + std::to_string(i) + ".0.0/16";
  expect_read(networks_in, networks_text,
              {{"10.1.0.0/24,10.2.0.0/16", two},
               {" 10.1.0.0/24;\u00A010.2.0.0 / 16\n10.1.0.0/24;", two},
               {"10.1.0.0 255.255.255.0 10.2.0.0/255.255.0.0", two},
               {"2001:DB8:0::/48 0.0.0.0/0", "2001:db8::/48, 0.0.0.0/0"},
               {"None", ""},
               {"10.1.0.1/24", "!has host bits set; use 10.1.0.0/24"},
               {"10.1.0.0", "!is missing a prefix length"},
               {"10.1.0.0 0.0.0.255", "!is missing a prefix length"},
               {"10.1.0.0/255.0.255.0", "!invalid netmask"},
               {"10.1.0.0/0.0.0.0", "!invalid netmask"},
               {"10.01.0.0/16", "!is not a valid network"},
               {"10.1.0.0/33", "!is not a valid network"},
               {many, "!not contain more than 16"}});
}

TEST(SiteTexts, Costs) {
  expect_read(cost_in, thousandths,
              {{"$0.15", "150"},
               {"$.15", "150"},
               {"0,15\u00A0€", "150"},
               {"EUR 0,15/GB", "150"},
               {"0.15 chf per GB", "150"},
               {"Fr. 2.-", "2000"},
               {"$1,200.50", "1200500"},
               {"5E-1", "500"},
               {"Unknown", "none"},
               {"1,200 €", "!ambiguous"},
               {"15 ct", "!not a valid number"},
               {"15¢", "!not a valid number"},
               {"$5/TB", "!not a valid number"},
               {"$5k", "!not a valid number"},
               {"$1-2", "!not a valid number"},
               {"-$1", "!not a valid number"}});
  OneCurrency currency;
  for (const char* cost : {"1", "$1", "2", "3 USD"}) EXPECT_TRUE(currency.check(cost).ok()) << cost;
  EXPECT_FALSE(currency.check("1 €").ok());
}

TEST(SiteTexts, Degrees) {
  expect_read([](const std::string& text) { return degrees_in(text, Axis::kLongitude); }, thousandths,
              {{"7,447°", "7447"},
               {"8.5° W", "-8500"},
               {"E 8.5", "8500"},
               {"\u22128.5", "-8500"},
               {"", "none"},
               {"-8.5 W", "!degrees"},
               {"8.5 N", "!degrees"},
               {"W", "!degrees"},
               {"7°26'51\"", "!degrees"}});
}

TEST(SiteTexts, TypesAndAddresses) {
  for (const auto& [text, type] : TextCases{{"Dark Fiber", "Dark-Fiber"},
                                            {"4G/LTE", "4G-LTE"},
                                            {"DSL - (backup)", "DSL-backup"},
                                            {"ADSL2+", "ADSL2plus"},
                                            {"Fibre dédiée", "fibre-dediee"},
                                            {"m.p--l_S", "m.p--l_S"},
                                            {"光", "光"},
                                            {"/", "/"}})
    EXPECT_EQ(interface_type_in(text), type);
  for (const auto& [host, address] : TextCases{{"h", "h:7"},
                                               {"192.0.2.1/30", "192.0.2.1:7"},
                                               {"2001:db8::1", "[2001:db8::1]:7"},
                                               {"[::1]", "[::1]:7"},
                                               {"h:8", "has one"},
                                               {"[::1]:8", "has one"}})
    EXPECT_EQ(with_port(host, 7).value_or("has one"), address);
}

TEST(SiteTexts, Recurrences) {
  const auto describe = [](const Recurrence& recurrence) {
    return recurrence_text(recurrence_view(recurrence)) + std::to_string(recurrence.minutes);
  };
  expect_read(recurrence_in, describe,
              {{"sun 02:00-04:00", "every sun 02:00-04:00 120"},
               {"Every Sunday from 2am to 4 AM", "every sun 02:00-04:00 120"},
               {"Sat, Sun 22:30 \u2013 1:00", "every sat,sun 22:30-01:00 150"},
               {"fri-mon 12am-12pm", "every mon,fri,sat,sun 00:00-12:00 720"},
               {"2nd Tue 22:00 for 4h", "second tue 22:00-02:00 240"},
               {"last sat 00:00-24:00", "last sat 00:00-00:00 1440"},
               {"daily 3-4", "every mon,tue,wed,thu,fri,sat,sun 03:00-04:00 60"},
               {"sun 2-4pm", "!am or pm"},
               {"sun", "!is missing a time range"},
               {"sun 02:00", "!is missing an end time"},
               {"02:00-04:00", "!must include a day"},
               {"last day 02:00-04:00", "!must include a day"},
               {"snu 02:00-04:00", "!'snu' is not a valid day"},
               {"sun 25:00-04:00", "!not a valid time of day"},
               {"sun 02:00 for 120", "!not a valid duration"},
               {"sun 02:00 for 2d", "!not a valid duration"}});
}

TEST(SiteTexts, NamesHaveANaturalOrder) {
  const std::vector<std::string> names{"9",       "10",     "Ärau",    "Bern",    "bern", "site",
                                       "site-02", "site-2", "Site-2b", "site-10", "Zug"};
  for (size_t i = 1; i < names.size(); ++i)
    EXPECT_LT(natural_key(names[i - 1]), natural_key(names[i])) << names[i];
}

}  // namespace
}  // namespace patronus::typed::site_texts_test
