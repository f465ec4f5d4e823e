package migrate

import (
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// loadSettings loads the settings as a starting node does. After a failure it retries without the
// unsupported entries, so that one run also finds the problems of the later stages.
func (c *checker) loadSettings() {
	sources := *c.Sources
	sources.Providers = providers.New
	static, warnings, err := config.Load(sources)
	if err == nil {
		c.add(statusOK, "settings", "`odradek serve` accepts %s", sources.FileName)
	} else {
		c.addSettingErrors(err)
		sources.File = c.dropRejected(sources.File)
		static, warnings, err = config.Load(sources)
	}
	for _, warning := range warnings {
		c.add(statusNote, "settings", "%s", warning)
	}
	var node config.Node
	if err == nil {
		node, err = config.StaticLayers(static).Node()
	}
	if err != nil {
		c.addSettingErrors(err)
		c.add(statusUnchecked, "node", "the node's role, key stores and log directories").
			fix("correct the settings and repeat the check")
		return
	}
	c.static, c.node = static, &node
}

func (c *checker) addSettingErrors(err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range joined.Unwrap() {
			c.addSettingErrors(one)
		}
		return
	}
	if !slices.ContainsFunc(c.findings, func(f finding) bool { return f.Summary == err.Error() }) {
		c.add(statusBlocker, "settings", "%v", err).fix("change or remove it; the node would not start")
	}
}

// dropRejected blanks the lines of unsupported entries, preserving the other line numbers.
func (c *checker) dropRejected(text string) string {
	properties, _ := config.ParseProperties(text) // config.Load has already reported any syntax error
	lines := strings.Split(text, "\n")
	end := len(lines)
	for _, p := range slices.Backward(properties) {
		start := min(p.Line-1, end)
		if classifySetting(p.Key, strings.TrimSpace(p.Value)).rejected != nil {
			// Keep the line of an unsupported authorizer, because other settings depend on it. config.Load
			// rejects it only in its last stage, so the earlier stages still run.
			if c.rejected = append(c.rejected, p.Key); p.Key != config.AuthorizerClass {
				clear(lines[start:end])
			}
		}
		end = start
	}
	return strings.Join(lines, "\n")
}

// keepSoleVoterQuorum loads the settings again if the node is the only voter of a cluster with
// other brokers. A starting node finds this in its metadata log, and then does not run standalone.
func (c *checker) keepSoleVoterQuorum() {
	h, id := c.cluster.health, int32(c.node.NodeID)
	if c.node.Cluster != nil || config.StaticLayers(c.static).StaticVoterCount() != 1 ||
		!h.IsVoter(id) || len(h.Quorum.State.CurrentVoters) != 1 ||
		!slices.ContainsFunc(h.BrokerIDs(), func(n int32) bool { return n != id }) {
		return
	}
	static, node, err := c.static.WithQuorum()
	if err != nil {
		c.addSettingErrors(err)
		return
	}
	c.static, c.node = static, &node
}

// checkMembership compares the node's roles and voters with the cluster's.
func (c *checker) checkMembership() {
	h, id, layers := c.cluster.health, int32(c.node.NodeID), config.StaticLayers(c.static)
	if h.Quorum.State == nil {
		return // checkHealth reports the missing quorum state
	}
	var voters, listed []int32
	for _, v := range h.Quorum.State.CurrentVoters {
		voters = append(voters, v.ReplicaID)
	}
	for _, v := range layers.Voters() {
		listed = append(listed, int32(v.ID))
	}
	slices.Sort(voters)
	slices.Sort(listed)
	others := slices.ContainsFunc(append(h.BrokerIDs(), voters...),
		func(n int32) bool { return n != id })
	static := c.cluster.features[admin.KRaftVersion].Level == 0
	switch roles := layers.Roles(); {
	case h.IsVoter(id) && !roles.Controller, h.Brokers[id] != nil && !roles.Broker:
		c.add(statusBlocker, "node", "%s lacks a current role of node %d", config.ProcessRoles, id).
			fix("keep the node's roles, or give a new node an unused node.id")
	case static && others && (len(listed) > 0 || h.IsVoter(id)) && !slices.Equal(listed, voters):
		c.add(statusBlocker, "node", "%s lists nodes %v, but the cluster's voters are %v",
			config.QuorumVoters, listed, voters).fix("copy the setting from a running node")
	case c.node.Cluster == nil && others:
		c.add(statusBlocker, "node", "node %d would run standalone, cut off from the other nodes", id).
			fix("configure a controller listener, and replace " + config.QuorumVoters + " with " +
				config.QuorumBootstrap)
	case c.isMember():
		c.add(statusOK, "node", "these settings replace node %d", id)
	case len(listed)+len(c.node.Cluster.Bootstrap) == 0:
		c.add(statusBlocker, "node", "node %d would create a new cluster", id).
			fix("set " + config.QuorumVoters + " or " + config.QuorumBootstrap + " as on the other nodes")
	default:
		c.add(statusOK, "node", "these settings add a new node %d", id)
	}
}
