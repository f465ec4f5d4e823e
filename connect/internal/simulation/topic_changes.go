package simulation

import (
	"slices"

	"odradek/client/gateway"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/task"
	"odradek/sim/testbed"
)

const (
	// changingTopic is consumed by the sink, and written by an application that also recreates it and
	// adds partitions.
	changingTopic         = "events9"
	changingPartitionsMax = 4
)

// application is the owner of changingTopic.
type application struct {
	*operator
	topic   gateway.Topic
	deleted [][16]byte
	next    item
}

func (a *application) main(g gateway.Gateway) error {
	r := a.run
	a.gateway = g
	a.create()
	if r.latest {
		a.request("await-start", sinkName, a.checkStarted)
	}
	r.started = true
	for a.produce(); !r.calm; a.produce() {
		switch a.sleep(testbed.SessionTimeout); r.below(16) {
		case 0, 1:
			a.recreate()
		case 2, 3:
			a.addPartition()
		}
	}
	a.addPartition() // only the last incarnation can be checked for skipped records
	a.produce()
	a.create()
	return nil
}

func (a *application) recreate() {
	a.inputDeleted = true
	a.deleted = append(a.deleted, a.topic.ID)
	a.request("delete-topic", changingTopic, func() error { return a.gateway.DeleteTopics(a.deleted) })
	a.create()
}

func (a *application) addPartition() {
	a.topic.Partitions = min(a.topic.Partitions+1, changingPartitionsMax)
	a.request("add-partitions", changingTopic,
		func() error { return a.gateway.CreatePartitions(changingTopic, a.topic.Partitions) })
}

// create creates the topic unless it exists, and updates a.topic.
func (a *application) create() {
	spec := gateway.TopicSpec{Name: changingTopic, Partitions: int32(1 + a.below(2))}
	a.request("create-topic", changingTopic, func() error {
		if err := a.gateway.CreateTopics([]gateway.TopicSpec{spec}); err != nil {
			return err
		}
		topics, err := a.gateway.DescribeTopics([]string{changingTopic})
		if err != nil || topics[0].Partitions == 0 || slices.Contains(a.deleted, topics[0].ID) ||
			topics[0].ID == a.topic.ID && topics[0].Partitions < a.topic.Partitions {
			return errNotYet
		}
		a.topic = topics[0]
		a.changing = a.topic
		return nil
	})
}

// produce ignores failures, because the checks read what the topic has.
func (a *application) produce() {
	producer, err := a.gateway.NewProducer(gateway.ProducerConfig{Timeout: testbed.SessionTimeout})
	if err != nil {
		return
	}
	defer producer.Close()
	for _, p := range a.topic.All() {
		for range a.below(batchRecordsMax) {
			if a.next.position++; !a.next.undecodable() && !a.next.unwritable() {
				producer.Send(p, gateway.Record{Key: []byte(a.next.String()), Value: []byte("{}"),
					Timestamp: a.gateway.Now().UnixMilli()})
			}
		}
	}
	producer.Commit(gateway.Generation{}, nil)
}

// checkStarted returns nil once the sink has started in all topics. From then on, even
// auto.offset.reset=latest must skip no record.
func (a *application) checkStarted() error {
	store := herder.OpenStore(a.gateway, a.layout)
	defer store.Close()
	if c, _ := store.Get(sinkName); len(c.Topics) <= topicCount {
		return errNotYet
	}
	partitions := append(a.topic.All(), dataPartitions()...)
	all, err := a.gateway.FetchOffsets(task.Group(sinkName), partitions)
	if slices.ContainsFunc(all, func(o gateway.Offset) bool { return o.Offset < 0 }) {
		return errNotYet
	}
	return err
}
