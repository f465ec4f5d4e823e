package groups

import (
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// configCache caches the group configs of one image, because every heartbeat reads them.
type configCache[T any] struct {
	image *image.Image
	// defaults applies to groups without overrides, and is nil until first used. overridden has the
	// other groups.
	defaults   *T
	overridden map[string]*T
}

// cachedConfig returns a group's config, and calls compute on a cache miss.
func cachedConfig[T any](c *configCache[T], img *image.Image, name string,
	compute func(string) *T) T {
	if c.image != img {
		*c = configCache[T]{image: img, overridden: map[string]*T{}}
	}
	if len(img.Config(image.GroupResource(name)).Entries()) == 0 {
		if c.defaults == nil {
			c.defaults = compute(name)
		}
		return *c.defaults
	}
	if c.overridden[name] == nil {
		c.overridden[name] = compute(name)
	}
	return *c.overridden[name]
}

// shareSettings returns the effective settings of a share group.
func (h *Handler) shareSettings(name string) share.Settings {
	return cachedConfig(&h.shareConfigs, h.Image, name, func(name string) *share.Settings {
		effective := controller.ViewOf(h.Context).ShareGroupConfig(name)
		return &share.Settings{
			SessionTimeout:     kafka.Milliseconds(effective.SessionTimeoutMs),
			HeartbeatInterval:  kafka.Milliseconds(effective.HeartbeatIntervalMs),
			AssignmentInterval: kafka.Milliseconds(effective.AssignmentIntervalMs),
			MaxSize:            h.Node.Share.MaxSize,
		}
	})
}

// groupConfig returns the effective config of a consumer protocol group.
func (h *Handler) groupConfig(name string) consumer.GroupConfig {
	return cachedConfig(&h.groupConfigs, h.Image, name, h.effectiveGroupConfig)
}

// effectiveGroupConfig merges the group's overrides, the node's settings and the defaults.
func (h *Handler) effectiveGroupConfig(name string) *consumer.GroupConfig {
	effective := controller.ViewOf(h.Context).GroupConfig(name)
	session := kafka.Milliseconds(effective.SessionTimeoutMs)
	heartbeat := kafka.Milliseconds(effective.HeartbeatIntervalMs)
	assignment := kafka.Milliseconds(effective.AssignmentIntervalMs)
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
