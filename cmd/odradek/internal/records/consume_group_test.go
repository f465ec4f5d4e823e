package records

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
)

// newMembership returns a membership in which partition n starts at its committed offset, or at
// 10*n+5 if it has none.
func newMembership() *membership {
	return &membership{topic: "orders", owned: map[int32]*partitionRange{},
		resolveRanges: func(_ context.Context,
			committed map[int32]kgo.Offset) ([]*partitionRange, error) {
			var out []*partitionRange
			for partition, offset := range committed {
				p := &partitionRange{partition: partition, next: int64(10*partition + 5), marked: -1, epoch: -1}
				if at := offset.EpochOffset(); at.Offset >= 0 {
					p.next, p.marked, p.epoch = at.Offset, at.Offset, at.Epoch
				}
				out = append(out, p)
			}
			return out, nil
		}}
}

func TestMembership(t *testing.T) {
	m := newMembership()
	ctx := t.Context()
	of := func(partitions ...int32) map[string][]int32 {
		return map[string][]int32{"orders": partitions}
	}
	m.assign(ctx, nil, of(0, 1))
	if owned, resolved := m.assigned(); len(owned) != 0 || resolved {
		t.Errorf("before start offsets are known: got %v, resolved %v", owned, resolved)
	}
	offsets, err := m.adjust(ctx, map[string]map[int32]kgo.Offset{"orders": {
		0: kgo.NewOffset().At(7).WithEpoch(3), 1: kgo.NewOffset().AtStart()}})
	if err != nil {
		t.Fatal(err)
	}
	for partition, want := range map[int32]kgo.EpochOffset{
		0: {Epoch: 3, Offset: 7}, 1: {Epoch: -1, Offset: 15}} {
		if got := offsets["orders"][partition].EpochOffset(); got != want {
			t.Errorf("partition %d begins at %v, want %v", partition, got, want)
		}
	}
	before, resolved := m.assigned()
	if len(before) != 2 || !resolved {
		t.Errorf("got %v, resolved %v", before, resolved)
	}
	// A partition that is lost and reassigned gets a new range; the other is unchanged.
	m.lose(ctx, nil, of(1))
	m.assign(ctx, nil, of(1))
	if _, err := m.adjust(ctx, map[string]map[int32]kgo.Offset{"orders": {
		1: kgo.NewOffset().At(16)}}); err != nil {
		t.Fatal(err)
	}
	after, _ := m.assigned()
	if after[0] != before[0] || after[1] == before[1] || after[1].next != 16 {
		t.Errorf("got %v after %v", after, before)
	}
	late := m.stillOwned(map[*partitionRange]kgo.EpochOffset{
		before[0]: {Offset: 8}, before[1]: {Offset: 99}})["orders"]
	if len(late) != 1 || late[0].Offset != 8 {
		t.Errorf("offsets of records read after the loss: got %v", late)
	}
}

func TestMembershipOffsetLookupError(t *testing.T) {
	m := newMembership()
	m.resolveRanges = func(context.Context, map[int32]kgo.Offset) ([]*partitionRange, error) {
		return nil, kerr.TopicAuthorizationFailed
	}
	offsets := map[string]map[int32]kgo.Offset{"orders": {0: kgo.NewOffset().AtStart()}}
	if _, err := m.adjust(t.Context(), offsets); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("got %v", err)
	}
}

