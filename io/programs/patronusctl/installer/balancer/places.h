// The files and services of a load balancer's machine.
#pragma once

namespace patronus::ctl::balancer {

inline constexpr const char* kHaproxyDirectory = "/etc/haproxy";
inline constexpr const char* kHaproxyDefaults = "/etc/default/haproxy";
inline constexpr const char* kNodesFile = "/etc/haproxy/patronus.cfg";
// For shared_file().
inline constexpr const char* kPackagedConfiguration = "haproxy/haproxy.cfg";
inline constexpr const char* kPackagedScript = "haproxy/login.lua";
inline constexpr const char* kCheckScript = "haproxy/check.sh";

inline constexpr const char* kCertificatesDirectory = "/etc/haproxy/certs";
inline constexpr const char* kOwnPem = "/etc/haproxy/certs/dashboard.pem";  // with its key, like kSharedPem
inline constexpr const char* kSharedPem = "/etc/haproxy/certs/public.pem";
inline constexpr const char* kCertificateList = "/etc/haproxy/certs/list";
inline constexpr const char* kAuthoritiesFile = "/etc/haproxy/certs/ca.crt";
inline constexpr const char* kRevocationsFile = "/etc/haproxy/certs/ca.crl";
// A marker that exists while a reload of HAProxy is pending. HAProxy itself ignores this file.
inline constexpr const char* kHaproxyReloadDue = "/etc/haproxy/certs/.reload";

// Only an enrolled load balancer has these.
inline constexpr const char* kOwnDirectory = "/etc/haproxy/patronus";
inline constexpr const char* kEnrolmentFile = "/etc/haproxy/patronus/enrolment.json";
inline constexpr const char* kPendingEnrolmentFile = "/etc/haproxy/patronus/enrolling.json";
inline constexpr const char* kClusterFile = "/etc/haproxy/patronus/cluster.json";
inline constexpr const char* kKeepalivedFile = "/etc/haproxy/patronus/keepalived.conf";
inline constexpr const char* kKeepalivedDraft = "/etc/haproxy/patronus/keepalived.draft";
inline constexpr const char* kKeepalivedReloadDue = "/etc/haproxy/patronus/.reload";
inline constexpr const char* kYieldedFile = "/etc/haproxy/patronus/.yielded";
// While this file exists, check.sh lowers the VRRP priority. The file disappears when the agent stops.
inline constexpr const char* kYieldsFile = "/run/patronus-agent/yields";
// keepalived's runtime directory. systemd removes it when the service stops.
inline constexpr const char* kKeepalivedRuntime = "/run/patronus-keepalived";

inline constexpr const char* kAgentService = "patronus-agent";
inline constexpr const char* kKeepalivedService = "patronus-keepalived";

}  // namespace patronus::ctl::balancer
