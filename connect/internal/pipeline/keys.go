package pipeline

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/transform"
)

// keepsKeys reports whether keys must have the bytes that Java and release 0.4 give them. The bytes
// select a partition, and identify a record for compaction.
func (p *parser) keepsKeys() bool { return !p.isSink && !p.common.Bool(transform.ExactKeys) }

// replacingNull returns settings with Java's defaults for null.
func replacingNull(settings []connect.Setting) []connect.Setting {
	settings = slices.Clone(settings)
	for i, s := range settings {
		switch s.Name {
		case "replace.null.with.default":
			settings[i].Default = "true"
		case "ignore.default.for.nullables":
			settings[i].Default = "false"
		}
	}
	return settings
}

// guardKeys makes each step fail instead of giving a key other bytes.
func guardKeys(steps []step) {
	var guard transform.KeyGuard
	for i, s := range slices.Backward(steps) {
		if s.apply != nil {
			steps[i].apply = guard.Wrap(s.class, s.config, s.apply)
		}
	}
}
