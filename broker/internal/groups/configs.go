package groups

import (
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// groupConfigs are the settings of groups of the consumer protocol, as they hold by one
// image. Every heartbeat asks for them, and they change with the metadata only.
type groupConfigs struct {
	image *image.Image
	// defaults is what holds for the groups that set nothing, nil before one was asked for; own
	// is what holds for the others.
	defaults   *consumer.GroupConfig
	overridden map[string]*consumer.GroupConfig
}

// groupConfig is what holds for one group of the consumer protocol.
func (s *Handler) groupConfig(name string) consumer.GroupConfig {
	known := &s.groupConfigs
	if known.image != s.Image {
		*known = groupConfigs{image: s.Image, overridden: map[string]*consumer.GroupConfig{}}
	}
	hasOverrides := len(s.Image.Config(image.GroupResource(name)).Entries()) > 0
	config := known.defaults
	if hasOverrides {
		config = known.overridden[name]
	}
	if config == nil {
		config = s.effectiveGroupConfig(name)
		if hasOverrides {
			known.overridden[name] = config
		} else {
			known.defaults = config
		}
	}
	return *config
}

// effectiveGroupConfig puts together what was set for a group, for the node, and by default.
func (s *Handler) effectiveGroupConfig(name string) *consumer.GroupConfig {
	own := s.View(s.Image).GroupConfig(name)
	session := kafka.Milliseconds(own.SessionTimeoutMs)
	heartbeat := kafka.Milliseconds(own.HeartbeatIntervalMs)
	assignment := kafka.Milliseconds(own.AssignmentIntervalMs)
	return &consumer.GroupConfig{SessionTimeout: &session, HeartbeatInterval: &heartbeat,
		AssignmentInterval: &assignment}
}

// groupSettings is what a node's settings say to the group coordinator. They were checked
// to be within what the protocol's 32 bits hold.
func groupSettings(g *config.GroupSettings) group.Settings {
	return group.Settings{
		Classic: classic.Settings{
			GroupMinSessionTimeoutMs:     int32(g.MinSessionTimeoutMs),
			GroupMaxSessionTimeoutMs:     int32(g.MaxSessionTimeoutMs),
			GroupInitialRebalanceDelayMs: int32(g.InitialRebalanceDelayMs),
			GroupMaxSize:                 int32(min(g.MaxSize, 1<<31-1)),
		},
		Consumer: consumerSettings(&g.Consumer, g.MaxSize),
		Offsets: offset.Settings{
			OffsetMetadataMaxBytes:  int32(g.Offsets.MetadataMaxBytes),
			OffsetsRetentionMinutes: int32(g.Offsets.RetentionMs / minuteMs),
		},
	}
}

const minuteMs = 60_000

func consumerSettings(g *config.ConsumerGroupSettings, classicMaxSize int) consumer.Settings {
	return consumer.Settings{
		SessionTimeout:        kafka.Milliseconds(g.SessionTimeoutMs),
		MinSessionTimeout:     kafka.Milliseconds(g.MinSessionTimeoutMs),
		MaxSessionTimeout:     kafka.Milliseconds(g.MaxSessionTimeoutMs),
		HeartbeatInterval:     kafka.Milliseconds(g.HeartbeatIntervalMs),
		MinHeartbeatInterval:  kafka.Milliseconds(g.MinHeartbeatIntervalMs),
		MaxHeartbeatInterval:  kafka.Milliseconds(g.MaxHeartbeatIntervalMs),
		AssignmentInterval:    kafka.Milliseconds(g.AssignmentIntervalMs),
		MinAssignmentInterval: kafka.Milliseconds(g.MinAssignmentIntervalMs),
		MaxAssignmentInterval: kafka.Milliseconds(g.MaxAssignmentIntervalMs),
		RegexRefreshInterval:  kafka.Milliseconds(g.RegexRefreshIntervalMs),
		MaxSize:               g.MaxSize,
		Assignors:             g.Assignors,
		MigrationPolicy:       consumer.MigrationPolicy(g.MigrationPolicy),
		ClassicMaxSize:        classicMaxSize,
	}
}
