package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/jepsen/live"
)

// topicPartitionsMax is the most partitions that one request creates. Apache Kafka rejects 10,000.
const topicPartitionsMax = 5000

// topic is the name and the partition count of a topic.
type topic struct {
	name       string
	partitions int
}

// growIdle creates idle topics, one at a time, until their partition counts add up to total.
func (c *localCluster) growIdle(ctx context.Context, total int) error {
	for c.idlePartitions < total {
		t := topic{fmt.Sprint("idle-", len(c.idleTopics)+1),
			min(total-c.idlePartitions, topicPartitionsMax)}
		if err := c.create(ctx, t); err != nil {
			return err
		}
		c.idleTopics = append(c.idleTopics, t)
		c.idlePartitions += t.partitions
		c.run.progress("created %d of %d partitions", c.idlePartitions, total)
	}
	return c.awaitFullISR(ctx, c.idleTopics...)
}

// create creates a topic with default settings and a replica on every node.
func (c *localCluster) create(ctx context.Context, t topic) error {
	return c.createWith(ctx, t, len(c.nodes), nil)
}

// createLarge is like create, but has settings, and adds partitions in steps of topicPartitionsMax.
func (c *localCluster) createLarge(ctx context.Context, t topic, configs map[string]*string) error {
	part := topic{t.name, min(t.partitions, topicPartitionsMax)}
	err := c.createWith(ctx, part, len(c.nodes), configs)
	for err == nil && part.partitions < t.partitions {
		part.partitions = min(t.partitions, part.partitions+topicPartitionsMax)
		err = c.addPartitions(ctx, part)
	}
	return err
}

// addPartitions raises the partition count of a topic to that of t, and waits like createWith.
func (c *localCluster) addPartitions(ctx context.Context, t topic) error {
	err := c.await(ctx, "add partitions to "+t.name, func(ctx context.Context) error {
		responses, err := c.admin.UpdatePartitions(ctx, t.partitions, t.name)
		err = cmp.Or(err, responses.Error())
		switch {
		case errors.Is(err, kerr.InvalidPartitions): // an earlier attempt succeeded
			return nil
		case errors.Is(err, kerr.PolicyViolation):
			return permanentError{fmt.Errorf("%w %s", err, responses[t.name].ErrMessage)}
		}
		return err
	})
	if err == nil {
		err = c.awaitFullISR(ctx, t)
	}
	if err == nil {
		_, err = c.committed(ctx, t)
	}
	return err
}

// createWith creates a topic, and waits until its ISRs are full and its leaders serve requests.
func (c *localCluster) createWith(ctx context.Context, t topic, replicas int,
	configs map[string]*string) error {
	err := c.await(ctx, "create topic "+t.name, func(ctx context.Context) error {
		response, err := c.admin.CreateTopic(ctx, int32(t.partitions), int16(replicas), configs, t.name)
		switch {
		case errors.Is(err, kerr.TopicAlreadyExists): // an earlier attempt succeeded
			return nil
		case errors.Is(err, kerr.PolicyViolation), errors.Is(err, kerr.InvalidPartitions),
			errors.Is(err, kerr.InvalidConfig):
			return permanentError{fmt.Errorf("%w %s", err, response.ErrMessage)}
		}
		return err
	})
	if err == nil {
		err = c.awaitFullISR(ctx, t)
	}
	if err == nil {
		_, err = c.committed(ctx, t)
	}
	return err
}

// awaitFullISR waits until checkISR has succeeded for each topic.
func (c *localCluster) awaitFullISR(ctx context.Context, topics ...topic) error {
	return c.await(ctx, "wait for full ISRs", func(ctx context.Context) error {
		for ; len(topics) > 0; topics = topics[1:] {
			if err := c.checkISR(ctx, topics[0]); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkISR returns nil if every node reports a leader and a full ISR for every partition.
func (c *localCluster) checkISR(ctx context.Context, t topic) error {
	for _, node := range c.client.SeedBrokers() {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.name}}
		response, err := request.RequestWith(ctx, node)
		if err != nil {
			return err
		}
		full := 0
		for _, described := range response.Topics {
			for _, p := range described.Partitions {
				if p.Leader >= 0 && len(p.ISR) == len(p.Replicas) {
					full++
				}
			}
		}
		if full < t.partitions {
			return fmt.Errorf("%d of %d partitions of %s have a full ISR", full, t.partitions, t.name)
		}
	}
	return nil
}

// committed returns the sum of a topic's high watermarks.
func (c *localCluster) committed(ctx context.Context, t topic) (int64, error) {
	offsets, err := c.highWatermarks(ctx, t)
	return sum(offsets), err
}

func sum(values []int64) (total int64) {
	for _, value := range values {
		total += value
	}
	return total
}

// highWatermarks returns the high watermark of each partition.
func (c *localCluster) highWatermarks(ctx context.Context, t topic) ([]int64, error) {
	offsets := make([]int64, t.partitions)
	err := c.await(ctx, "list the offsets of "+t.name, func(ctx context.Context) error {
		ends, err := c.admin.ListEndOffsets(ctx, t.name)
		if err = cmp.Or(err, ends.Error()); err != nil {
			return err
		}
		if len(ends[t.name]) < t.partitions {
			return kerr.UnknownTopicOrPartition
		}
		for i := range offsets {
			offsets[i] = ends[t.name][int32(i)].Offset
		}
		return nil
	})
	return offsets, err
}

// promptDeletion is a broker flag that shortens the delay before segment files are deleted. Pass it
// when starting a cluster on which discard is called.
const promptDeletion = "--log.segment.delete.delay.ms=500"

// discard deletes a topic and waits for the disk, so that neither writeback nor deletion competes
// with the next measurement.
func (c *localCluster) discard(ctx context.Context, t topic) error {
	err := c.await(ctx, "delete topic "+t.name, func(ctx context.Context) error {
		_, err := c.admin.DeleteTopic(ctx, t.name)
		if errors.Is(err, kerr.UnknownTopicOrPartition) { // an earlier attempt succeeded
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	defer syscall.Sync()
	isPartition := func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), t.name+"-") }
	return c.await(ctx, "wait for the deletion of "+t.name, func(context.Context) error {
		return c.eachNode(func(node *live.Process) error {
			entries, err := os.ReadDir(node.DataDir())
			if slices.ContainsFunc(entries, isPartition) {
				return errors.New("its directories still exist")
			}
			return err
		})
	})
}
