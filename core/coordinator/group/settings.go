package group

import (
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/offset"
)

// Settings holds the broker settings that the coordinator uses, named as in Kafka.
type Settings struct {
	Classic  classic.Settings
	Consumer consumer.Settings
	Offsets  offset.Settings
}

// DefaultSettings returns Kafka's defaults.
func DefaultSettings() Settings { //sim:unreached only tests use the defaults
	return Settings{Classic: classic.DefaultSettings(), Consumer: consumer.DefaultSettings(),
		Offsets: offset.DefaultSettings()}
}
