package checks

import (
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

const (
	// Rule settings-in-force: No workload or scenario overrides a setting that --set has fixed.
	settingsRule = "settings-in-force"
	expected     = "No workload or scenario overrides a setting that the user has fixed."
)

// WatchFixedSettings fails the run if a node starts without a fixed setting, or if the metadata
// overrides one. The coordinators' topics keep the settings that the broker gives them.
func WatchFixedSettings(r *harness.Run) {
	for _, e := range r.Shape.Fixed {
		r.OnBoot(func(n *harness.Node, _ *env.World) {
			if value, _ := n.Static.Get(e.Name); value != e.Value {
				n.Violation(settingsRule, expected, "it starts with %s=%s", e.Name, value)
			}
		})
		var checked *image.Image
		r.OnEvent(func(n *harness.Node, _ harness.Event) {
			if newest := r.NewestImage(); newest != checked {
				checked = newest
				checkOverrides(n, newest, e)
			}
		})
	}
}

func checkOverrides(n *harness.Node, metadata *image.Image, fixed config.Entry) {
	topicSetting := shape.TopicSetting(fixed.Name)
	for resource, overrides := range metadata.Configs() {
		name := fixed.Name
		if resource.Type == record.TopicResource {
			name = topicSetting
		}
		value, isSet := overrides.Get(name)
		if isSet && value != fixed.Value && !controller.IsInternal(resource.Name) {
			n.Violation(settingsRule, expected, "%q has %s=%s", resource.Name, name, value)
		}
	}
}
