package engine_test

import (
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

func TestEveryCommitChecksThePartitionCounts(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"failed request": commitWithoutMetadata,
		"stop":           func(f *fixture) { lastCommit(f, 0, 1) },
		"grown at stop":  func(f *fixture) { lastCommit(f, 1, 0) },
	})
}

func commitWithoutMetadata(f *fixture) {
	f.produce("lines", "k", "")
	s := steppedEngine{noMetadata: true}
	s.start(f, counting("a"))
	s.until("two attempts", func(v *engine.View) bool { return v.FailedCommits+v.Commits >= 2 })
	if n := s.engine.View().Commits; n > 0 {
		f.Fatalf("%d commits were not checked", n)
	}
	s.noMetadata = false
	s.process(1)
	f.expectValues("a-out", "1")
}

// lastCommit adds partitions and stops the instance while it processes a record.
func lastCommit(f *fixture, added int, wantCommitted int64) {
	processing := make(chan struct{}, 1)
	stopped := make(chan struct{})
	t := streams.NewTopology("app")
	from(t, "lines").Peek(func(_, _ string) {
		processing <- struct{}{}
		<-stopped
	}).GroupByKey().Count("a")
	f.produce("lines", "k", "")
	in := f.start(t, streams.Config{CommitInterval: time.Second})
	f.await("the record", func() bool { return len(processing) > 0 })
	if added > 0 {
		f.succeed(f.admin.CreatePartitions(f.Context(), added, "lines"))
	}
	in.cancel()
	close(stopped)
	in.stop()
	if n := in.Metrics().Processed; n != wantCommitted {
		f.Errorf("%d records were committed, want %d", n, wantCommitted)
	}
}
