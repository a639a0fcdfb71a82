// The SD-WAN's HTTP operations. Each function is in the file of its resource.
#include "io/services/sdwan/service.h"

namespace patronus::api {

std::span<const Operation> site_operations();
std::span<const Operation> policy_operations();
std::span<const Operation> pair_operations();
std::span<const Operation> path_operations();
std::span<const Operation> import_operations();
std::span<const Operation> alarm_operations();
std::span<const Operation> agent_admin_operations();
std::span<const Operation> site_agent_operations();

constexpr Resource kSdwanResources[] = {{"sites", site_operations},        {"policies", policy_operations},
                                        {"policies", pair_operations},     {"paths", path_operations},
                                        {"sites", import_operations},      {"sites", alarm_operations},
                                        {"sites", agent_admin_operations}, {"sites", site_agent_operations}};

std::span<const Resource> sdwan_resources() { return kSdwanResources; }

}  // namespace patronus::api
