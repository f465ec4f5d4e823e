package registry

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
)

// backUp copies the broker's files. The topics keep their IDs when the copy is restored.
func (s *site) backUp() (restore func()) {
	backup := s.TempDir()
	s.Stop(1)
	suite.MustSucceed(os.CopyFS(backup, os.DirFS(s.Dir(1))))
	s.Restart(1)
	return func() {
		s.Stop(1)
		suite.MustSucceed(os.RemoveAll(s.Dir(1)))
		suite.MustSucceed(os.CopyFS(s.Dir(1), os.DirFS(backup)))
		s.Restart(1)
	}
}

func TestRestoredCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	r := s.open()
	s.register(r, "a", 1)
	restore := s.backUp()
	s.register(r, "a", 2)
	restore()
	s.awaitLog("the topic has lost schemas")
	if id := s.register(r, "a", 3); id != 3 {
		t.Errorf("the next ID is %d, want 3", id)
	}
	_, err := r.ByID(t.Context(), "", 2)
	wantError(t, err, state.CodeSchemaNotFound, "import it again")
}

// pausedGateway is a gateway whose clock can jump.
type pausedGateway struct {
	gateway.Gateway
	pause time.Duration
}

func (g *pausedGateway) Now() time.Time { return g.Gateway.Now().Add(g.pause) }

// TestRestoreDuringPause lets the restored topic grow beyond the position of a paused follower.
func TestRestoreDuringPause(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	create := func(subjects ...string) {
		r := s.open()
		defer r.Close()
		for n, subject := range subjects {
			s.register(r, subject, n)
		}
	}
	create("kept")
	restore := s.backUp()
	create("lost")
	g := &pausedGateway{Gateway: s.admin}
	follower := instance.NewFollower(g, instance.Config{})
	defer follower.Close()
	subjects := func() (text string) {
		suite.Eventually(s, time.Minute, func() error {
			snapshot, err := follower.CatchUp(instance.Offsets{})
			if err == nil {
				text = fmt.Sprint(snapshot.State.Subjects(state.Filter{}))
			}
			return err
		})
		return text
	}
	before := subjects()
	restore()
	create("new1", "new2", "new3")
	g.pause = time.Minute
	if after := subjects(); before != "[kept lost]" || after != "[kept new1 new2 new3]" {
		t.Errorf("the subjects are %s before the restore, and %s after it", before, after)
	}
}

// TestRestoreWithARestartedInstance lets an instance without memory write to the restored topics.
func TestRestoreWithARestartedInstance(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	restore := s.backUp()
	r := s.open()
	for n := range 3 {
		s.register(r, "lost", n)
	}
	r.Close()
	g := &pausedGateway{Gateway: s.admin}
	config := instance.Config{IDTick: noTick, Logger: slog.New(slog.NewTextHandler(&s.log, nil))}
	survivor := instance.NewFollower(g, config)
	defer survivor.Close()
	catchUp := func() error { _, err := survivor.CatchUp(instance.Offsets{}); return err }
	suite.Eventually(s, time.Minute, catchUp)
	restore()
	r = s.open()
	s.register(r, "new", 9)
	g.pause = time.Minute
	suite.Eventually(s, time.Minute, catchUp)
	s.awaitLog(`decoded wrongly" topic=_schemas id=1 old_subject=lost`)
	s.register(r, "new", 8) // after the survivor's load
	suite.Eventually(s, time.Minute, catchUp)
	s.awaitLog(`decoded wrongly" topic=_schemas id=2 old_subject=lost`)

	// The survivor does not wait for a quiet interval.
	writer := instance.NewWriter(g, survivor, config)
	defer writer.Close()
	suite.MustSucceed(writer.Maintain(survivor.Snapshot()))
	if id := s.register(r, "new", 10); id != 4 {
		t.Errorf("the next ID is %d, want 4", id)
	}
}

