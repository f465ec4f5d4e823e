package bench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/jepsen/live"
	"odradek/jepsen/process"
	"odradek/netio/wait"
)

// cores calls work, and returns the average number of cores that all nodes used in the meantime.
func (c *localCluster) cores(work func() error) (float64, error) {
	began := time.Now()
	used, err := c.cpuDuring(work)
	return float64(used) / float64(time.Since(began)), err
}

// idleCores returns the CPU usage of a cluster without load. It takes the lowest of several
// intervals, which excludes the rest of the startup.
func (c *localCluster) idleCores(ctx context.Context) (float64, error) {
	const intervals, length = 3, 500 * time.Millisecond
	lowest := math.Inf(1)
	for range intervals {
		cores, err := c.cores(func() error {
			wait.Sleep(ctx, length)
			return ctx.Err()
		})
		if err != nil {
			return 0, err
		}
		lowest = min(lowest, cores)
	}
	return lowest, nil
}

// cpuDuring calls work, and returns the CPU time that all nodes used in the meantime.
func (c *localCluster) cpuDuring(work func() error) (time.Duration, error) {
	before, err := c.cpuTime()
	if err != nil {
		return 0, err
	}
	if err := work(); err != nil {
		return 0, err
	}
	after, err := c.cpuTime()
	return after - before, err
}

func (c *localCluster) cpuTime() (total time.Duration, err error) {
	err = c.eachNode(func(node *live.Process) error {
		used, err := process.CPUTime(node.PID())
		total += used
		return err
	})
	return total, err
}

// memory returns the largest current and peak resident memory of any node.
func (c *localCluster) memory() (current, peak units.ByteSize, err error) {
	err = c.eachNode(func(node *live.Process) error {
		m, err := process.ReadMemory(node.PID())
		current, peak = max(current, units.ByteSize(m.Resident)), max(peak, units.ByteSize(m.Peak))
		return err
	})
	return current, peak, err
}

// quorum returns the active controller and its epoch, which every election increments.
func (c *localCluster) quorum(ctx context.Context) (leader, epoch int32, err error) {
	err = c.await(ctx, "describe the quorum", func(ctx context.Context) error {
		request := kmsg.NewPtrDescribeQuorumRequest()
		request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
			Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
		response, err := request.RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
			return cmp.Or(kerr.ErrorForCode(response.ErrorCode), errors.New("empty response"))
		}
		p := response.Topics[0].Partitions[0]
		leader, epoch = p.LeaderID, p.LeaderEpoch
		return kerr.ErrorForCode(p.ErrorCode)
	})
	return leader, epoch, err
}

// fencings returns a table cell with the number of times that brokers have been fenced. It reads
// the nodes' logs, because polling the metadata would miss a broker that is fenced only briefly.
// The cell is empty if the logs are not in Odradek's format.
func (c *localCluster) fencings() (cell any, err error) {
	most := 0
	err = c.eachNode(func(node *live.Process) error {
		log, err := readBrokerLog(node)
		if bytes.Contains(log, []byte("broker unfenced broker=")) {
			most = max(most, bytes.Count(log, []byte("broker fenced broker=")))
			cell = most
		}
		return err
	})
	return cell, err
}

func readBrokerLog(node *live.Process) ([]byte, error) {
	return os.ReadFile(filepath.Join(node.Dir, "broker.log"))
}
