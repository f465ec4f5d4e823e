package config

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Settings of a node with several directories.
const (
	MetadataLogDir         = "metadata.log.dir"
	LogDirFailureTimeoutMs = "log.dir.failure.timeout.ms"
	// LogDirStallTimeoutMs is how long I/O may take before its directory counts as stalled.
	LogDirStallTimeoutMs = "log.dir.stall.timeout.ms"
	// AlterLogDirsRate throttles replica moves between log directories. It is dynamic-only, so read it
	// with Layers.DynamicNumber.
	AlterLogDirsRate = "replica.alter.log.dirs.io.max.bytes.per.second"
)

// AutoInitLogDirs permits a node to initialize an empty directory. Kafka has no such setting.
const AutoInitLogDirs = "auto.init.log.dirs.enable"

// logDirsMax limits the entries of log.dirs. Each has a journal per shard.
const logDirsMax = 128

func logDirDefinitions() []Definition {
	return []Definition{
		{Name: AutoInitLogDirs, Type: Boolean, Default: "true",
			Doc: "Whether the node initializes a missing or empty log directory. Set it to false, so" +
				" that an unmounted disk is not mistaken for a new one, and prepare new directories with" +
				" `odradek init DIR`."},
		{Name: CordonedLogDirs, Type: List, Update: ClusterWide,
			Doc: "The entries of log.dirs that receive no new replicas, or * for all of them. A broker" +
				" whose directories are all cordoned gets no new partitions. It has no cluster-wide" +
				" default. Spell the entries as in log.dirs. A cordon belongs to the path, so it does" +
				" not follow a disk to another mount point. In a cluster, a dynamic value needs" +
				" metadata.version 4.3. A move to a cordoned directory fails, even one that cancels a" +
				" move away from it."},
		{Name: LogDirFailureTimeoutMs, Type: Long, Default: "30000", check: least(1),
			Doc: "How long in milliseconds a broker may try to report a failed log directory to the" +
				" controller. It then stops, so that its partitions get new leaders."},
		{Name: LogDirStallTimeoutMs, Type: Int, Default: "8000", check: least(100),
			Doc: "How long in milliseconds a directory may complete no I/O before it counts as" +
				" stalled. Other nodes then take over its roles until it recovers. A stall also fails" +
				" /readyz."},
		{Name: MetadataLogDir, Type: String, Unset: true,
			Doc: "The directory of the metadata log. Defaults to the first of log.dirs. The node stops" +
				" if this directory fails. If you reorder log.dirs, set it to the directory that has" +
				" __cluster_metadata-0."},
	}
}

// Directories returns the node's directories without duplicates, the metadata log directory first.
func (n *Node) Directories() []string {
	others := slices.DeleteFunc(slices.Clone(n.LogDirs), func(d string) bool { return d == n.LogDir })
	return append([]string{n.LogDir}, others...)
}

// logDirs returns the values of Node.LogDir and Node.LogDirs.
func (l Layers) logDirs() (metadata string, data []string, err error) {
	name := LogDirs
	value, _, ok := l.BrokerValue(LogDirs)
	if !ok || value == "" {
		name = LogDir
		value, _, _ = l.BrokerValue(LogDir)
	}
	data = splitList(value)
	if len(data) == 0 || len(data) > logDirsMax || slices.Contains(data, "") {
		return "", nil, invalid(name, value,
			fmt.Sprintf("expected 1 to %d directories, separated by commas", logDirsMax))
	}
	metadata, _, _ = l.BrokerValue(MetadataLogDir)
	if metadata = strings.TrimSpace(metadata); metadata == "" {
		metadata = data[0]
	}
	if !l.Roles().Broker { // a controller-only node stores only the metadata log
		return metadata, []string{metadata}, nil
	}
	for i, dir := range data {
		same := func(other string) bool { return path.Clean(other) == path.Clean(dir) }
		if slices.ContainsFunc(data[:i], same) {
			return "", nil, invalid(name, value, dir+" is listed twice")
		}
		if same(metadata) {
			metadata = dir
		}
	}
	return metadata, data, nil
}
