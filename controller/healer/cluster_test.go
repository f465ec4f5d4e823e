package healer

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/dev/testkit/suite"
	"odradek/replica/shardtest"
)

const (
	gib       = int64(1) << 30
	diskBytes = 100 * gib
	delay     = 15 * time.Minute
)

type ids = []kafka.BrokerID

// cluster runs a healer and the controller's decisions on scripted brokers, with default settings.
// It has one topic, orders.
type cluster struct {
	*shardtest.Shard
	t      testing.TB
	healer *Healer
	now    kafka.Instant
	// sizes has the bytes of each partition, and otherBytes those of other files in a directory.
	sizes      []int64
	otherBytes map[record.UUID]int64
	// removingBytes has the size of the deleted logs in a directory.
	removingBytes map[record.UUID]int64
	silent        ids
	// stuck keeps new replicas from catching up. Otherwise they do so within a step.
	stuck bool
	// copied has the size of each partition's stuck replica.
	copied map[int]int64
	// sessions is nil until a disk is impaired.
	sessions *controller.Sessions
}

var ordersID = kafka.TopicID{1, 2, 3}

func orders(p int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: ordersID, Partition: kafka.Partition(p)}
}

func dirOf(id kafka.BrokerID, index byte) record.UUID { return record.UUID{byte(id), index} }

// newCluster has a broker for each letter of racks, and a partition of 1 GiB for each assignment.
func newCluster(t testing.TB, racks string, assignments ...ids) *cluster {
	c := &cluster{Shard: shardtest.New(t), t: t, now: 1, otherBytes: map[record.UUID]int64{}}
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{{Name: "node.id", Value: "1"},
		{Name: "controller.listener.names", Value: "CONTROLLER"},
		{Name: "listeners", Value: "PLAINTEXT://a:9092,CONTROLLER://a:9093"},
		{Name: "controller.quorum.voters", Value: "1@a:9093,2@b:9093"}}})
	suite.NoError(t, err)
	c.Static = static
	c.Apply(controller.Bootstrap(c.Image, 1)...)
	c.Apply(ledger.Bootstrap(c.Image)...)
	c.failOver()
	for i, rack := range racks {
		c.commit(registration(kafka.BrokerID(i+1), string(rack)))
	}
	records := []record.Record{&record.TopicRecord{Name: "orders", TopicID: ordersID}}
	for i, replicas := range assignments {
		p := &record.PartitionRecord{TopicID: ordersID, PartitionID: kafka.Partition(i),
			Replicas: replicas, ISR: replicas, Leader: replicas[0]}
		for _, id := range replicas {
			p.Directories = append(p.Directories, dirOf(id, 0))
		}
		records = append(records, p)
		c.sizes = append(c.sizes, gib)
	}
	c.commit(records...)
	return c
}

func registration(id kafka.BrokerID, rack string) *record.RegisterBrokerRecord {
	return &record.RegisterBrokerRecord{BrokerID: id, Rack: &rack,
		LogDirs:  []record.UUID{dirOf(id, 0)},
		Features: []record.Feature{{Name: healing.Feature, Max: healing.GrowthLevel}}}
}

func (c *cluster) view() controller.View {
	v := controller.ViewOf(c.Context)
	v.Now = c.now
	v.Sessions = c.sessions
	return v
}

func (c *cluster) failOver() { c.healer = New(c.view(), c.World.Log, c.World.Trace) }

func (c *cluster) commit(records ...record.Record) {
	before := c.Image
	c.Apply(records...)
	c.healer.Observe(before, c.view(), records)
}

// decide commits the records of a request.
func (c *cluster) decide(records ...record.Record) {
	c.commit(Amend(c.Image, nil, nil, records)...)
}

func (c *cluster) set(name, value string) { c.commit(clusterSetting(name, &value)) }

func (c *cluster) stop(brokers ...kafka.BrokerID) {
	for _, id := range brokers {
		c.commit(c.view().Fence(id)...)
	}
}

func (c *cluster) restart(id kafka.BrokerID) {
	c.decide(&record.BrokerRegistrationChangeRecord{BrokerID: id, Fenced: record.Clear})
}

// reassign is an operator's request. Without replicas it cancels.
func (c *cluster) reassign(partition int32, replicas ...int32) {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "orders",
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
			{Partition: partition, Replicas: replicas}}}}
	c.request(q)
}

func (c *cluster) electUnclean() {
	records, _ := controller.ElectLeaders(c.view(), &kafka.Caller{},
		&kmsg.ElectLeadersRequest{ElectionType: 1, TimeoutMillis: 1000})
	c.commit(records...)
}

