package records

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// lifeMinMs is how long an imported record must have left, or a tenth of a shorter retention.
const lifeMinMs = 60 * 60 * 1000

var errExpires = errors.New("the record would expire")

// ageCheck returns a function that rejects the timestamp of a record that the topic's retention is
// about to delete. It returns nil if the topic keeps records of any age.
func (o *produce) ageCheck(ctx context.Context, client *kgo.Client) func(time.Time) error {
	configs, missing := o.topicConfigs(ctx, client)
	problem := "the retention of " + o.topic + " is"
	remedy := "give the topic a longer retention.ms, such as unlimited"
	if len(configs) == 0 {
		configs = map[string]string{"cleanup.policy": "delete", "retention.ms": "604800000"}
		problem = "the retention of " + o.topic + " cannot be read and may be"
		remedy = "get DescribeConfigs on the topic, so that its retention can be checked"
	}
	if missing {
		remedy = "first run `odradek topics create " + o.topic + " -c retention.ms=unlimited`"
	}
	if configs["message.timestamp.type"] == "LogAppendTime" {
		fmt.Fprintf(o.Console.Err, "warning: %s has message.timestamp.type=LogAppendTime, so the "+
			"broker replaces the timestamps\n", o.topic)
		return nil
	}
	retention, err := strconv.ParseInt(configs["retention.ms"], 10, 64)
	if err != nil || retention < 0 || !strings.Contains(configs["cleanup.policy"], "delete") {
		return nil
	}
	ageMax := retention - min(lifeMinMs, retention/10)
	return func(at time.Time) error {
		if o.Console.Now().UnixMilli()-at.UnixMilli() <= ageMax {
			return nil
		}
		return &cli.Error{Cause: errExpires,
			Message: fmt.Sprintf("the record would expire at once: its timestamp is %s, and %s %s",
				units.Timestamp(at.UnixMilli()), problem,
				units.Duration(time.Duration(retention)*time.Millisecond)),
			Hint: remedy + "; or pass --new-timestamps, or --force to import anyway"}
	}
}

// topicConfigs returns the topic's configs, or if it is missing, those that it gets when the first
// record creates it. They are empty if they cannot be read.
func (o *produce) topicConfigs(
	ctx context.Context, client *kgo.Client,
) (configs map[string]string, missing bool) {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	adm := kadm.NewClient(client)
	configs = map[string]string{}
	topics, _ := adm.DescribeTopicConfigs(ctx, o.topic)
	for _, topic := range topics {
		missing = errors.Is(topic.Err, kerr.UnknownTopicOrPartition)
		for _, config := range topic.Configs {
			configs[config.Key] = config.MaybeValue()
		}
	}
	if len(configs) == 0 {
		validated, _ := adm.ValidateCreateTopics(ctx, -1, -1, nil, o.topic)
		for key, config := range validated[o.topic].Configs {
			configs[key] = config.MaybeValue()
		}
	}
	return configs, missing
}
