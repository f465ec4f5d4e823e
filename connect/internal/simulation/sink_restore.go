package simulation

import (
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/task"
	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/testbed"
)

// sinkRestores is a run in which a sink copies two topics, while the cluster loses all disks twice.
// The uploads of each partition and of the offsets end at different times.
type sinkRestores struct {
	*run
	awareness awareness
	rows      map[connect.TopicPartition]offsetRow
	next      item
	// With untiered, the second topic is restored empty. With withoutOffsets, the first restore finds
	// no offsets of the sink, and with withoutStatus no active topics either.
	untiered, withoutOffsets, withoutStatus bool
	// settled are the records whose offsets were uploaded, and which no sink may receive again.
	settled []position
	// remedies counts the times that the operator has set the offsets.
	remedies int
	// truncated means that the logs have lost their ends; see RunSinkTruncation.
	truncated bool
}

// RunSinkRestores runs one seed of sinkRestores.
func RunSinkRestores(seed uint64, log bool) testbed.Report {
	r := newSinkRestores(seed)
	r.latest = r.random.OneIn(3)
	r.untiered = r.random.OneIn(3)
	r.withoutOffsets = seed%4 == 0
	r.withoutStatus = seed%8 == 4
	return r.runWith(testbed.Config{Seed: seed, Tiered: true, Log: log}, r.operate)
}

func newSinkRestores(seed uint64) *sinkRestores {
	r := &sinkRestores{awareness: awareness(seed % uint64(awarenesses)),
		rows: map[connect.TopicPartition]offsetRow{}}
	r.run = &run{random: chance.New(seed, "sink restores"), reached: map[string]int{},
		target: newTarget(table), calm: true, restoreSink: r.plugin,
		layout: herder.Layout{
			Group: "workers", ConfigTopic: "configs", OffsetTopic: "offsets", StatusTopic: "status"}}
	return r
}

func (r *sinkRestores) runWith(config testbed.Config, operate func()) testbed.Report {
	config.Brokers = 1 + 2*r.below(2)
	config.Instances = 2
	config.Main = r.worker
	r.layout.ReplicationFactor = int16(config.Brokers)
	r.bed = testbed.New(config)
	r.createTopics()
	r.bed.Operation.Run = operate
	r.bed.Run(nil)
	report := r.bed.Close()
	maps.Copy(report.Reached, r.reached)
	return report
}

func (r *sinkRestores) createTopics() {
	for i := range topicCount {
		spec := gateway.TopicSpec{Name: topicName(i), Partitions: partitionCount}
		if i > 0 && r.untiered {
			spec.Configs = []gateway.TopicConfig{{Name: "remote.storage.enable", Value: "false"}}
		}
		r.bed.CreateTopics([]gateway.TopicSpec{spec})
	}
	for _, p := range dataPartitions() {
		r.bed.Follow(p)
	}
}

func (r *sinkRestores) operate() {
	r.start()
	var copies map[position]int
	for round := range 2 {
		committed := r.diverge()
		if !r.random.OneIn(3) {
			r.bed.StopAll()
		}
		r.bed.LoseCluster()
		if round == 0 {
			r.restores++ // so that no paused task completes an old write
			copies = maps.Clone(r.target.copies)
		}
		losses := r.losses
		r.restore(round == 0 && r.random.OneIn(3))
		r.produce()
		r.catchUp()
		r.checkReported(committed, r.losses > losses)
	}
	r.checkCopies(copies)
}

// start runs the sink until it has records of every partition, and has published its status.
func (r *sinkRestores) start() {
	if r.withoutOffsets {
		r.bed.AwaitUploads()
		r.holdOffsets()
	}
	if r.withoutStatus {
		r.bed.HoldUploads(gateway.TopicPartition{Topic: r.layout.StatusTopic})
	}
	r.awaitOperator("the sink was not created", func(o *operator) error {
		o.configure(sinkName)
		return nil
	})
	r.catchUp() // with latest, it would skip earlier records
	r.awaitOperator("the status does not show the topics", func(o *operator) error {
		if err := r.send(o.gateway); err != nil {
			return err
		}
		o.sleep(testbed.SessionTimeout)
		if c, _ := o.store.Get(sinkName); len(c.Topics) < topicCount {
			return errNotYet
		}
		return nil
	})
	r.produce()
	r.catchUp()
	r.settled = r.positions(dataPartitions()...)
	r.bed.AwaitUploads()
}

// diverge produces records while one upload after another ends. It returns the records whose loss
// the sink must notice.
func (r *sinkRestores) diverge() []position {
	offsetsHeld := r.withoutOffsets
	for range 2 {
		for _, p := range dataPartitions() {
			if r.random.OneIn(3) {
				r.bed.HoldUploads(p)
			}
		}
		if r.random.OneIn(4) {
			r.holdOffsets()
			offsetsHeld = true
		}
		r.produce()
		r.catchUp()
		r.bed.AwaitUploads()
	}
	delivered := r.positions(dataPartitions()...)
	r.produce()
	if r.awareness == comparing || (r.awareness == stateless && offsetsHeld) {
		return nil
	}
	return delivered
}

func (r *sinkRestores) holdOffsets() {
	var topic gateway.Topic
	r.bed.Do("describe the offsets", func(g gateway.Gateway) error {
		topics, err := g.DescribeTopics([]string{kafka.ConsumerOffsetsTopic})
		if err != nil || topics[0].Partitions == 0 {
			return errNotYet
		}
		topic = topics[0]
		return nil
	})
	r.bed.HoldUploads(topic.All()...)
	r.reached["restore.offsets-behind"]++
}

