//go:build synctests

package registrytest_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"odradek/dev/testkit/suite"
	"odradek/sim/simtest"
	"odradek/sim/simtest/registrytest"
)

// checkCopy checks an application that copies values. It requires each to have a known schema, and
// to be in the partition of its encoded key.
func checkCopy(c *simtest.Cluster, format string, commitsFirst bool) error {
	registry := registrytest.New(c)
	registry.Register("in-key", "AVRO", `"string"`)
	registry.Register("in-value", format, formats[format])
	app := func(ctx context.Context, in *simtest.Instance) error {
		schemas := connect(registry)
		partitioner := kgo.StickyKeyPartitioner(nil).ForTopic("in")
		client := suite.Must(kgo.NewClient(kgo.SeedBrokers(in.Addrs()...), kgo.Dialer(in.DialContext),
			kgo.ConsumerGroup("copy"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit()))
		defer client.Close()
		for ctx.Err() == nil {
			input := client.PollFetches(ctx).Records()
			var output []*kgo.Record
			for _, r := range input {
				if want := partitioner.Partition(r, 3); int(r.Partition) != want {
					return fmt.Errorf("the key %q is in partition %d, want %d", r.Key, r.Partition, want)
				}
				id, _, err := new(sr.ConfluentHeader).DecodeID(r.Value)
				if err != nil {
					return fmt.Errorf("the input is not encoded: %w", err)
				}
				if _, err := schemas.SchemaByID(ctx, id); err != nil {
					return err
				}
				output = append(output, &kgo.Record{Topic: "out", Value: r.Value})
			}
			if commitsFirst {
				client.CommitRecords(ctx, input...)
			}
			if err := client.ProduceSync(ctx, output...).FirstErr(); err != nil {
				return err
			}
			if err := client.CommitRecords(ctx, input...); err != nil {
				return err
			}
		}
		return nil
	}
	return c.Check(simtest.Pipeline{App: app, Input: "in", Output: "out", Match: "key=json:id",
		Duration: 15 * time.Second})
}

func TestCheckPasses(t *testing.T) {
	for format := range formats {
		t.Run(format, func(t *testing.T) {
			simtest.Run(t, simtest.Config{Seeds: 2}, func(c *simtest.Cluster) error {
				return checkCopy(c, format, false)
			})
		})
	}
}

func TestCheckFindsLoss(t *testing.T) {
	f := simtest.Find(t, simtest.Config{}, func(c *simtest.Cluster) error {
		return checkCopy(c, "AVRO", true)
	})
	if f == nil || f.Rule != string(simtest.AtLeastOnce) || !strings.Contains(f.Err.Error(), `"r`) {
		t.Errorf("got %+v, want the loss of a record with a decoded ID", f)
	}
}
