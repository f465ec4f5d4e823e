package replication

import (
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/replica"
	"odradek/replica/partitions"
)

// modelRecord is a batch of one record. The number is unique.
type modelRecord struct {
	number int
	epoch  kafka.LeaderEpoch
}

// modelBroker is a broker of the model.
type modelBroker struct {
	model *model
	id    kafka.BrokerID
	// applied is the index of its metadata image, and wipes the number of disks that it has lost.
	applied int
	wipes   byte
	// A stalled broker flushes nothing, and an outdated one applies no metadata.
	stalled, outdated bool
	// fetching is set while a Fetch is in flight, and backsOff after one has failed.
	fetching, backsOff bool

	// The remaining fields are zero while the broker has no replica. records mirrors the log.
	disk    *modelDisk
	records []modelRecord
	replica *replica.Replica
	hosted  *partition
	loop    *task.Loop // runs ISRLoop
}

func (b *modelBroker) String() string { return fmt.Sprint(b.id) }
func (b *modelBroker) leads() bool    { return b.replica != nil && b.replica.Leads() }

func (b *modelBroker) canFlush() bool { return b.flushed() < len(b.records) && !b.stalled }
func (b *modelBroker) canApply() bool { return b.applied < len(b.model.images)-1 && !b.outdated }
func (b *modelBroker) isBusy() bool   { return b.canFlush() || b.canApply() }

func (b *modelBroker) flushed() int {
	if b.disk == nil {
		return 0
	}
	return int(b.disk.log.FlushedEndOffset())
}

// command performs a step of a script, or a fault.
func (b *modelBroker) command(verb string) {
	w := b.model
	switch verb {
	case "produce":
		b.produce()
	case "hand-over":
		b.handOver()
	case "restart":
		b.restart()
	case "wipe":
		b.wipe()
	case "fence":
		w.decide(w.view().Fence(b.id))
	case "remove":
		w.assignWithout(b.id)
	case "add":
		w.assignWithout(kafka.NoBroker)
	case "stall":
		b.stalled = true
	case "outdate":
		b.outdated = true
	case "heal":
		b.stalled = false
		b.outdated = false
		w.unfence(b.id)
	default:
		panic("unknown step " + verb)
	}
}

func (b *modelBroker) start() { b.apply(len(b.model.images) - 1) }

// restart loses the unflushed records, and registers a new broker epoch.
func (b *modelBroker) restart() {
	b.closeReplica()
	if b.disk != nil {
		b.truncate(b.flushed())
	}
	b.model.register(b)
	b.model.unfence(b.id)
	b.start()
}

// wipe restarts the broker with a new disk, unless it has the only electable replica.
func (b *modelBroker) wipe() {
	p := b.model.partition()
	if len(p.ELR) == 0 && slices.Equal(p.ISR, []kafka.BrokerID{b.id}) {
		return
	}
	b.dropReplica()
	b.wipes++
	b.restart()
}

func (b *modelBroker) apply(index int) {
	b.applied = index
	img := b.model.images[index]
	p := img.Partition(modelPartition)
	if !slices.Contains(p.Replicas, b.id) {
		b.dropReplica()
		return
	}
	if b.replica == nil {
		b.openReplica()
	}
	b.hosted.manager.Image = img
	if p.LeaderEpoch > b.replica.Epoch() {
		b.abandonFetch()
	}
	led := b.leads()
	b.replica.Assign(b.model.now, replica.Assignment{Leader: p.Leader, Epoch: p.LeaderEpoch,
		Replicas: p.Replicas, ISR: p.ISR, ELR: p.ELR, Version: p.PartitionEpoch})
	if b.leads() && !led {
		b.hosted.addToISRSweep()
	}
}

func (b *modelBroker) openReplica() {
	if b.disk == nil {
		b.disk = newModelDisk()
	}
	b.replica = replica.New(modelTopic, b.disk.log, modelPartition, b.id)
	b.replica.ResetHighWatermark()
	b.loop = task.NewLoop(b.model.now)
	m := &Manager{cluster: controllerLink{broker: b}, Context: &shard.Context{
		World: &env.World{Loop: b.loop, Trace: inertWorld{}},
		Node:  &config.Node{NodeID: b.id, Cluster: &config.Cluster{LagMs: modelLag.Milliseconds()}},
	}}
	b.hosted = &partition{Hosted: &partitions.Hosted{Replica: b.replica}, manager: m}
	b.loop.Spawn("maintain the ISR", m.ISRLoop)
}

