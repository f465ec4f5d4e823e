package instance

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
	"odradek/core/protocol/statetopic"
	"odradek/netio/wait"
	"odradek/schema/registry/state"
)

// batchBytesMax is the most that Kafka's clients write and read by default.
const batchBytesMax = 1_000_000

// describeTopics returns the two topics. It creates those that are missing.
func describeTopics(g gateway.Gateway, c Config) ([]gateway.Topic, error) {
	deadline := g.Now().Add(c.Timeout)
	for attempt := 0; ; attempt++ {
		topics, err := g.DescribeTopics(c.topics())
		if err != nil {
			return nil, err
		}
		var missing []string
		for _, t := range topics {
			if t.Partitions > 1 {
				return nil, fmt.Errorf("topic %q is %w: it has %d partitions; copy its records to a "+
					"compacted topic with 1 partition, or delete it if it is empty",
					t.Name, gateway.ErrInvalid, t.Partitions)
			} else if t.Partitions == 0 {
				missing = append(missing, t.Name)
			}
		}
		switch {
		case missing == nil:
			return topics, nil
		case attempt == 0:
			err = createTopics(g, c, missing)
		case g.Now().After(deadline):
			err = errors.New("the brokers do not list topic " + missing[0] + " yet")
		default:
			err = g.Sleep(wait.Backoff(attempt, c.pollWait()/10, c.pollWait()))
		}
		if err != nil {
			return nil, err
		}
	}
}

func createTopics(admin gateway.Admin, c Config, names []string) error {
	var specs []gateway.TopicSpec
	for _, name := range names {
		kind := statetopic.SchemaIDs
		if name == c.Topic {
			kind = statetopic.Schemas
		}
		specs = append(specs, gateway.TopicSpec{Name: name, Partitions: 1, State: kind,
			Configs: []gateway.TopicConfig{{Name: "cleanup.policy", Value: "compact"}}})
	}
	return gateway.CreateReplicated(admin, specs, c.ReplicationFactor)
}

// describeRestores returns the restores of a snapshot's main topic. It fails during a restore.
func describeRestores(admin gateway.Admin, c Config, s *Snapshot) (state.Restores, error) {
	report, err := admin.DescribeAncestry([]string{c.Topic})
	switch {
	case err != nil:
		return state.Restores{}, err
	case report.Unfinished:
		return state.Restores{}, errors.New("the cluster is being restored; if the restore was " +
			"interrupted, run `odradek remote restore --all` again")
	case report.Topics[0].ID != s.TopicID():
		return state.Restores{}, errors.New("the topic has been replaced")
	}
	topic := report.Topics[0]
	return state.Restores{Generation: report.Generation, Topic: int64(len(topic.Ancestors)),
		Losses: int64(len(topic.Losses))}, nil
}

// checkWritable verifies that the topics keep their records and that no other registry writes them.
// It returns the size limit of a record batch.
func checkWritable(admin gateway.Admin, c Config, s *Snapshot) (bytesMax int, err error) {
	if s.Foreign {
		return 0, fmt.Errorf("topic %q is %w: its records are not those of a schema registry; give "+
			"this registry another topic", c.Topic, gateway.ErrInvalid)
	}
	if members, err := admin.CountMembers(c.Group); err != nil {
		return 0, fmt.Errorf("check that no other registry is running: %w", err)
	} else if members > 0 {
		return 0, fmt.Errorf("writing is %w: another schema registry is running, because group %q "+
			"has members; stop all its instances, or if it uses another topic, give this registry "+
			"another previous-group", gateway.ErrInvalid, c.Group)
	}
	all, err := admin.DescribeConfigs(c.topics())
	if err != nil {
		return 0, err
	}
	bytesMax = batchBytesMax
	for i, configs := range all {
		policy := configValue(configs, "cleanup.policy")
		if strings.Contains(cmp.Or(policy, "delete"), "delete") {
			return 0, fmt.Errorf("topic %q is %w: with cleanup.policy=%s, retention deletes schemas; "+
				"set cleanup.policy=compact", c.topics()[i], gateway.ErrInvalid, policy)
		}
		if limit, err := strconv.Atoi(configValue(configs, "max.message.bytes")); err == nil {
			bytesMax = min(bytesMax, limit)
		}
	}
	return bytesMax, nil
}

func configValue(configs []gateway.TopicConfig, name string) string {
	i := slices.IndexFunc(configs, func(c gateway.TopicConfig) bool { return c.Name == name })
	if i < 0 {
		return ""
	}
	return configs[i].Value
}
