package server_test

import (
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
)

// A new connection, the journal and both followers all need the busy shards.
func TestProduceIsReplicatedDuringABacklog(t *testing.T) {
	suite.LongOnly(t)
	r := newCorruptionTest(t)
	drained := false
	for _, n := range r.nodes {
		n.Occupy(0, 1000, time.Millisecond)
		n.Spawn(0, "use the CPU last", func(*task.Task, *env.World) { drained = true })
	}
	r.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		b := batch.NewBuilder()
		b.Append(-1, nil, []byte("small"))
		_, acknowledged := r.produce(on, of, b.Build())
		if !acknowledged || drained {
			t.Errorf("acknowledged: %v; after the backlog: %v", acknowledged, drained)
		}
	})
	r.await("the end of the backlog", func() bool { return drained })

	r.leader().Occupy(0, 1, 200*time.Millisecond)
	r.await("a logged slow turn",
		func() bool { return r.countLogged("longest_step use the CPU") == 1 })
}
