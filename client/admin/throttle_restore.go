package admin

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/netio/wait"
)

// ThrottleKey identifies one throttle config of a broker, of all brokers or of a topic.
type ThrottleKey struct {
	Kind           kmsg.ConfigResourceType
	Resource, Name string
}

// IsRate distinguishes a rate from a topic's list of replicas.
func (k ThrottleKey) IsRate() bool { return k.Kind == kmsg.ConfigResourceTypeBroker }

// ThrottleValues has the values of throttle configs. A rate is empty if Kafka hides it.
type ThrottleValues map[ThrottleKey]string

// Covers reports whether all replicas of a topic are throttled, as after SetThrottle.
func (t Throttle) Covers(topic string) bool {
	return t.Values[ThrottleKey{kmsg.ConfigResourceTypeTopic, topic, throttleReplicas[0]}] == "*"
}

// IsActive reports whether the throttle has a rate and covers a topic.
func (t Throttle) IsActive() bool {
	return len(t.Brokers) > 0 && slices.ContainsFunc(t.Topics, t.Covers)
}

// MayBeTemporary reports whether a command could have set the throttle. SetThrottle gives leaders
// and followers on all brokers the same rate.
func (t Throttle) MayBeTemporary() bool {
	leader := ThrottleKey{kmsg.ConfigResourceTypeBroker, "", config.LeaderThrottledRate}
	follower := ThrottleKey{kmsg.ConfigResourceTypeBroker, "", config.FollowerThrottledRate}
	rate, hasLeader := t.Values[leader]
	_, hasFollower := t.Values[follower]
	for k, value := range t.Values {
		if k.IsRate() && value != rate {
			return false
		}
	}
	return hasLeader && hasFollower && t.IsActive()
}

const (
	// batchGapMax is how long a running balance or drain may have no reassignment in flight.
	batchGapMax       = time.Second
	batchPollInterval = 100 * time.Millisecond
)

// WatchForBatch reports whether a throttle is needed. It repeats isMoving for long enough to see
// the next batch of a balance or drain.
func WatchForBatch(ctx context.Context, isMoving func() (bool, error)) (bool, error) {
	for end := time.Now().Add(batchGapMax); time.Now().Before(end); {
		if moving, err := isMoving(); moving || err != nil {
			return moving, err
		}
		wait.Sleep(ctx, batchPollInterval)
	}
	return false, nil
}

// Cleared returns the throttle without the values that SetThrottle could have written. Restoring
// the result removes them.
func (t Throttle) Cleared() Throttle {
	t.Values = maps.Clone(t.Values)
	maps.DeleteFunc(t.Values, func(k ThrottleKey, v string) bool { return k.IsRate() || v == "*" })
	return t
}

// Reversal returns the values that undo all calls of SetThrottle between two results of
// ReadThrottle, t and now.
func (t Throttle) Reversal(now Throttle) ThrottleValues {
	changes := ThrottleValues{}
	for k, value := range now.Values {
		isWritten := value == "*"
		if k.IsRate() {
			isWritten = k.Resource == "" || slices.Contains(t.Brokers, k.Resource)
		}
		if isWritten && (value == "" || value != t.Values[k]) {
			changes[k] = t.Values[k]
		}
	}
	return changes
}

// Write sets the configs, and deletes those with an empty value.
func (v ThrottleValues) Write(ctx context.Context, client kmsg.Requestor) error {
	type change struct {
		kind        kmsg.ConfigResourceType
		name, value string
	}
	resources := map[change][]string{}
	for k, value := range v {
		c := change{k.Kind, k.Name, value}
		resources[c] = append(resources[c], k.Resource)
	}
	for c, names := range resources {
		alter := kadm.AlterConfig{Op: kadm.SetConfig, Name: c.name, Value: &c.value}
		if c.value == "" {
			alter = kadm.AlterConfig{Op: kadm.DeleteConfig, Name: c.name}
		}
		update := ConfigUpdate{Kind: c.kind, Names: names, Changes: []kadm.AlterConfig{alter}}
		if err := update.Apply(ctx, client, "reset the replication throttle"); err != nil {
			return err
		}
	}
	return nil
}