// A commit failure and the recovery from it are each reported once.
func TestCommitNotice(t *testing.T) {
	m := newMembership()
	response := func(code *kerr.Error) *kmsg.OffsetCommitResponse {
		return &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{
			Partitions: []kmsg.OffsetCommitResponseTopicPartition{{}, {ErrorCode: code.Code}}}}}
	}
	full := fmt.Sprintf("offset commit failed: %s; retrying",
		clierr.Message(kerr.OffsetMetadataTooLarge))
	for i, step := range []struct {
		response *kmsg.OffsetCommitResponse
		err      error
		want     string
	}{
		{response(&kerr.Error{}), nil, ""},
		{response(kerr.OffsetMetadataTooLarge), nil, full},
		{response(kerr.OffsetMetadataTooLarge), nil, ""},
		{nil, context.Canceled, ""},
		{response(&kerr.Error{}), nil, "offset commits have resumed"},
		{response(kerr.RebalanceInProgress), nil, ""},
		{nil, errors.New("no route"), "offset commit failed: no route; retrying"},
	} {
		m.onCommit(nil, nil, step.response, step.err)
		if got := m.commitNotice(); got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestCanRejoin(t *testing.T) {
	for err, want := range map[error]bool{
		kerr.UnknownMemberID:                                 true,
		kerr.FencedMemberEpoch:                               true,
		kerr.CoordinatorLoadInProgress:                       true,
		kerr.NotCoordinator:                                  true,
		&net.OpError{Op: "dial", Err: errors.New("refused")}: true,
		kerr.GroupAuthorizationFailed:                        false,
		kerr.InconsistentGroupProtocol:                       false,
		kerr.GroupMaxSizeReached:                             false,
		kerr.InvalidGroupID:                                  false,
	} {
		if got := canRejoin(err); got != want {
			t.Errorf("%v: got %v", err, got)
		}
	}
}

func TestGroupFetchError(t *testing.T) {
	var stderr strings.Builder
	o := &consume{group: "g", topic: "orders",
		Connector: &connection.Connector{Console: &cli.Console{Err: &stderr}}}
	r := &groupReader{reader: &reader{consume: o}, membership: newMembership()}
	for _, c := range []struct {
		err            error
		want, reported string
	}{
		{context.DeadlineExceeded, "", ""},
		{&kgo.ErrGroupSession{Err: kerr.UnknownMemberID}, "", "removed from group g: "},
		{&kgo.ErrGroupSession{Err: kerr.InconsistentGroupProtocol}, "join group g: ", ""},
		{kerr.OffsetOutOfRange, "the committed offset of orders partition 3 is out of range", ""},
		{kerr.TopicAuthorizationFailed, "read orders partition 3: ", ""},
	} {
		stderr.Reset()
		err := r.groupFetchError(kgo.FetchTopicPartition{Topic: "orders",
			FetchPartition: kgo.FetchPartition{Partition: 3, Err: c.err}})
		if (err == nil) != (c.want == "") ||
			err != nil && !strings.HasPrefix(clierr.Format(err), c.want) {
			t.Errorf("%v: got %v, want %q", c.err, err, c.want)
		}
		if !strings.Contains(stderr.String(), c.reported) || c.reported == "" && stderr.Len() > 0 {
			t.Errorf("%v: stderr %q, want %q", c.err, stderr.String(), c.reported)
		}
	}
}

func TestAtEndInGroup(t *testing.T) {
	var stderr strings.Builder
	at := func(next, end int64) *partitionRange { return &partitionRange{next: next, end: end} }
	for _, c := range []struct {
		name   string
		reader groupReader
		want   bool
	}{
		{"not joined", groupReader{resolved: true}, false},
		{"offsets unresolved", groupReader{joined: true}, false},
		{"all read", groupReader{joined: true, resolved: true}, true},
		{"briefly unassigned", groupReader{joined: true, resolved: true, emptySince: time.Now()}, false},
		{"unassigned", groupReader{joined: true, resolved: true,
			emptySince: time.Now().Add(-time.Minute)}, true},
	} {
		stderr.Reset()
		r := c.reader
		o := &consume{group: "g", Connector: &connection.Connector{Timeout: 10 * time.Second,
			Console: &cli.Console{Err: &stderr}}}
		r.reader, r.membership = &reader{consume: o}, newMembership()
		if c.name == "all read" {
			r.byID = map[int32]*partitionRange{0: at(3, 3)}
		}
		r.assign(t.Context(), nil, nil)
		got, err := r.atEnd()
		if got != c.want || err != nil || (stderr.Len() > 0) != (c.name == "unassigned") {
			t.Errorf("%s: got %v, stderr %q", c.name, got, stderr.String())
		}
		r.lose(t.Context(), nil, nil)
		if _, err := r.atEnd(); (err != nil) != (c.name == "unassigned") {
			t.Errorf("%s, without a session: got %v", c.name, err)
		}
	}
}

func newGroupReader() *groupReader {
	o := &consume{group: "g", Connector: &connection.Connector{Timeout: time.Hour,
		Console: &cli.Console{Err: &strings.Builder{}}}}
	return &groupReader{reader: &reader{consume: o}, membership: newMembership()}
}

// An eager rebalance revokes all partitions, possibly long after the last poll.
func TestRevocationBehindSlowProgramIsNotTheEnd(t *testing.T) {
	r := newGroupReader()
	r.assign(t.Context(), nil, nil)
	r.joined, r.emptySince = true, time.Now().Add(-2*r.Timeout)
	r.byID = map[int32]*partitionRange{0: {next: 1, end: 9}}
	r.applyAssignment(t.Context())
	if done, err := r.atEnd(); done || err != nil {
		t.Errorf("got %v, %v", done, err)
	}
}

func TestFirstJoinExpires(t *testing.T) {
	yesterday := time.Now().Add(-24 * time.Hour)
	for _, c := range []struct {
		began         time.Time
		follow, fails bool
	}{{began: yesterday, fails: true}, {began: yesterday, follow: true}, {began: time.Now()}, {}} {
		r := newGroupReader()
		r.firstJoin, r.follow = c.began, c.follow
		if err := r.sessionError(kerr.CoordinatorNotAvailable); (err != nil) != c.fails {
			t.Errorf("%+v, classic protocol: got %v", c, err)
		}
		if _, err := r.atEnd(); err != nil || r.sessionError(kerr.UnknownMemberID) != nil {
			t.Errorf("%+v: a long rebalance failed", c)
		}
		r.protocol = protocolConsumer
		if _, err := r.atEnd(); (err != nil) != c.fails {
			t.Errorf("%+v, consumer protocol: got %v", c, err)
		}
	}
}

func TestNoSummaryInPipeline(t *testing.T) {
	r := newGroupReader()
	r.Console.ErrTerminal, r.Console.InPipeline = true, true
	if r.showsSummary(false) || !r.showsSummary(true) {
		t.Error("want a summary only after an interrupt")
	}
}
