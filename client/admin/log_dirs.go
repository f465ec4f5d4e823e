package admin

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/dirstate"
)

// replicaID identifies a current replica.
type replicaID struct {
	PartitionID
	Broker int32
}

// LogDirs is a description of log directories.
type LogDirs struct {
	kadm.DescribedAllLogDirs
	// tiers has the leaders of tiered partitions, if they are Odradek brokers.
	tiers  map[replicaID]*dirstate.Tiers
	spaces map[dirID]dirstate.Space
}

type dirID struct {
	broker int32
	path   string
}

// Space returns what an Odradek broker adds to the sizes of a directory. It is zero unless all
// partitions were described.
func (d *LogDirs) Space(dir kadm.DescribedLogDir) dirstate.Space {
	return d.spaces[dirID{dir.Broker, dir.Dir}]
}

// Tiers returns the sizes of a tiered partition if the replica is its leader, and otherwise nil.
func (d *LogDirs) Tiers(replica kadm.DescribedLogDirPartition) *dirstate.Tiers {
	if replica.IsFuture {
		return nil
	}
	return d.tiers[replicaID{PartitionID{replica.Topic, replica.Partition}, replica.Broker}]
}

// CordonedBrokers returns the brokers whose online directories are all cordoned, sorted.
func (d *LogDirs) CordonedBrokers() (ids []int32) {
	for id, dirs := range d.DescribedAllLogDirs {
		cordoned, open := false, false
		for _, dir := range dirs {
			cordoned, open = cordoned || dir.IsCordoned, open || !dir.IsCordoned && dir.Err == nil
		}
		if cordoned && !open {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// HasTiers reports whether any partition is tiered.
func (d *LogDirs) HasTiers() bool { return len(d.tiers) > 0 }

// DescribeLogDirs is like kadm's DescribeAllLogDirs, which drops the sizes of tiered partitions. A
// nil set selects all partitions. After a *kadm.ShardErrors, the result has the other brokers.
func DescribeLogDirs(ctx context.Context, client *kgo.Client, set kadm.TopicsSet) (
	*LogDirs, error) {
	shards := client.RequestSharded(ctx, logDirsRequest(set))
	dirs, failed := new(LogDirs), &kadm.ShardErrors{Name: "DescribeLogDirs"}
	for _, shard := range shards {
		if shard.Err == nil {
			shard.Err = dirs.add(shard.Meta.NodeID, shard.Resp.(*kmsg.DescribeLogDirsResponse))
		}
		if shard.Err == kerr.ClusterAuthorizationFailed {
			return dirs, &kadm.AuthError{Err: shard.Err}
		} else if shard.Err != nil {
			failed.Errs = append(failed.Errs,
				kadm.ShardError{Req: shard.Req, Err: shard.Err, Broker: shard.Meta})
		}
	}
	if failed.AllFailed = len(failed.Errs) == len(shards); len(failed.Errs) > 0 {
		return dirs, failed
	}
	return dirs, nil
}

func logDirsRequest(set kadm.TopicsSet) *kmsg.DescribeLogDirsRequest {
	q := kmsg.NewPtrDescribeLogDirsRequest()
	if set == nil { // franz-go drops the tags of a request that it splits by partition
		dirstate.RequestSpace(q)
	}
	for topic, partitions := range set {
		q.Topics = append(q.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic,
			Partitions: slices.Collect(maps.Keys(partitions))})
	}
	return q
}

func (d *LogDirs) add(broker int32, response *kmsg.DescribeLogDirsResponse) error {
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return err
	}
	if d.tiers == nil {
		*d = LogDirs{kadm.DescribedAllLogDirs{}, map[replicaID]*dirstate.Tiers{},
			map[dirID]dirstate.Space{}}
	}
	dirs := kadm.DescribedLogDirs{}
	for _, r := range response.Dirs {
		dir := kadm.DescribedLogDir{Broker: broker, Dir: r.Dir, Topics: kadm.DescribedLogDirTopics{},
			Err: kerr.ErrorForCode(r.ErrorCode), TotalBytes: r.TotalBytes, UsableBytes: r.UsableBytes,
			IsCordoned: r.IsCordoned}
		for _, t := range r.Topics {
			dir.Topics[t.Topic] = map[int32]kadm.DescribedLogDirPartition{}
			for _, p := range t.Partitions {
				dir.Topics[t.Topic][p.Partition] = kadm.DescribedLogDirPartition{Broker: broker,
					Dir: r.Dir, Topic: t.Topic, Partition: p.Partition, Size: p.Size,
					OffsetLag: p.OffsetLag, IsFuture: p.IsFuture}
				if tiers := dirstate.ReadTiers(&p.UnknownTags); tiers.IsTiered() {
					d.tiers[replicaID{PartitionID{t.Topic, p.Partition}, broker}] = tiers
				}
			}
		}
		dirs[r.Dir] = dir
		d.spaces[dirID{broker, r.Dir}] = dirstate.ReadSpace(&r)
	}
	d.DescribedAllLogDirs[broker] = dirs
	return nil
}
