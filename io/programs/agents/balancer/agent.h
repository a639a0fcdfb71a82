// The two commands that the systemd services of an enrolled load balancer run. They throw Stop on errors.
#pragma once

namespace patronus::ctl::balancer {

// patronusctl balancer run: reports to the nodes and follows their answers, until the cluster removes this
// load balancer.
void run_agent();

// patronusctl balancer drain: gracefully closes the connections to the virtual IP address before keepalived
// releases it. Otherwise the next load balancer would reset them.
void drain_address();

}  // namespace patronus::ctl::balancer
