// How setup --reconfigure edits a node's settings.
#include "io/programs/patronusctl/installer/setup/reconfigure.h"

#include <gtest/gtest.h>

namespace patronus::ctl::reconfigure_test {
namespace {

TEST(Reconfigure, ReplacesAVariableHoweverItIsWrittenAndKeepsAllOtherLines) {
  EXPECT_EQ(
      with_settings("# PATRONUS_PEERS=a\n export  PATRONUS_PEERS = 'a'\nPATRONUS_PEERS_X=1\nPATRONUS_ZONE=z",
                    {{"PEERS", "b"}, {"ADVERTISE_ADDR", "c"}}),
      "# "
      "PATRONUS_PEERS=a\nPATRONUS_PEERS=b\nPATRONUS_PEERS_X=1\nPATRONUS_ZONE=z\nPATRONUS_ADVERTISE_ADDR=c\n");
}

}  // namespace
}  // namespace patronus::ctl::reconfigure_test