// restore restores the cluster. With twice, it is lost again before stopped workers start.
func (r *sinkRestores) restore(twice bool) {
	if twice {
		r.bed.RestoreCluster()
		r.produce()
		r.bed.AwaitUploads()
		r.bed.LoseCluster()
		r.reached["restore.twice"]++
	}
	if r.random.OneIn(3) {
		r.bed.StartAll(0)
	}
	r.bed.Wait(r.random.Between(0, actionGapMax))
	r.bed.RestoreCluster()
	r.produce()
	r.bed.StartAll(0)
}

func (r *sinkRestores) produce() { r.bed.Do("produce", r.send) }

// send writes new records to every partition in a transaction.
func (r *sinkRestores) send(g gateway.Gateway) error {
	return r.sendEach(g, func() (records []gateway.Record) {
		for range 1 + r.below(batchRecordsMax) {
			records = append(records, r.newRecord(g.Now().UnixMilli()))
		}
		return records
	})
}

// newRecord returns a record of the next item that a sink can write.
func (r *sinkRestores) newRecord(millis int64) gateway.Record {
	r.next.position++
	for r.next.undecodable() || r.next.unwritable() {
		r.next.position++
	}
	return gateway.Record{Key: []byte(r.next.String()), Value: []byte("{}"), Timestamp: millis}
}

func (r *sinkRestores) sendEach(g gateway.Gateway, records func() []gateway.Record) error {
	producer, err := g.NewProducer(
		gateway.ProducerConfig{TransactionalID: "application", Timeout: testbed.TransactionTimeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	for _, p := range dataPartitions() {
		for _, record := range records() {
			producer.Send(p, record)
		}
	}
	return producer.Commit(gateway.Generation{}, nil).Err
}

// catchUp waits until the sink has committed all records, and ends its halts in the meantime.
func (r *sinkRestores) catchUp() {
	r.bed.Sync()
	lags := func(o gateway.Offset) bool { return o.Offset < 0 || r.lags(o) }
	r.awaitOperator("the sink has not caught up", func(o *operator) error {
		if expectTask(o.store, sinkName, isHalted) == nil {
			r.remedy(o)
		}
		committed, err := o.gateway.FetchOffsets(task.Group(sinkName), dataPartitions())
		if slices.ContainsFunc(committed, lags) {
			return errNotYet
		}
		return err
	})
	for _, p := range r.positions(dataPartitions()...) {
		if r.target.copies[p] == 0 {
			r.fail(ruleNoLoss, "the target lacks item %v (%v offset %d)", p.item, p.TopicPartition, p.offset)
		}
	}
}

// remedy sets each partition to the first offset that the target lacks. The first attempt changes
// only the group, as for a plugin without AlterSinkOffsets.
func (r *sinkRestores) remedy(o *operator) {
	known := r.awareness == translating || (r.awareness == stateless && !r.withoutOffsets)
	if known && !r.truncated {
		r.fail(ruleHalt, "the sink has halted although its offsets are known")
	}
	r.remedies++
	o.setState(sinkName, control.Stopped)
	o.request("alter", sinkName, func() error {
		var offsets []gateway.Offset
		for _, p := range dataPartitions() {
			topics, err := o.gateway.DescribeTopics([]string{p.Topic})
			if err != nil || topics[0].Partitions == 0 {
				return errNotYet
			}
			next := r.firstMissing(p)
			offsets = append(offsets, gateway.Offset{TopicPartition: p, Offset: next})
			if r.remedies > 1 {
				r.rows[connect.TopicPartition(p)] = offsetRow{topicID: topics[0].ID, next: next}
			}
		}
		producer, err := o.gateway.NewProducer(gateway.ProducerConfig{Timeout: testbed.SessionTimeout})
		if err != nil {
			return err
		}
		defer producer.Close()
		return producer.Commit(gateway.Generation{Group: task.Group(sinkName), ID: -1}, offsets).Err
	})
	o.setState(sinkName, control.Running)
	o.sleep(actionGapMax)
}

func (r *sinkRestores) firstMissing(p gateway.TopicPartition) (next int64) {
	for _, record := range r.positions(p) {
		if r.target.copies[record] == 0 {
			break
		}
		next = record.offset + 1
	}
	return next
}

// positions returns the records that the partitions have now.
func (r *sinkRestores) positions(partitions ...gateway.TopicPartition) (all []position) {
	for _, p := range partitions {
		for _, record := range r.bed.Records(p) {
			all = append(all, position{connect.TopicPartition(p), record.Offset, parseItem(record.Key)})
		}
	}
	return all
}

// checkReported checks that a loss was reported if only the target has one of the records.
func (r *sinkRestores) checkReported(delivered []position, reported bool) {
	current := r.positions(dataPartitions()...)
	for _, p := range delivered {
		if slices.Contains(current, p) {
			continue
		}
		r.reached["restore.target-ahead"]++
		if !reported {
			r.fail(ruleNoLoss, "only the target has item %v, but no loss was reported", p.item)
		}
	}
}

// checkCopies checks for repeated records. before has the copies at the first disaster.
func (r *sinkRestores) checkCopies(before map[position]int) {
	for _, p := range r.positions(dataPartitions()...) {
		copies := r.target.copies[p]
		replayed := copies > before[p] && slices.Contains(r.settled, p)
		if replayed || (copies > 1 && r.awareness != stateless) {
			r.fail(ruleSinkOnce, "the target has %d copies of item %v (%v offset %d)",
				copies, p.item, p.TopicPartition, p.offset)
		}
	}
}
