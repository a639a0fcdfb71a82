// The two verbs that the services of an enrolled load balancer run. They throw Stop.
#pragma once

namespace patronus::ctl::balancer {

// patronusctl balancer run: reports to the nodes and follows their answers, until the cluster removes this
// load balancer.
void run_agent();

// patronusctl balancer drain: ends the connections to the virtual address in good order, before keepalived
// gives that away. The next holder would reset them.
void drain_address();

}  // namespace patronus::ctl::balancer
