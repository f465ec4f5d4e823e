package admin

import (
	"fmt"
	"testing"

	"odradek/core/protocol/dirstate"
)

func TestCopyProgress(t *testing.T) {
	r := Reassignment{Placement{Replicas: []int32{2, 3, 1}}, []int32{2, 3}, []int32{1}}
	log := func(broker int32, size int64) (l replicaLog) {
		l.Broker, l.Size = broker, size
		return l
	}
	future, tiered := log(2, 30), log(1, 100)
	future.IsFuture, tiered.tiers = true, &dirstate.Tiers{Remote: 900, Total: 940, Copied: 40}
	if got := (replicaLogs{tiered, log(2, 30), log(3, 45)}).remaining(r.Adding); got != 10 {
		t.Errorf("%d bytes of a tiered partition remain, want 10", got)
	}
	for want, logs := range map[string]replicaLogs{
		"true 130/200 []":  {log(1, 100), log(2, 30), log(3, 120)},
		"true 0/200 [2 3]": {log(1, 100), future},
		"false 0/0 [3]":    {log(2, 30)},
		"true 70/80 []":    {tiered, log(2, 30), log(3, 45)},
	} {
		p := logs.progress(r)
		got := fmt.Sprintf("%t %d/%d %v", p.Measured, p.Copied, p.Total, p.Unreported)
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