// TestRestoreWithoutASurvivor returns to one backup three times, while no instance is running.
func TestRestoreWithoutASurvivor(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	var ids []int
	registerAfterRestart := func(files string, idMin int32) {
		origin := func() state.Origin { return state.Origin{Directory: "d", Copy: files} }
		r := suite.Must(Open(
			Config{Connect: s.connect, timeout: s.timeout, idTick: noTick, Origin: origin, IDMin: idMin}))
		defer r.Close()
		ids = append(ids, s.register(r, "a", len(ids)), s.register(r, "a", len(ids)+1))
	}
	registerAfterRestart("original", 0)
	restore := s.backUp()
	registerAfterRestart("original", 0)
	restore()
	registerAfterRestart("original", 500) // a snapshot of the disk
	for _, files := range []string{"first copy", "second copy"} {
		restore()
		registerAfterRestart(files, 0)
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(ids)))
	if fmt.Sprint(ids[:6]) != "[1 2 3 4 500 501]" || len(distinct) != 10 || ids[9] != ids[8]+1 {
		t.Errorf("the IDs are %v", ids)
	}
}

func TestNodeAndItsCopyStopSkippingIDs(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var instances []*Registry
	for _, files := range []string{"original", "copy"} {
		origin := func() state.Origin { return state.Origin{Directory: "d", Copy: files} }
		r := suite.Must(Open(
			Config{Connect: s.connect, timeout: s.timeout, idTick: noTick, Origin: origin}))
		defer r.Close()
		instances = append(instances, r)
	}
	var ids []int
	for n := range 6 {
		ids = append(ids, s.register(instances[n%2], "a", n))
	}
	if ids[5] != ids[4]+1 {
		t.Errorf("the IDs are %v", ids)
	}
}

// TestRestoreWithoutATrace returns to snapshots of an unused and of a used registry. Each instance
// starts an hour after the previous one, and knows nothing of the broker's files.
func TestRestoreWithoutATrace(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	clock := -24 * time.Hour // the broker rejects timestamps in the future
	start := func() *Registry {
		clock += time.Hour
		pause := clock
		connect := func(ctx context.Context) (gateway.Gateway, error) {
			g, err := s.connect(ctx)
			s.Cleanup(g.(interface{ Close() }).Close)
			return &pausedGateway{g, pause}, err
		}
		return suite.Must(Open(Config{Connect: connect, timeout: s.timeout}))
	}
	var ids []int
	registerTwo := func() {
		r := start()
		defer r.Close()
		first, second := s.register(r, "a", len(ids)), s.register(r, "a", len(ids)+1)
		if second != first+1 || (len(ids) > 0 && first <= slices.Max(ids)) {
			t.Errorf("the IDs %v are followed by %d and %d", ids, first, second)
		}
		ids = append(ids, first, second)
	}
	unused := start()
	s.awaitFirstRecord()
	unused.Close()
	for range 2 {
		restore := s.backUp()
		registerTwo()
		restore()
		registerTwo()
	}
}

// awaitFirstRecord waits until an unused registry has dated itself.
func (s *site) awaitFirstRecord() {
	suite.Await(s, time.Minute, "the first record", func() bool {
		ends, err := s.admin.ListOffsets(gateway.HighWatermark,
			[]gateway.TopicPartition{{Topic: DefaultTopic + instance.IDsSuffix}})
		return err == nil && ends[0] > 0
	})
}

func TestCopyOfAnOldTopicSkipsNoIDs(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := newSite(t)
	r := s.open()
	s.awaitFirstRecord()
	p := suite.Must(s.admin.NewProducer(gateway.ProducerConfig{Timeout: s.timeout}))
	defer p.Close()
	p.Send(gateway.TopicPartition{Topic: DefaultTopic}, gateway.Record{Timestamp: 1,
		Key:   []byte(`{"keytype":"SCHEMA","subject":"old","version":1,"magic":1}`),
		Value: []byte(`{"id":7,"schema":"\"int\""}`)})
	suite.MustSucceed(p.Commit(gateway.Generation{}, nil).Err)
	if id := s.register(r, "a", 1); id != 8 {
		t.Errorf("the next ID is %d, want 8", id)
	}
}
