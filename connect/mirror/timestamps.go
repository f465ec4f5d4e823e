package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// These topic settings are never copied, but chosen so that the target keeps every timestamp.
const (
	timestampSettings = "message.timestamp."
	timestampType     = timestampSettings + "type"
	timestampBefore   = timestampSettings + "before.max.ms"
	timestampAfter    = timestampSettings + "after.max.ms"
)

// admitTimestamps makes the mirrors of topics accept and keep the source's timestamps. It returns
// an error for each topic that must not be copied now.
func (t *topicSettings) admitTimestamps(
	ctx context.Context, topics []string, sources map[string]describedSettings,
) map[string]error {
	if !t.task.Config.Bool("preserve.timestamps") {
		return nil
	}
	targets := t.target.Describe(ctx, t.names.targets(topics),
		timestampType, timestampBefore, timestampAfter)
	problems, restamped := map[string]error{}, map[string]bool{}
	for _, topic := range topics {
		name := t.names.target(topic)
		target := targets[name]
		if target.Err != nil && !errors.Is(target.Err, kerr.TopicAuthorizationFailed) {
			problems[topic] = fmt.Errorf("describe the settings of topic %s: %w", name, target.Err)
			continue
		}
		changes := timestampChanges(sources[topic], target)
		// A limit that cannot be raised needs no error here, because the broker rejects the record.
		switch {
		case len(changes) > 0 && t.target.Alter(ctx, name, changes) == nil:
			problems[topic] = errTargetPending
		case target.Overrides[timestampType] == "LogAppendTime": // the choice of the topic's owner
			if restamped[name] = true; !t.restamped[name] {
				t.task.Logger.Warn("the target topic replaces the timestamps of the copies; to keep them, "+
					"set its "+timestampType+" to CreateTime", "topic", name)
			}
		case target.All[timestampType] == "LogAppendTime":
			problems[topic] = fmt.Errorf("the target topic %s would replace the timestamps; set its %s "+
				"to CreateTime, or the connector's preserve.timestamps to false", name, timestampType)
		}
	}
	t.restamped = restamped
	return problems
}

func timestampChanges(source, target describedSettings) (changes []kadm.AlterConfig) {
	if target.All[timestampType] == "LogAppendTime" && target.Overrides[timestampType] == "" {
		changes = append(changes, kadm.AlterConfig{Name: timestampType, Value: new("CreateTime")})
	}
	unlimited := strconv.FormatInt(math.MaxInt64, 10)
	raise := func(name, limit string) {
		current, currentErr := strconv.ParseInt(target.All[name], 10, 64)
		wanted, wantedErr := strconv.ParseInt(limit, 10, 64)
		if currentErr == nil && wantedErr == nil && current < wanted {
			changes = append(changes, kadm.AlterConfig{Name: name, Value: &limit})
		}
	}
	if target.Overrides[timestampBefore] == "" { // a backlog is older than any limit of the source
		raise(timestampBefore, unlimited)
	}
	if source.Err == nil {
		raise(timestampAfter, cmp.Or(source.All[timestampAfter], unlimited))
	}
	return changes
}
