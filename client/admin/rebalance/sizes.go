package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
)

// Sizes has the sizes and directories of all replicas.
type Sizes map[admin.PartitionID]partitionSizes

type partitionSizes struct {
	replicas map[int32]replicaSize // by broker
	tiers    *dirstate.Tiers       // nil unless the partition is tiered
	largest  int64
}

type replicaSize struct {
	bytes int64
	// dir is an index of the broker's sorted directories.
	dir int
}

// ReadSizes returns the current sizes. drained is the broker to drain, or NoBroker.
func (c Cluster) ReadSizes(ctx context.Context, drained kafka.BrokerID) (Sizes, error) {
	dirs, err := c.readDirs(ctx, drained)
	if err != nil {
		return nil, err
	}
	return sizesOf(dirs), nil
}

// readDirs tolerates a failed request to the drained broker, which may be down but not yet fenced.
func (c Cluster) readDirs(ctx context.Context, drained kafka.BrokerID) (*admin.LogDirs, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	dirs, err := admin.DescribeLogDirs(ctx, c.Client, nil)
	op := "fetch replica sizes"
	if failed, ok := errors.AsType[*kadm.ShardErrors](err); ok {
		broker := failed.Errs[0].Broker.NodeID // negative if it has left the metadata
		mayBeDrained := drained != kafka.NoBroker && (broker < 0 || broker == int32(drained))
		if len(failed.Errs) == 1 && !failed.AllFailed && mayBeDrained &&
			dirs.DescribedAllLogDirs[int32(drained)] == nil {
			return dirs, nil
		}
		if broker >= 0 {
			op = fmt.Sprintf("%s from broker %d", op, broker)
		}
	}
	if err != nil {
		return nil, &admin.Error{Op: op, Err: err}
	}
	return dirs, nil
}

func sizesOf(dirs *admin.LogDirs) Sizes {
	sizes := Sizes{}
	for broker, described := range dirs.DescribedAllLogDirs {
		for index, dir := range described.Sorted() {
			dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
				if p.IsFuture {
					return
				}
				s := sizes[idOf(p.Topic, p.Partition)]
				if s.replicas == nil {
					s.replicas = map[int32]replicaSize{}
				}
				s.replicas[broker] = replicaSize{p.Size, index}
				s.largest = max(s.largest, p.Size)
				s.tiers = cmp.Or(dirs.Tiers(p), s.tiers)
				sizes[idOf(p.Topic, p.Partition)] = s
			})
		}
	}
	return sizes
}

// Remaining returns the number of bytes that the new replicas still have to fetch.
func (s Sizes) Remaining(moves ...Move) (bytes int64) {
	for _, m := range moves {
		for _, broker := range m.added() {
			bytes += s[m.PartitionID].remaining(broker)
		}
	}
	return bytes
}

func (s partitionSizes) remaining(broker int32) int64 {
	fetched := s.largest
	if s.tiers != nil {
		fetched = s.tiers.Copied
	}
	return max(0, fetched-s.replicas[broker].bytes)
}
