package shape

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/metadata/config"
)

// ApplyFixed makes Fixed replace the seed's own settings, and removes the clients that would
// override it. It must be called after all draws.
func (s *Shape) ApplyFixed() {
	if slices.ContainsFunc(s.Fixed, isClusterTime) {
		// These depend on each other, so the rest take their defaults.
		s.Settings = slices.DeleteFunc(s.Settings, isClusterTime)
	}
	isFixed := func(e config.Entry) bool { return valueOf(s.Fixed, e.Name) != "" }
	s.Settings = append(slices.DeleteFunc(s.Settings, isFixed), s.Fixed...)
	if s.Groups != nil {
		s.Groups.settings = slices.DeleteFunc(s.Groups.settings, isFixed)
	}
	for i := range s.Topics {
		s.Topics[i].Settings = s.WithoutFixed(s.Topics[i].Settings)
	}
	for _, e := range s.Fixed {
		s.Takeover = 0 // the generated directory has settings of its own
		if IsAlterable(e.Name) {
			s.ModelClients = 0
			s.Traits.AltersBrokerConfigs = false
		}
	}
}

// HasFixed reports whether the user has fixed settings.
func (s *Shape) HasFixed() bool { return len(s.Fixed) > 0 }

// Fixes reports whether a topic setting would override a fixed setting.
func (s *Shape) Fixes(topicSetting string) bool {
	return slices.ContainsFunc(s.Fixed, func(e config.Entry) bool {
		return TopicSetting(e.Name) == topicSetting
	})
}

// WithoutFixed removes from a topic's settings those that would override a fixed setting.
func (s *Shape) WithoutFixed(settings []config.Entry) []config.Entry {
	return slices.DeleteFunc(settings, func(e config.Entry) bool { return s.Fixes(e.Name) })
}

// FixedMinISR returns the fixed min.insync.replicas, or 0.
func (s *Shape) FixedMinISR() int {
	minISR, _ := strconv.Atoi(valueOf(s.Fixed, config.MinInsyncReplicas)) // an error leaves 0
	return minISR
}

// flushesInBackground returns whether the run has flush.policy=background, given the seed's choice.
func (s *Shape) flushesInBackground(drawn bool) bool {
	if policy := valueOf(s.Fixed, config.FlushPolicy); policy != "" {
		return policy == config.FlushBackground
	}
	return drawn
}

// TopicSetting returns the topic setting that overrides a node setting, or "".
func TopicSetting(name string) string {
	for _, d := range config.Topics() {
		if slices.ContainsFunc(d.Synonyms, func(s config.Synonym) bool { return s.Name == name }) {
			return d.Name
		}
	}
	return ""
}

// IsAlterable reports whether a request can override a known node setting.
func IsAlterable(name string) bool {
	d, _ := config.Broker(name)
	return d.Update != config.ReadOnly || TopicSetting(name) != "" || strings.HasPrefix(name, "group.")
}

func isClusterTime(e config.Entry) bool {
	switch e.Name {
	case config.ReplicaLagTimeMs, config.ReplicaFetchWaitMs, config.BrokerSessionMs,
		config.BrokerHeartbeatMs, config.QuorumFetchTimeout, config.QuorumElectionTimeout,
		config.QuorumElectionBackoff, config.LogDirStallTimeoutMs:
		return true
	}
	return false
}
