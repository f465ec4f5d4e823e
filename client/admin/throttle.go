package admin

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

var (
	throttleRates    = []string{config.FollowerThrottledRate, config.LeaderThrottledRate}
	throttleReplicas = []string{config.FollowerThrottledReplicas, config.LeaderThrottledReplicas}
)

// Throttle is the set of configs that limit replication to out-of-sync replicas (KIP-73).
type Throttle struct {
	// Brokers lists the IDs of the brokers with a rate. "" stands for the cluster-wide default.
	Brokers []string
	// Rate is the highest of their rates per second, or 0 if Kafka hides the values.
	Rate units.ByteSize
	// Topics have throttled replicas.
	Topics []string
	// Values is set by ReadThrottle.
	Values ThrottleValues
}

// IsSet reports whether any throttle config is set.
func (t Throttle) IsSet() bool { return len(t.Brokers)+len(t.Topics) > 0 }

// ReadThrottle finds the throttle configs of the running brokers and the topics, whichever tool set
// them. It skips the topics whose configs the caller may not describe.
func ReadThrottle(ctx context.Context, client kmsg.Requestor) (t Throttle, err error) {
	const op = "describe the replication throttle"
	metadata, err := ReadMetadata(ctx, client)
	if err != nil {
		return t, err
	}
	t.Values = ThrottleValues{}
	names := []string{""}
	for _, b := range metadata.Brokers {
		names = append(names, fmt.Sprint(b.NodeID))
	}
	brokers, err := DescribeConfigs(ctx, client, kmsg.ConfigResourceTypeBroker, names...)
	if err != nil {
		return t, wrap(op, err)
	}
	for _, r := range brokers {
		if r.Err != nil {
			return t, wrap(op, r.Err)
		}
		for _, c := range r.Configs {
			if slices.Contains(throttleRates, c.Key) &&
				(r.Name == "" || c.Source == kmsg.ConfigSourceDynamicBrokerConfig) {
				rate, _ := strconv.ParseInt(c.MaybeValue(), 10, 64) // 0 if the broker hides the value
				t.Brokers, t.Rate = append(t.Brokers, r.Name), max(t.Rate, units.ByteSize(rate))
				t.Values[ThrottleKey{kmsg.ConfigResourceTypeBroker, r.Name, c.Key}] = c.MaybeValue()
			}
		}
	}
	t.Brokers = slices.Compact(t.Brokers)
	topics, err := describeConfigKeys(ctx, client, kmsg.ConfigResourceTypeTopic, throttleReplicas,
		metadata.Topics.Names()...)
	for _, r := range topics {
		for _, c := range r.Configs {
			if slices.Contains(throttleReplicas, c.Key) && c.MaybeValue() != "" {
				t.Topics = append(t.Topics, r.Name)
				t.Values[ThrottleKey{kmsg.ConfigResourceTypeTopic, r.Name, c.Key}] = c.MaybeValue()
			}
		}
	}
	t.Topics = slices.Compact(t.Topics)
	return t, wrap(op, err)
}

// SetThrottle limits the replication of topics on all brokers, by setting the cluster-wide default
// rate. It also updates any existing per-broker rates, because they would override that default.
func SetThrottle(ctx context.Context, client kmsg.Requestor, rate units.ByteSize,
	topics []string) error {
	old, err := ReadThrottle(ctx, client)
	if err != nil {
		return err
	}
	brokers := slices.Compact(append([]string{""}, old.Brokers...))
	return Throttle{Brokers: brokers, Rate: rate, Topics: topics}.Set(ctx, client)
}

// Set writes the configs, throttling all replicas of the topics.
func (t Throttle) Set(ctx context.Context, client kmsg.Requestor) error {
	return t.alter(ctx, client, kadm.SetConfig, new(fmt.Sprint(int64(t.Rate))), new("*"))
}

// Remove deletes the configs.
func (t Throttle) Remove(ctx context.Context, client kmsg.Requestor) error {
	return t.alter(ctx, client, kadm.DeleteConfig, nil, nil)
}

func (t Throttle) alter(ctx context.Context, client kmsg.Requestor, op kadm.IncrementalOp,
	rate, replicas *string) error {
	changes := func(names []string, value *string) (all []kadm.AlterConfig) {
		for _, name := range names {
			all = append(all, kadm.AlterConfig{Op: op, Name: name, Value: value})
		}
		return all
	}
	update := ConfigUpdate{Kind: kmsg.ConfigResourceTypeBroker, Names: t.Brokers,
		Changes: changes(throttleRates, rate)}
	if err := update.Apply(ctx, client, "change the replication throttle of the brokers"); err != nil {
		return err
	}
	update = ConfigUpdate{Kind: kmsg.ConfigResourceTypeTopic, Names: t.Topics,
		Changes: changes(throttleReplicas, replicas)}
	return PartialIf(len(t.Brokers) > 0,
		update.Apply(ctx, client, "change the replication throttle of the topics"))
}
