package mirror

import (
	"slices"

	"odradek/connect"
)

const javaPackage = "org.apache.kafka.connect.mirror."

// Source returns the connector that copies records, partitions and topic settings.
func Source() connect.Plugin {
	p := newPlugin("MirrorSource", slices.Concat(linkSettings, sourceSettings))
	p.OpenSource, p.CheckOffsets = openSource, checkOffsets
	return p
}

// Checkpoint returns the connector that translates consumer group offsets for the topics that a
// Source copies.
func Checkpoint() connect.Plugin {
	p := newPlugin("MirrorCheckpoint", slices.Concat(linkSettings, checkpointSettings))
	p.OpenSource = openCheckpointer
	return p
}

// Heartbeat returns the connector that writes a record to the topic "heartbeats" at intervals.
func Heartbeat() connect.Plugin {
	p := newPlugin("MirrorHeartbeat", heartbeatSettings)
	p.OpenSource, p.Tasks = openHeartbeats, nil
	return p
}

func newPlugin(name string, own []connect.Setting) connect.Plugin {
	const converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
	settings := withSiblings(slices.Concat(commonSettings, own, javaSettings))
	return connect.Plugin{
		Name:     javaPackage + name + "Connector",
		Aliases:  []string{name + "Connector", name},
		Settings: settings,
		// Checkpoints and heartbeats replace their predecessors, so a restore loses nothing of them.
		ChecksOutput: true,
		Defaults:     map[string]string{"key.converter": converter, "value.converter": converter},
		Validate:     func(c connect.Config) error { return validate(c, settings) },
		Tasks:        func(_ connect.Config, limit int) int { return limit },
	}
}
