package task

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
)

func TestAssignBalancesThePartitionsThatMembersKnow(t *testing.T) {
	subscribe := func(instance string, a, b int32) gateway.MemberMetadata {
		return gateway.MemberMetadata{InstanceID: instance, Metadata: encodeSubscription(
			[]gateway.Topic{{Name: "a", Partitions: a}, {Name: "b", Partitions: b}}, 0)}
	}
	got, _ := assign([]gateway.MemberMetadata{
		subscribe("1", 3, 1), subscribe("0", 3, 3), {Metadata: []byte("malformed")}})
	for i, want := range []string{"[{a [1]} {b [0]}]", "[{a [0 2]} {b [1 2]}]", "[]"} {
		var a kmsg.ConsumerMemberAssignment
		if err := a.ReadFrom(got[i]); err != nil || fmt.Sprint(a.Topics) != want {
			t.Errorf("member %d has %v (%v), want %s", i, a.Topics, err, want)
		}
	}
}

func TestCommitGapSettlesByLoad(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		perSecond  float64
		took, want time.Duration
	}{{10, ms, 5 * ms}, {2000, ms, 100 * ms}, {1e6, 80 * ms, 320 * ms}, {1e6, 900 * ms, 1000 * ms}} {
		var gap time.Duration
		for range 10 {
			gap = commitGap(int64((gap+c.took).Seconds()*c.perSecond), c.took)
		}
		if gap != c.want {
			t.Errorf("%+v: got %v", c, gap)
		}
	}
}

func TestRetriesBackOffUntilTheirTimeout(t *testing.T) {
	var f failures
	var delays []time.Duration
	for now := time.Unix(0, 0); ; {
		delay, retry := f.next(now, 10*time.Second, time.Second, 3*time.Second)
		if !retry {
			break
		}
		now, delays = now.Add(delay), append(delays, delay)
	}
	if got := fmt.Sprint(delays); got != "[1s 2s 3s 3s 1s]" {
		t.Error(got)
	}
}
