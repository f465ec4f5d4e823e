package offsets

import (
	"testing"

	"odradek/client/gateway"
	"odradek/connect"
)

func snapshotOf(key, value string) *Snapshot {
	s := &Snapshot{topic: "offsets", connector: "c", partitions: 25, entries: map[string]entry{}}
	s.add(location{7, key}, gateway.Record{Value: []byte(value)})
	return s
}

func TestKeysHaveJavasBytes(t *testing.T) {
	for want, partition := range map[string]map[string]any{
		`["c",null]`:                 nil,
		`["c",{"filename":"<é>\t"}]`: {"filename": "<é>\t"},
		`["c",{"p":1,"a":true}]`:     {"a": true, "p": 1}, // Java's HashMap puts p before a
		`["c",{"cluster":"a","partition":3,"topic":"t"}]`: {
			"topic": "t", "partition": int32(3), "cluster": "a"},
	} {
		if got, err := encodeKey("c", partition); string(got) != want {
			t.Errorf("got %s (%v), want %s", got, err, want)
		}
	}
}

func TestAnUpdateReplacesAKeyThatIsSpelledDifferently(t *testing.T) {
	const key = `["c", {"b":2,"a":1}]`
	s := snapshotOf(key, `{"lsn":9007199254740993}`)
	if got := s.All()[0].Offset["lsn"]; got != int64(9007199254740993) {
		t.Errorf("offset %#v", got)
	}
	to, r, err := s.Encode(connect.SourceOffset{Partition: map[string]any{"a": 1, "b": 2}})
	if to.Partition != 7 || string(r.Key) != key || r.Value != nil {
		t.Errorf("tombstone %s=%s in %v: %v", r.Key, r.Value, to, err)
	}
}

func TestAMalformedOffsetFailsOnlyItsConnector(t *testing.T) {
	own, other := snapshotOf(`["c",{}]`, "[").Check(), snapshotOf(`["d",{}]`, "[").Check()
	if own == nil || other != nil {
		t.Errorf("own offset: %v; another connector's: %v", own, other)
	}
}

// FuzzSnapshot checks that an update of any stored offset reuses the exact bytes of its key.
func FuzzSnapshot(f *testing.F) {
	f.Add(`["c",{"a":1.5,"b":[1e3]}]`, `{"n":1e999}`)
	f.Add(`["c",null]`, `null`)
	f.Fuzz(func(t *testing.T, key, value string) {
		s := snapshotOf(key, value)
		for _, o := range s.All() {
			if _, r, err := s.Encode(o); err != nil || string(r.Key) != key {
				t.Errorf("key %q: %v", r.Key, err)
			}
		}
	})
}
