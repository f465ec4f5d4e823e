package nodetest

import (
	"log/slog"

	"odradek/core/metadata/config"
)

// Option configures Start or StartCluster.
type Option func(*options)

type options struct {
	nodes    int
	protocol string
	logger   *slog.Logger
	settings []setting
	topics   []func(*Cluster)
}

type setting struct {
	// node is nil for all nodes.
	node        *int32
	name, value string
}

// Nodes sets the number of nodes. Each is both a broker and a controller.
func Nodes(count int) Option { return func(o *options) { o.nodes = count } }

// Setting sets a broker setting, such as "min.insync.replicas", on all nodes. Later options win.
// The settings for node IDs, directories, listeners and the voter set are set by nodetest and
// cannot be changed.
func Setting(name, value string) Option {
	return func(o *options) { o.settings = append(o.settings, setting{nil, name, value}) }
}

// NodeSetting is like Setting for one node, for settings such as "broker.rack".
func NodeSetting(id int32, name, value string) Option {
	return func(o *options) { o.settings = append(o.settings, setting{&id, name, value}) }
}

// Topic creates a topic at startup, as Cluster.CreateTopic does.
func Topic(name string, partitions int32, configs ...string) Option {
	return func(o *options) {
		o.topics = append(o.topics, func(c *Cluster) {
			c.t.Helper()
			c.CreateTopic(name, partitions, configs...)
		})
	}
}

// SecurityProtocol sets the protocol and name of the client listener: "PLAINTEXT" (the default),
// "SSL", "SASL_PLAINTEXT" or "SASL_SSL". Pass certificates and credentials with Setting. The nodes
// and nodetest itself connect to separate plaintext listeners, as User:ANONYMOUS.
func SecurityProtocol(name string) Option { return func(o *options) { o.protocol = name } }

// Logger sends the nodes' logs to logger, with the attribute "node.id", instead of printing them
// after a failure.
func Logger(logger *slog.Logger) Option { return func(o *options) { o.logger = logger } }

// reservedSettings cannot be changed with Setting.
var reservedSettings = []string{config.NodeID, config.LogDir, config.LogDirs, config.Listeners,
	config.AdvertisedListeners, config.ListenerProtocolMap, config.InterBrokerListener,
	config.ControllerListenerNames, config.QuorumVoters, config.ProcessRoles, config.MetadataLogDir}

// defaultSettings make a node small and consumer groups quick to form.
var defaultSettings = map[string]string{
	config.Shards:                         "1",
	config.OffsetsTopicNumPartitions:      "3",
	config.TransactionTopicPartitions:     "3",
	config.GroupInitialRebalanceDelayMs:   "0",
	config.ConsumerAssignmentIntervalMs:   "0",
	config.ConsumerHeartbeatIntervalMs:    "200",
	config.ConsumerMinHeartbeatIntervalMs: "200",
	config.CleanerDedupeBufferSize:        "4194304",
}
