package share

import (
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/sharepartition"
)

const (
	// rangesMax limits the offset ranges that a share partition tracks. That bounds it to about 2 MB
	// of memory and a snapshot of 330 kB, which fits in one batch of the state topic.
	rangesMax = 16 << 10
	// cachedConfigsMax bounds the groups whose settings a shard caches.
	cachedConfigsMax = 4096
)

// groupConfig holds the effective settings of a share group. It is immutable.
type groupConfig struct {
	config.ShareGroupConfig
	delivery sharepartition.Config
}

// configCache holds the settings that were resolved from an image.
type configCache struct {
	image  *image.Image
	groups map[string]*groupConfig
}

func (h *Handler) configOf(group string) *groupConfig {
	cache := &h.configs
	if cache.image == nil || !cache.image.SharesSettings(h.Image) ||
		len(cache.groups) > cachedConfigsMax {
		cache.groups = map[string]*groupConfig{}
	}
	cache.image = h.Image
	if known := cache.groups[group]; known != nil {
		return known
	}
	c := controller.ViewOf(h.Context).ShareGroupConfig(group)
	cache.groups[group] = &groupConfig{c, sharepartition.Config{
		LockDuration:      kafka.Milliseconds(c.RecordLockDurationMs),
		DeliveryLimit:     c.DeliveryCountLimit,
		LocksMax:          int64(c.MaxRecordLocks),
		RangesMax:         int64(h.World.Limit("ranges of a share partition", 32, rangesMax)),
		Renew:             c.RenewEnabled,
		DeadLetters:       c.DeadLetterTopic != "",
		Backoff:           kafka.Milliseconds(c.BackoffMs),
		BackoffMax:        kafka.Milliseconds(c.BackoffMaxMs),
		BackoffMultiplier: c.BackoffMultiplier,
	}}
	return cache.groups[group]
}
