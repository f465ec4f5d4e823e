package admin

import (
	"fmt"
	"testing"
)

func TestCopyProgress(t *testing.T) {
	r := Reassignment{Placement{Replicas: []int32{2, 3, 1}}, []int32{2, 3}, []int32{1}}
	for want, logs := range map[string]replicaLogs{
		"true 130/200 []":  {{Broker: 1, Size: 100}, {Broker: 2, Size: 30}, {Broker: 3, Size: 120}},
		"true 0/200 [2 3]": {{Broker: 1, Size: 100}, {Broker: 2, Size: 30, IsFuture: true}},
		"false 0/0 [3]":    {{Broker: 2, Size: 30}},
	} {
		p := logs.progress(r)
		got := fmt.Sprintf("%t %d/%d %v", p.Measured, p.Copied, p.Total, p.Unreported)
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
