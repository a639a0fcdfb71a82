// Settings from the environment, from files that they name, and from a configuration file.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/contract/settings/config.h"

namespace patronus::config_files_test {
namespace {

using namespace std::chrono_literals;

// ---- Files and environment.

class ConfigFiles : public ::testing::Test {
 protected:
  ConfigFiles() {
    std::string pattern = ::testing::TempDir() + "patronus-config-XXXXXX";
    directory_ = ::mkdtemp(pattern.data());
  }
  ~ConfigFiles() override { std::filesystem::remove_all(directory_); }

  std::string file(const std::string& content) {
    const std::string path = directory_ + "/file";
    std::ofstream(path, std::ios::binary) << content;
    return path;
  }
  void environment(std::vector<std::string> lines) {
    std::vector<const char*> pointers;
    for (const std::string& line : lines) pointers.push_back(line.c_str());
    pointers.push_back(nullptr);
    read_environment(pointers.data(), sources_, errors_, unknown_);
  }

  std::string directory_;
  Sources sources_;
  std::vector<std::string> errors_;
  std::vector<std::string> unknown_;
};

TEST_F(ConfigFiles, VariablesAreTaken) {
  environment({"PATH=/bin", "PATRONUS_NODE_ID=a", "PATRONUS_PEERS=b=h:1,c=h:2", "PATRONUS_LOG_LEVEL="});
  EXPECT_EQ(sources_.environment.find("NODE_ID")->second, "a");
  EXPECT_EQ(sources_.environment.find("PEERS")->second, "b=h:1,c=h:2");
  EXPECT_EQ(sources_.environment.find("LOG_LEVEL")->second, "");
  EXPECT_EQ(sources_.environment.size(), 3U);
  EXPECT_TRUE(errors_.empty());
  EXPECT_TRUE(unknown_.empty());
}

// Kubernetes sets variables such as PATRONUS_PORT for a service of that name. They are reported, but are no
// error.
TEST_F(ConfigFiles, UnknownVariablesAreNamedOnly) {
  environment({"PATRONUS_SERVICE_HOST=10.0.0.1", "PATRONUS_NODE_ID=a", "PATRONUS_X_FILE=/nowhere"});
  EXPECT_EQ(unknown_, (std::vector<std::string>{"PATRONUS_SERVICE_HOST", "PATRONUS_X_FILE"}));
  EXPECT_TRUE(errors_.empty());
}

TEST_F(ConfigFiles, AnEnvironmentMayBeMissing) {
  read_environment(nullptr, sources_, errors_, unknown_);
  EXPECT_TRUE(sources_.environment.empty());
}

TEST_F(ConfigFiles, AFilesContentIsTheValueWithoutItsLineEnd) {
  for (const char* content : {"a", "a\n", "a\r\n"}) {
    sources_ = {};
    environment({"PATRONUS_NODE_ID_FILE=" + file(content)});
    EXPECT_EQ(sources_.environment.find("NODE_ID")->second, "a");
  }
  EXPECT_TRUE(errors_.empty());
}

TEST_F(ConfigFiles, AFileThatIsNotThereIsAnError) {
  environment({"PATRONUS_NODE_ID_FILE=" + directory_ + "/none"});
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_EQ(errors_[0], "PATRONUS_NODE_ID_FILE='" + directory_ +
                            "/none' can't be read; expected a readable file of at most 64 KiB");
}

TEST_F(ConfigFiles, AFileThatIsTooLargeIsAnError) {
  environment({"PATRONUS_NODE_ID_FILE=" + file(std::string(64 * 1024 + 1, 'a'))});
  EXPECT_EQ(errors_.size(), 1U);
}

// An operator's mistake must give an error line, not crash the process.
TEST_F(ConfigFiles, ADirectoryInPlaceOfAFileIsAnError) {
  EXPECT_NO_THROW(environment({"PATRONUS_NODE_ID_FILE=" + directory_}));
  EXPECT_EQ(errors_.size(), 1U);
}

TEST_F(ConfigFiles, ADirectoryInPlaceOfAConfigurationIsAnError) {
  EXPECT_NO_THROW(read_config_file(directory_, sources_, errors_));
  EXPECT_EQ(errors_.size(), 1U);
}

// Regardless of their order in the environment.
TEST_F(ConfigFiles, AValueAndItsFileAtOnceAreAnError) {
  const std::string path = file("b");
  environment({"PATRONUS_NODE_ID=a", "PATRONUS_NODE_ID_FILE=" + path});
  EXPECT_EQ(errors_.size(), 1U);
  environment({"PATRONUS_LOG_LEVEL_FILE=" + path, "PATRONUS_LOG_LEVEL=info"});
  EXPECT_EQ(errors_.size(), 2U);
}

TEST_F(ConfigFiles, AConfigurationFileHasLinesBlanksAndComments) {
  read_config_file(file("# mine\n\nPATRONUS_NODE_ID=a\n  PATRONUS_PEERS = b=h:1 \r\nPATRONUS_LOG_LEVEL=warn"),
                   sources_, errors_);
  EXPECT_TRUE(errors_.empty());
  EXPECT_EQ(sources_.file.find("NODE_ID")->second, "a");
  EXPECT_EQ(sources_.file.find("PEERS")->second, "b=h:1");
  EXPECT_EQ(sources_.file.find("LOG_LEVEL")->second, "warn");
}

TEST_F(ConfigFiles, ValuesMayBeInQuotes) {
  read_config_file(
      file("PATRONUS_DATA_DIR=\"/srv/my data\"\nPATRONUS_DB_PATH='/srv/a\"b'\n"
           "PATRONUS_TLS_CERT=\"/a\\\"b\\\\c\\d\"\nPATRONUS_PEERS=\"\"\nPATRONUS_TLS_KEY=/a#b\n"),
      sources_, errors_);
  EXPECT_TRUE(errors_.empty()) << errors_[0];
  EXPECT_EQ(sources_.file.find("DATA_DIR")->second, "/srv/my data");
  EXPECT_EQ(sources_.file.find("DB_PATH")->second, "/srv/a\"b");
  EXPECT_EQ(sources_.file.find("TLS_CERT")->second, "/a\"b\\c\\d");
  EXPECT_EQ(sources_.file.find("PEERS")->second, "");
  EXPECT_EQ(sources_.file.find("TLS_KEY")->second, "/a#b");
}

// As in the environment. Settings of patronusctl are allowed too.
TEST_F(ConfigFiles, ALineMayNameAFileWithTheValue) {
  const std::string secret = file("0011\n");
  const std::string path = directory_ + "/settings";
  std::ofstream(path) << "PATRONUS_CLUSTER_SECRET_FILE=" << secret << "\nPATRONUS_BACKUP_TARGETS=file:///b\n";
  read_config_file(path, sources_, errors_);
  EXPECT_TRUE(errors_.empty());
  EXPECT_EQ(sources_.file.find("CLUSTER_SECRET")->second, "0011");
  std::ofstream(path) << "PATRONUS_NODE_ID_FILE=/nowhere\n";
  read_config_file(path, sources_, errors_);
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_NE(errors_[0].find("'/nowhere', which can't be read"), std::string::npos) << errors_[0];
}

TEST_F(ConfigFiles, AValueThatIsNotClearIsAnError) {
  for (const char* value : {"\"/x", "'/x\"", "\"/x\" # mine", "\"/x\"y", "/x # mine", "\"", "\"/x\\\""}) {
    errors_.clear();
    const std::string path = file(std::string("PATRONUS_DATA_DIR=") + value + "\n");
    read_config_file(path, sources_, errors_);
    ASSERT_EQ(errors_.size(), 1U) << value;
    EXPECT_TRUE(errors_[0].starts_with(path + ":1: 'PATRONUS_DATA_DIR=" + value + "' ")) << errors_[0];
  }
  errors_.clear();
  read_config_file(file("PATRONUS_CLUSTER_SECRET='0011\n"), sources_, errors_);
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_EQ(errors_[0].find("0011"), std::string::npos) << "a secret is not shown";
}

// Otherwise a misspelt setting would silently keep its default.
TEST_F(ConfigFiles, UnknownLinesAreErrorsWithTheirPlace) {
  const std::string path = file("PATRONUS_NODE_ID=a\nPATRONUS_NODEID=b\nLOG_LEVEL=info\nnonsense\n");
  read_config_file(path, sources_, errors_);
  ASSERT_EQ(errors_.size(), 3U);
  EXPECT_TRUE(errors_[0].starts_with(path + ":2: 'PATRONUS_NODEID=b' ")) << errors_[0];
  EXPECT_TRUE(errors_[1].starts_with(path + ":3: ")) << errors_[1];
  EXPECT_TRUE(errors_[2].starts_with(path + ":4: ")) << errors_[2];
}

TEST_F(ConfigFiles, ASettingGivenTwiceIsAnError) {
  const std::string path = file("PATRONUS_NODE_ID=a\nPATRONUS_NODE_ID=b\n");
  read_config_file(path, sources_, errors_);
  ASSERT_EQ(errors_.size(), 1U);
  EXPECT_TRUE(errors_[0].starts_with(path + ":2: ")) << errors_[0];
}

TEST_F(ConfigFiles, AConfigurationFileThatIsNotThereIsAnError) {
  read_config_file(directory_ + "/none", sources_, errors_);
  EXPECT_EQ(errors_.size(), 1U);
}

}  // namespace
}  // namespace patronus::config_files_test