func (c *cluster) unpin() {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	healing.MarkUnpin(q)
	c.request(q)
}

func (c *cluster) request(q *kmsg.AlterPartitionAssignmentsRequest) {
	records, response := controller.AlterPartitionReassignments(c.view(), nil, q)
	c.commit(Amend(c.Image, q, response, records)...)
	c.healer.OperatorActed(c.now)
}

func (c *cluster) run(d time.Duration) {
	for end := c.now.Plus(d); c.now < end; c.now = c.now.Plus(idleStep) {
		for i := range c.sizes {
			c.catchUp(orders(i))
		}
		for b := range c.Image.Brokers() {
			if b.Active() && !slices.Contains(c.silent, b.ID) {
				c.healer.Receive(c.now, b, c.reportOf(b))
			}
		}
		c.commit(c.healer.Step(c.view(), nil)...)
		if job := c.healer.NextJob(c.Image, func(kafka.BrokerID) int { return 0 }); job != nil {
			job.Run()
			c.healer.Adopt(job, c.now)
		}
	}
}

// catchUp makes the leader propose all available replicas as the ISR.
func (c *cluster) catchUp(id kafka.TopicPartition) {
	p := c.Image.Partition(id)
	if p == nil || p.Leader == kafka.NoBroker {
		return
	}
	proposal := kmsg.AlterPartitionRequestTopicPartition{Partition: int32(id.Partition),
		LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}
	for _, replica := range p.Replicas {
		b := c.Image.Broker(replica)
		lags := c.stuck && slices.Contains(p.AddingReplicas, replica)
		if b != nil && b.Active() && b.HasOnlineDir(p.Directory(replica)) && !lags {
			proposal.NewISR = append(proposal.NewISR, int32(replica))
		}
	}
	records, _ := controller.AlterPartition(c.view(), nil, &kmsg.AlterPartitionRequest{Version: 2,
		BrokerID: int32(p.Leader), Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: id.Topic,
			Partitions: []kmsg.AlterPartitionRequestTopicPartition{proposal}}}})
	c.commit(records...)
}

func (c *cluster) reportOf(b *image.Broker) *UsageReport {
	r := &UsageReport{}
	for _, dir := range b.LogDirs {
		r.Dirs = append(r.Dirs, DirUsage{ID: dir, Path: fmt.Sprint("/disk", dir[1]),
			TotalBytes: diskBytes, UsedBytes: c.otherBytes[dir] + c.removingBytes[dir],
			RemovingBytes: c.removingBytes[dir]})
	}
	for i, size := range c.sizes {
		p := c.Image.Partition(orders(i))
		if p == nil {
			continue
		}
		if slices.Contains(p.AddingReplicas, b.ID) {
			size = c.copied[i]
		} else if !slices.Contains(p.ISR, b.ID) {
			continue
		}
		if size > 0 {
			dir := r.IndexOf(p.Directory(b.ID))
			r.Dirs[dir].UsedBytes += size
			r.Replicas = append(r.Replicas,
				ReplicaUsage{Partition: orders(i), Dir: int32(dir), Bytes: size})
		}
	}
	return r
}

func (c *cluster) status() *healing.Status { return c.healer.Status(c.view()) }

// wantReplicas checks each partition's sorted replicas, such as "12 124" for two partitions.
func (c *cluster) wantReplicas(want string) {
	c.t.Helper()
	var all []string
	for _, p := range c.Image.Topic("orders").Partitions() {
		all = append(all, joinIDs(slices.Sorted(slices.Values(p.Replicas)), ""))
	}
	if got := strings.Join(all, " "); got != want {
		c.t.Fatalf("the replicas are %s, want %s\n%+v", got, want, c.status())
	}
}

func (c *cluster) wantStatus(state healing.State, obstacles ...healing.ObstacleKind) {
	c.t.Helper()
	s := c.status()
	var kinds []healing.ObstacleKind
	for _, o := range s.Obstacles {
		kinds = append(kinds, o.Kind)
	}
	if s.State != state || !slices.Equal(kinds, obstacles) {
		c.t.Fatalf("want %s with %v, got %+v", state, obstacles, s)
	}
}

func (c *cluster) wantCount(id kafka.BrokerID, want int) {
	c.t.Helper()
	if got := c.Image.ReplicaCount(id); got != want {
		c.t.Fatalf("broker %d has %d replicas, want %d\n%+v", id, got, want, c.status())
	}
}

func millis(d time.Duration) string { return fmt.Sprint(d.Milliseconds()) }

func times(count int, replicas ids) []ids { return slices.Repeat([]ids{replicas}, count) }
