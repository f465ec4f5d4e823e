package cluster

import (
	"fmt"
	"strings"
)

// This file lists the broker settings that a simulated cluster reserves for itself.

// reserved lists the prefixes of the settings that a user cannot change, by reason.
var reserved = []struct {
	reason   string
	prefixes []string
}{
	{"the simulator chooses each node's identity, listeners and disk", []string{
		"node.id", "broker.id", "process.roles", "listener", "advertised.", "controller.listener",
		"controller.quorum.voters", "controller.quorum.bootstrap", "controller.quorum.auto",
		"inter.broker.listener", "log.dir=", "log.dirs", "metadata.log.dir"}},
	{"simulated listeners have no TLS, authentication or ACLs", []string{
		"ssl.", "sasl.", "security.", "authorizer."}},
	{"simulated brokers have no object store or HTTP server", []string{
		"remote.", "metrics.listener", "console.", "schema.registry."}},
}

// CheckChangeable returns an error if a user cannot change a broker setting.
func CheckChangeable(name string) error {
	for _, group := range reserved {
		for _, prefix := range group.prefixes {
			if strings.HasPrefix(name+"=", prefix) {
				return fmt.Errorf("broker setting %.80q cannot be changed: %s", name, group.reason)
			}
		}
	}
	return nil
}
