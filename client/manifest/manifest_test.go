package manifest

import (
	"bytes"
	"testing"
)

// format1 is a stored manifest, which every later version must read.
const format1 = `{"formatVersion":1,"revision":4,"timeMs":5,"topology":{"inputs":["in"],` +
	`"states":[{"name":"n","topic":"app-n-changelog","format":{"kind":"time windows","key":"bytes",` +
	`"value":"Int64","sizeMs":60000,"advanceMs":60000,"emit":"on close","graceMs":1},` +
	`"origins":["in"],"direct":["in"]}],"subtopologies":[["app-n-changelog","in"]]},"deployment":2,` +
	`"previous":["0123456789abcdef"],"topics":[{"topic":"app-n-changelog","partitions":2},` +
	`{"topic":"in","id":"AQAAAAAAAAAAAAAAAAAAAA","partitions":2,` +
	`"starts":[{"partition":1,"offset":7}]}],` +
	`"discarded":[{"topic":"app-n-changelog","id":"AgAAAAAAAAAAAAAAAAAAAA","partitions":0}],` +
	`"applied":[{"action":"DiscardStore","name":"n","reason":"why"}]}`

func TestFormat1(t *testing.T) {
	m := decode([]byte(format1))
	if m == nil || string(m.encode()) != format1 {
		t.Fatalf("the manifest does not survive a round trip: %+v", m)
	}
	// Instances of different library versions compare these hashes.
	got := m.Topology.Hash() + " " + m.Topology.HashOf(m.Topology.Subtopologies[0])
	if want := "40457029c075396b e3f89a20e5e9f17e"; got != want {
		t.Errorf("the hashes are %s, want %s", got, want)
	}
	if m := decode([]byte(`{"formatVersion":2,"topology":"new"}`)); m == nil || m.FormatVersion != 2 {
		t.Errorf("a later format decodes to %+v", m)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(format1))
	f.Add([]byte(`{"formatVersion":1,"topics":[{"topic":"in","id":"short"}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		m := decode(data)
		if m == nil {
			return
		}
		if again := decode(m.encode()); again == nil || !bytes.Equal(again.encode(), m.encode()) {
			t.Errorf("%s does not survive a round trip", m.encode())
		}
	})
}
