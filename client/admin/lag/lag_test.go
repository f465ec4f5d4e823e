package lag

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
)

func withLag(lag int64) *Partition {
	return &Partition{GroupPartition: admin.GroupPartition{Lag: lag}}
}

func TestSetLag(t *testing.T) {
	for name, c := range map[string]struct {
		share                             bool
		committed, reported, lag, expired int64
	}{
		"behind":            {committed: 15, lag: 5},
		"expired":           {committed: 4, lag: 10, expired: 6},
		"after the end":     {committed: 25},
		"never committed":   {committed: -1, lag: 10},
		"not started":       {share: true, committed: -1, reported: -1, lag: -1},
		"finished jobs":     {share: true, committed: 12, reported: 3, lag: 3},
		"expired jobs":      {share: true, reported: 20, lag: 10, expired: 10},
		"no reported value": {share: true, committed: 12, reported: -1, lag: 8},
	} {
		p := withLag(c.reported)
		p.share, p.Committed, p.Start, p.End = c.share, c.committed, 10, 20
		if p.setLag(); p.Lag != c.lag || p.Expired() != c.expired {
			t.Errorf("%s: lag %d, expired %d", name, p.Lag, p.Expired())
		}
	}
}

func TestSumNeverHidesAFailure(t *testing.T) {
	offline := withLag(-1)
	offline.Err = kerr.LeaderNotAvailable
	if got := Sum(withLag(3), offline, withLag(4)); got.Lag != 7 || got.Err == nil ||
		got.AgeErr == nil {
		t.Errorf("with an offline partition: %+v", got)
	}
	if got := Sum(withLag(-1)); got != (Total{Lag: -1}) {
		t.Errorf("without commits: %+v", got)
	}
}

func TestFindAge(t *testing.T) {
	record := func(offset, millis int64) admin.Peeked {
		return admin.Peeked{Next: offset + 1,
			Records: []*kgo.Record{{Offset: offset, Timestamp: time.UnixMilli(millis)}}}
	}
	type log = map[int64]admin.Peeked
	found := age{oldest: time.UnixMilli(7)}
	for name, c := range map[string]struct {
		log  log
		want age
	}{
		"compacted gap":    {log{0: record(50, 7)}, found},
		"markers first":    {log{0: {Next: 3}, 3: record(3, 7)}, found},
		"only markers":     {log{0: {Next: 100}}, age{}},
		"appended since":   {log{0: record(100, 7)}, age{}},
		"no timestamp":     {log{0: record(0, -1)}, age{err: errNoTimestamp}},
		"empty response":   {log{0: {}}, age{err: errNoRecord}},
		"too many markers": {nil, age{err: errNoRecord}},
	} {
		got := findAge(t.Context(), admin.Peek{}, 100,
			func(_ context.Context, p admin.Peek) (admin.Peeked, error) {
				if peeked, ok := c.log[p.Offset]; ok {
					return peeked, nil
				}
				return admin.Peeked{Next: p.Offset + 1}, nil
			})
		if got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestLaggingOrdersGroupsRoundRobin(t *testing.T) {
	visible := withLag(1)
	m := Measurement{Groups: []*Group{
		{Partitions: []*Partition{withLag(80), visible, withLag(90), withLag(0)}},
		{Partitions: []*Partition{withLag(5), withLag(-1)}}}}
	var got []int64
	for _, p := range m.lagging([]*Partition{visible}) {
		got = append(got, p.Lag)
	}
	if want := []int64{1, 90, 5, 80}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
