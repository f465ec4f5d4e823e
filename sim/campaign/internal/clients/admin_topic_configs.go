package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// drawSetting returns a random topic setting and value that the admin may apply while records are
// being written.
func drawSetting(op *chance.Stream) (name, value string) {
	switch op.Below(6) {
	case 0:
		return "segment.ms", []string{"100", "1000", "604800000"}[op.Below(3)]
	case 1:
		return "message.timestamp.type", []string{"CreateTime", "LogAppendTime"}[op.Below(2)]
	case 2:
		return "compression.type", []string{"producer", "gzip", "zstd", "uncompressed"}[op.Below(4)]
	case 3:
		return "index.interval.bytes", []string{"0", "100", "4096"}[op.Below(3)]
	case 4:
		return "segment.index.bytes", []string{"12", "64", "10485760"}[op.Below(3)]
	}
	return "file.delete.delay.ms", []string{"0", "100", "60000"}[op.Below(3)]
}

// alterConfigs changes the configuration of a permanent topic with IncrementalAlterConfigs or
// AlterConfigs.
func (a *admin) alterConfigs(t *task.Task, op *chance.Stream) {
	target, _ := a.DrawPartition(op)
	if target == nil || target.Temporary {
		return
	}
	name, value := drawSetting(op)
	if other := op.Fork("any settings"); a.Run.Shape.RandomSettings && other.OneIn(2) {
		if drawn := shape.DrawRandomSettings(&other, config.Topics(), shape.ReservedTopicSettings(),
			nil); len(drawn) > 0 {
			name, value = drawn[0].Name, drawn[0].Value
		}
	}
	if a.Run.Shape.Fixes(name) {
		return
	}
	switch how := op.Fork("how"); how.Below(6) {
	case 0, 1:
		a.replaceSettings(t, &how, target, kmsg.AlterConfigsRequestResourceConfig{
			Name: name, Value: &value})
	case 2:
		a.changeSetting(t, &how, target.Setting(name), "", target)
	default:
		a.changeSetting(t, &how, target.Setting(name), value, target)
	}
}

// changeSetting sets one setting, or deletes it if the value is "".
func (a *admin) changeSetting(t *task.Task, op *chance.Stream, s *harness.Setting, value string,
	target *harness.Topic) {
	newValue := &value
	if value == "" {
		newValue = nil
	}
	request := harness.AlterConfig(harness.DrawVersion(op, 0, 1), kmsg.ConfigResourceTypeTopic,
		target.Name, s.Name, newValue)
	undo := s.BeginChange(value)
	call, response := a.Call(t, request)
	reply, ok := response.(*kmsg.IncrementalAlterConfigsResponse)
	if !ok || len(reply.Resources) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Resources[0].ErrorCode); {
	case code == kafka.None:
		undo()
		s.Set(value, check.Event(call.Returned))
		a.World.Trace.Sometimes(harness.SettingDeleted, value == "")
	case harness.RejectsChange(code) && !a.Run.MayRejectTiering(code):
		a.FailOnLoss("setting %s=%s on %s failed with %v", s.Name, value, target.Name, code)
	}
}

// replaceSettings sets one setting with AlterConfigs. That API replaces all settings, so the
// request repeats those that must be preserved.
func (a *admin) replaceSettings(t *task.Task, op *chance.Stream, target *harness.Topic,
	one kmsg.AlterConfigsRequestResourceConfig) {
	request := kmsg.NewPtrAlterConfigsRequest()
	request.SetVersion(harness.DrawVersion(op, 0, 2))
	resource := kmsg.NewAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, target.Name
	resource.Configs = append(resource.Configs, one)
	target.Setting(one.Name)
	values, undo := make([]string, len(target.Settings)), make([]func(), len(target.Settings))
	for i, s := range target.Settings {
		switch {
		case s.Name == one.Name:
			values[i] = *one.Value
		case s.Value != "" && (isPreservedSetting(s.Name) || op.OneIn(2)):
			values[i] = s.Value
			again := kmsg.NewAlterConfigsRequestResourceConfig()
			again.Name, again.Value = s.Name, &values[i]
			resource.Configs = append(resource.Configs, again)
		}
		undo[i] = s.BeginChange(values[i])
	}
	request.Resources = append(request.Resources, resource)
	loose := target.MayBeReset
	target.MayBeReset = true
	call, response := a.Call(t, request)
	reply, ok := response.(*kmsg.AlterConfigsResponse)
	if !ok || len(reply.Resources) != 1 {
		return
	}
	target.MayBeReset = loose
	switch code := kafka.ErrorCode(reply.Resources[0].ErrorCode); {
	case code == kafka.None:
		removed := false
		for i, s := range target.Settings {
			removed = removed || s.Value != "" && values[i] == ""
			undo[i]()
			s.Set(values[i], check.Event(call.Returned))
		}
		a.World.Trace.Sometimes(harness.SettingsReplaced, removed)
	case harness.RejectsChange(code) && !a.Run.MayRejectTiering(code):
		a.FailOnLoss("AlterConfigs for %s failed with %v", target.Name, code)
	}
}

// isPreservedSetting reports whether a setting controls record deletion. The history checks require
// such settings to be constant.
func isPreservedSetting(name string) bool {
	return slices.Contains([]string{config.RetentionMs, config.RetentionBytes, config.CleanupPolicy,
		config.DeleteRetentionMs, config.RemoteStorageEnable, config.RemoteLogDeleteOnDisable,
		config.LocalRetentionMs, config.LocalRetentionBytes, statetopic.Setting}, name)
}
