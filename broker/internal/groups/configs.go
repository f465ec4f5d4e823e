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

// groupConfigs caches the consumer group configs of one image, because every heartbeat reads them.
type groupConfigs struct {
	image *image.Image
	// defaults applies to groups without overrides, and is nil until first used. overridden has the
	// other groups.
	defaults   *consumer.GroupConfig
	overridden map[string]*consumer.GroupConfig
}

// groupConfig returns the effective config of a consumer protocol group.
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

// effectiveGroupConfig merges the group's overrides, the node's settings and the defaults.
func (s *Handler) effectiveGroupConfig(name string) *consumer.GroupConfig {
	own := s.View(s.Image).GroupConfig(name)
	session := kafka.Milliseconds(own.SessionTimeoutMs)
	heartbeat := kafka.Milliseconds(own.HeartbeatIntervalMs)
	assignment := kafka.Milliseconds(own.AssignmentIntervalMs)
	return &consumer.GroupConfig{SessionTimeout: &session, HeartbeatInterval: &heartbeat,
		AssignmentInterval: &assignment}
}

// groupSettings converts node settings to coordinator settings. Validation has ensured that they
// fit in 32 bits.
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
