package peer

import (
	"errors"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

func TestOnlyALegacyPeerIsIdentifiedWithoutATopic(t *testing.T) {
	for _, test := range []struct {
		software Software
		outdated bool
		err      error
	}{{Legacy, true, nil}, {Kafka, false, nil}, {Odradek, false, errNoTopic}} {
		p := New(&env.World{}, "peer:9092", "test")
		p.software = test.software
		p.conn = &connection{expiresAt: kafka.Never, session: session{renewAt: kafka.Never}}
		outdated, err := false, errors.New("the task has not finished")
		loop := task.NewLoop(0)
		loop.Spawn("query", func(t *task.Task) { outdated, err = p.IsOutdated(t, "", kafka.Never) })
		loop.Turn(0)
		if outdated != test.outdated || !errors.Is(err, test.err) {
			t.Errorf("software %d: got %v and %v", test.software, outdated, err)
		}
	}
}
