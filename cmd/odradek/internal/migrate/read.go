package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/acl"
	"odradek/core/metadata/config"
)

// cluster holds the state that the brokers report.
type cluster struct {
	health *admin.Health
	// features are those of the bootstrap broker.
	features map[string]admin.Feature
	// brokers are the running brokers, by ascending ID.
	brokers []*runningBroker
	topics  kadm.ResourceConfigs
	// acls is nil if every broker applies CIDR ranges.
	acls []acl.Entry
}

type runningBroker struct {
	id       int32
	features map[string]admin.Feature
	configs  []kadm.Config
	// dirs is nil without Describe permission on the cluster.
	dirs kadm.DescribedLogDirs
}

// topicsPerStep is the number of topics whose configs are read within one timeout.
const topicsPerStep = 500

// readCluster sets c.cluster, and adds a finding for each part that it cannot read.
func (c *checker) readCluster(ctx context.Context) {
	c.Progress("connecting")
	client, err := c.Connect(ctx)
	if err != nil {
		c.add(statusUnchecked, "cluster", "%s", c.Explain(err)).
			fix("pass running brokers with --bootstrap, and security settings with --command-config")
		return
	}
	defer client.Close()
	k, seed := &cluster{}, client.SeedBrokers()[0]
	if err := c.step(ctx, "reading the metadata", func(ctx context.Context) (err error) {
		if k.features, err = admin.DescribeFeatures(ctx, seed); err == nil {
			k.health, err = admin.ReadHealth(ctx, seed)
		}
		return err
	}); err != nil {
		c.add(statusUnchecked, "cluster", "%s", c.Explain(err)).
			fix("check the brokers, or raise --timeout")
		return
	}
	if k.features[admin.MetadataVersion].Level == 0 {
		c.add(statusBlocker, "versions", "the cluster has no metadata.version, so it uses ZooKeeper "+
			"or is not Apache Kafka").fix("upgrade to Kafka 3.9 and complete its migration to KRaft")
		return
	}
	c.cluster = k
	c.Progress("probing the brokers")
	k.health.Probe(ctx, client, c.Timeout)
	c.readBrokers(ctx, client)
	c.readACLs(ctx, seed)
	c.checkDeadLetters(ctx, client)
	for names := range slices.Chunk(k.health.Metadata.Topics.Names(), topicsPerStep) {
		step := fmt.Sprintf("reading topic %d of %d", len(k.topics)+1, len(k.health.Metadata.Topics))
		if err := c.step(ctx, step, func(ctx context.Context) error {
			topics, err := admin.DescribeConfigs(ctx, seed, kmsg.ConfigResourceTypeTopic, names...)
			k.topics = append(k.topics, topics...)
			return err
		}); err != nil {
			f := c.unreadable("the topic configs", err)
			c.add(f.Status, "topics", "%s", f.Summary).fix(f.Remedy)
			return
		}
	}
}

func (c *checker) step(ctx context.Context, name string, read func(context.Context) error) error {
	c.Progress(name)
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	return read(ctx)
}

func (c *checker) readBrokers(ctx context.Context, client *kgo.Client) {
	failed := grouped{}
	for _, id := range c.cluster.health.BrokerIDs() {
		if !c.cluster.health.Brokers[id].Up() {
			continue // checkHealth reports brokers that are down
		}
		b := &runningBroker{id: id}
		c.cluster.brokers = append(c.cluster.brokers, b)
		if err := c.step(ctx, fmt.Sprint("reading broker ", id), func(ctx context.Context) error {
			return b.read(ctx, client)
		}); err != nil {
			failed.add(c.unreadable("the settings", err), fmt.Sprint(id))
		}
	}
	c.addGrouped("settings", "broker", failed)
}

func (b *runningBroker) read(ctx context.Context, client *kgo.Client) (err error) {
	if b.features, err = admin.DescribeFeatures(ctx, client.Broker(int(b.id))); err != nil {
		return err
	}
	b.dirs, err = kadm.NewClient(client).DescribeBrokerLogDirs(ctx, b.id, nil)
	if err != nil && !errors.Is(err, kerr.ClusterAuthorizationFailed) { // checkHealth reports a denial
		return err
	}
	all, err := admin.DescribeConfigs(ctx, client, kmsg.ConfigResourceTypeBroker, fmt.Sprint(b.id))
	if err != nil || len(all) == 0 {
		return cmp.Or(err, admin.ErrMissingResult)
	}
	b.configs = all[0].Configs
	return all[0].Err
}

// unreadable returns the finding for configs that could not be read.
func (c *checker) unreadable(what string, err error) finding {
	f := finding{Status: statusUnchecked, Summary: "not authorized to read " + what}
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		f.Remedy = "grant DescribeConfigs on the cluster"
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		f.Remedy = "grant DescribeConfigs on all topics"
	default:
		f.Summary, f.Remedy = "cannot read "+what+": "+c.Explain(err), "retry, or raise --timeout"
	}
	return f
}

// running returns the running broker that has the node's ID, or nil.
func (c *checker) running() *runningBroker {
	if c.cluster != nil && c.node != nil {
		for _, b := range c.cluster.brokers {
			if b.id == int32(c.node.NodeID) {
				return b
			}
		}
	}
	return nil
}

// isMember reports whether the cluster has a broker or voter with the node's ID.
func (c *checker) isMember() bool {
	id := int32(c.node.NodeID)
	return c.cluster != nil && (c.cluster.health.Brokers[id] != nil || c.cluster.health.IsVoter(id))
}

func (b *runningBroker) isOdradek() bool { return valueOf(b.configs, config.FlushPolicy) != "" }

// valueOf returns the value of a config, or "" if it is missing or hidden.
func valueOf(configs []kadm.Config, name string) string {
	for _, c := range configs {
		if c.Key == name {
			return c.MaybeValue()
		}
	}
	return ""
}