func (b *modelBroker) closeReplica() {
	if b.replica == nil {
		return
	}
	b.replica.Retire()
	b.loop.Close()
	b.replica, b.hosted, b.loop = nil, nil, nil
	for _, m := range slices.Concat(b.model.inFlight, b.model.late) {
		m.abandoned = m.abandoned || m.requester == b.id
	}
}

func (b *modelBroker) dropReplica() {
	b.closeReplica()
	if b.disk != nil {
		b.disk.loop.Close()
	}
	b.disk, b.records = nil, nil
}

// run lets the ISR loop and the fetcher send their next requests.
func (b *modelBroker) run() {
	for b.loop.Turn(b.model.now) {
	}
	isReady := !b.fetching && !b.backsOff && b.flushed() == len(b.records)
	if isReady && b.replica.Role() == replica.Follower {
		b.sendFetch()
	}
}

func (b *modelBroker) handOver() {
	if !b.leads() {
		return
	}
	if proposal := b.replica.HandOver(); proposal != nil {
		b.replica.ProposalInDoubt(proposal) // so that the ISR loop sends it
		b.hosted.scheduleISRCheck()
	}
}

func (b *modelBroker) produce() {
	if !b.leads() {
		return
	}
	b.model.produced++
	b.model.waiting++
	record := modelRecord{b.model.produced, b.replica.Epoch()}
	_, code, err := b.replica.Append(b.nextBatch(record))
	b.records = append(b.records, record)
	if code != kafka.None || err != nil {
		b.model.fail("append: %v, %v", code, err)
	}
	b.replica.AwaitHighWatermark(kafka.Offset(len(b.records)), b, b.model.produced)
}

// Acknowledged implements replica.AckWaiter.
func (b *modelBroker) Acknowledged(number int) {
	b.model.waiting--
	at := slices.IndexFunc(b.records, func(r modelRecord) bool { return r.number == number })
	if at < 0 {
		b.model.fail("%d acknowledges record %d, which it has truncated", b.id, number)
	}
	b.model.commit(b, at+1)
}

// Abandoned implements replica.AckWaiter.
func (b *modelBroker) Abandoned(int) { b.model.waiting-- }

// nextBatch encodes a record for the end of the log.
func (b *modelBroker) nextBatch(r modelRecord) batch.Batch {
	builder := batch.NewBuilder().At(kafka.Offset(len(b.records)), r.epoch)
	builder.Append(inertWorld{}.Wall(), nil, nil)
	return builder.Build()
}

func (b *modelBroker) truncate(to int) {
	b.records = b.records[:to]
	b.disk.run(func(t *task.Task) {
		suite.NoError(b.model.c, b.disk.log.Truncate(t, kafka.Offset(to)))
	})
}

// modelDisk is a log on an in-memory disk. It is flushed only when its loop runs.
type modelDisk struct {
	loop *task.Loop
	log  *log.Log
}

func newModelDisk() *modelDisk {
	d := &modelDisk{loop: task.NewLoop(0)}
	d.run(func(t *task.Task) {
		disk := disktest.New()
		options := journal.Options{FileBytes: 8 * env.BlockSize, CommitBytes: env.BlockSize}
		options.Run = suite.Must(suite.Must(log.Recover(t, disk, 0)).Begin(t, disk, 1, 1))
		world := &env.World{Disk: disk, Loop: d.loop, Clock: inertWorld{}, Random: inertWorld{}}
		home := log.NewHome(world, suite.Must(journal.Open(t, disk, d.loop, 0, options)))
		d.log = suite.Must(log.Create(t, home, modelTopic, modelPartition, log.DefaultConfig()))
	})
	return d
}

func (d *modelDisk) run(work func(*task.Task)) {
	d.loop.Spawn("use the disk", work)
	d.flush()
}

func (d *modelDisk) flush() {
	for d.loop.Turn(0) {
	}
}

// inertWorld is a stopped clock, a constant source of random numbers and a discarded trace.
type inertWorld struct{}

func (inertWorld) Now() kafka.Instant                 { return 0 }
func (inertWorld) Wall() kafka.Timestamp              { return 1_700_000_000_000 }
func (inertWorld) Uint64() uint64                     { return 4711 }
func (inertWorld) Fork(string) env.Random             { return inertWorld{} }
func (inertWorld) Event(string, string, int64, int64) {}
func (inertWorld) Sometimes(string, bool)             {}
