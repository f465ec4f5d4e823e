package engine_test

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/streams/internal/engine"
)

// busyGroup is a cluster in which some member always has offsets in an open transaction.
type busyGroup struct{ gateway.Gateway }

func (busyGroup) FetchOffsets(string, []gateway.TopicPartition) ([]gateway.Offset, error) {
	return nil, errors.New("UNSTABLE_OFFSET_COMMIT")
}

func timersInABusyGroup(f *fixture) {
	var s steppedEngine
	s.start(f, watchdog(1))
	f.produce("lines", "silent", "1")
	s.process(2)
	s.until("all tasks", func(v *engine.View) bool {
		return !slices.ContainsFunc(v.Tasks, func(t engine.TaskStatus) bool { return !t.Running })
	})
	s.Gateway = busyGroup{s.Gateway}
	s.skew += 2 * time.Hour
	s.timeout = 3 * time.Hour // a failed commit would restart the tasks, which need stable offsets
	s.until("the alarm", func(v *engine.View) bool { return v.Produced == 2 })
}

func timersBehindAnOpenTransaction(f *fixture) {
	var log strings.Builder
	s := steppedEngine{config: engine.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}}
	s.start(f, watchdog(0))
	f.produce("lines", "silent", "1")
	s.process(1)
	producer := f.newClient(kgo.TransactionalID("producer"))
	suite.NoError(f, producer.BeginTransaction())
	record := &kgo.Record{Topic: "lines", Key: []byte("silent")}
	suite.NoError(f, producer.ProduceSync(f.Context(), record).FirstErr())
	s.skew += 2 * time.Hour
	s.until("a warning", func(*engine.View) bool {
		return strings.Contains(log.String(), "timers are waiting for earlier input")
	})
	suite.NoError(f, producer.EndTransaction(f.Context(), kgo.TryAbort))
	s.until("the alarm", func(v *engine.View) bool { return v.Produced == 1 })
}

func TestTimersAndOpenTransactions(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"of the group": timersInABusyGroup, "of a producer": timersBehindAnOpenTransaction,
	})
}
