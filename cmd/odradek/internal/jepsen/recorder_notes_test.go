package jepsen

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
	"odradek/jepsen/history/recording"
	"odradek/node/nodetest"
)

func TestNotes(t *testing.T) {
	long := strings.Repeat("x", 3*noteBytesMax)
	got := slices.Collect(faultNotes(strings.NewReader(" a \r\n\n" + long + "\nb")))
	if want := []string{"a", "", long[:noteBytesMax], "b"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestHealIsNeverAFault(t *testing.T) {
	var file strings.Builder
	r := &recorder{recorder: recording.New(&file, "", func() time.Duration { return 0 })}
	suite.NoError(t, r.Note("pause"), r.Note("Heal"))
	if r.Note("heal") == nil {
		t.Error("a heal without a fault is accepted")
	}
	suite.NoError(t, r.Flush())
	if strings.Count(file.String(), `"fault"`) != 1 || strings.Count(file.String(), `"heal"`) != 1 {
		t.Error(file.String())
	}
}

// onFetch is a hook that is called after each Fetch request has been written.
type onFetch func()

func (f onFetch) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration,
	_ error) {
	if key == kmsg.Fetch.Int16() {
		f()
	}
}

func TestFinalReadsAreRepeatedAfterAFault(t *testing.T) {
	for faults, want := range map[int64]checker.Result{1: checker.Pass, 100: checker.Undecided} {
		cluster := nodetest.Start(t)
		var r *recorder
		var left atomic.Int64
		hook := onFetch(func() {
			if left.Add(-1) >= 0 {
				_ = r.Note("kill") // only a heal can fail
			}
		})
		connect := func(_ context.Context, options ...kgo.Opt) (*kgo.Client, error) {
			options = append(options, kgo.SeedBrokers(cluster.Addrs()...), kgo.WithHooks(hook))
			return kgo.NewClient(options...)
		}
		r = suite.Must(newRecorder(t.Context(), recorderConfig{Connect: connect, Topic: "t",
			Partitions: 2, Acks: history.AcksAll, Timeout: time.Minute, FinalWait: time.Minute}))
		t.Cleanup(r.Close)
		var file strings.Builder
		suite.NoError(t, r.Begin(t.Context(), &file))
		r.produced.Store(true)
		left.Store(faults)
		suite.NoError(t, r.Finish(t.Context()))
		historytest.Expect(t, file.String(), want)
	}
}
