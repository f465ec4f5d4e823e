package recovery

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

func TestFactsFitTheMetadata(t *testing.T) {
	for _, c := range []struct {
		topics, partitions, ownBytes int
		complete                     bool
	}{
		{topics: 2, partitions: 8, complete: true},
		{topics: 1, partitions: 900, complete: true},
		{topics: 1, partitions: 5000},
		{topics: 500, partitions: 1},
		{topics: 2, partitions: 8, ownBytes: 4000},
	} {
		facts := Facts{Alone: true, Totals: []int64{5}, Void: []gateway.Range{{Start: 3, End: 7}}}
		ends := make([]int64, c.partitions)
		for p := range ends {
			ends[p] = 1e12 + int64(p%2)*1e6
		}
		for i := range c.topics {
			facts.Outputs.Track(fmt.Sprint("output-", i), [16]byte{1}, ends)
		}
		facts.Globals.Track("table", [16]byte{2}, []int64{4, 9})
		metadata := facts.Stamp(strings.Repeat("x", c.ownBytes), nil)
		own, stamp := manifest.CutStamp(metadata)
		if len(own) != c.ownBytes {
			t.Errorf("%+v: the task's own metadata has %d bytes", c, len(own))
		}
		if n := len(facts.Outputs) + len(facts.Globals) + len(facts.Omitted); n != c.topics+1 {
			t.Errorf("%+v: %d topics are listed or omitted", c, n)
		}
		facts.Omitted = nil
		got, _ := FactsOf([]manifest.Stamp{stamp})
		if len(metadata) > metadataBytesMax || !reflect.DeepEqual(got, facts) {
			t.Fatalf("%+v: %d bytes decode as %+v, want %+v", c, len(metadata), got, facts)
		}
		if complete := !got.Partial && len(got.Outputs[0].Ends) > 0; complete != c.complete {
			t.Errorf("%+v: complete is %v", c, complete)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Checkpoint{7, []int64{9, 2}, "own", []StoreMark{{4, true, 5}}}.Header().Value)
	f.Add([]byte{0, 0, 0xfe, 0xff, 0x7f})
	f.Fuzz(func(t *testing.T, data []byte) {
		decodeFacts(data) // must not panic
		if c, ok := decodeCheckpoint(data); ok {
			if again, _ := decodeCheckpoint(c.Header().Value); !reflect.DeepEqual(again, c) {
				t.Errorf("%+v became %+v", c, again)
			}
		}
	})
}

func TestVoidInputIsKeptWithoutSpace(t *testing.T) {
	facts := Facts{Void: []gateway.Range{{Start: 3, End: 7}}}
	_, stamp := manifest.CutStamp(facts.Stamp(strings.Repeat("x", metadataBytesMax), nil))
	got, _ := FactsOf([]manifest.Stamp{stamp})
	if !reflect.DeepEqual(got.Void, facts.Void) {
		t.Errorf("got %v, want %v", got.Void, facts.Void)
	}
}
