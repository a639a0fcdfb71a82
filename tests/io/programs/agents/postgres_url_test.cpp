#include "io/programs/agents/postgres/url.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

namespace patronus::ctl::postgres::url_test {
namespace {

TEST(ExportUrl, AcceptsWhatLibpqUnderstands) {
  for (const char* url :
       {"postgres://", "postgresql:///db?host=/run/postgresql", "postgres://u:p%40ss@a:1,b/db",
        "postgres://u:p:s?s#@[::1]:5432/db?sslmode=require", "postgres://a/db?user=me@corp",
        "host=a dbname=db password='x://y @'", "service=reports"})
    EXPECT_EQ(url_fault(url), std::nullopt) << url;
}

TEST(ExportUrl, RefusesMistakesWithoutShowingThePassword) {
  for (const char* url :
       {"postgres://u:x@SECRET@a/db", "postgres://u:SECRET/x@a/db", "postgres://u:1/SECRET@a/db",
        "postgres://u:1/x?SECRET@a/db", "postgres://u:SECRET%zz@a/db", "postgres://u:SECRET@[::1/db",
        "postgres://a?password=x@SECRET", "postgres://a/db?password=x&SECRET",
        "postgres://a/db?password=x&SECRET=y", "postgres://u:\"SECRET%@a", "host=a password=x SECRET",
        "host=a password='SECRET", "u:SECRET@a/db", "jdbc:postgresql://a/db?password=SECRET",
        "mysql://u:SECRET@a/db", "postgres://u:SECRET/db", "SECRET"}) {
    const std::optional<std::string> fault = url_fault(url);
    ASSERT_TRUE(fault) << url;
    EXPECT_EQ(fault->find("SECRET"), std::string::npos) << *fault;
  }
}

TEST(ExportUrl, NamesAMisspeltParameterIfThereIsNoPassword) {
  for (const char* url : {"postgres://a/db?sslmod=require", "postgres://u@a:5432/db?sslmod=require"})
    EXPECT_NE(url_fault(url).value_or("").find("\"sslmod\""), std::string::npos) << url;
}

}  // namespace
}  // namespace patronus::ctl::postgres::url_test
