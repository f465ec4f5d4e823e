package disk_test

import "testing"

func TestCorruptionIsLimitedToItsReplica(t *testing.T) {
	for name, want := range map[string][2]bool{
		"a.b-1/00000000000000000000.index":           {true, false},
		"a.b-1.0123-future/00000000000000000000.log": {true, false},
		"a.b-10/00000000000000000000.log":            {false, false},
		"journal/0-1":                                {true, true},
		"odradek.log-states":                         {true, true},
		"__cluster_metadata-0/quorum-state":          {true, true},
	} {
		l := always(t, 1)
		d := l.node.Disk()
		d.Put(name, []byte("edited"))
		if got := [2]bool{d.IsCorrupt("a.b-1"), d.IsCorrupt("")}; got != want {
			t.Errorf("%s: the replica and the node are damaged: %v, want %v", name, got, want)
		}
		l.end()
	}
}

func TestSegmentIsGarbledUntilItsBytesAreRestored(t *testing.T) {
	const segment = "a-0/00000000000000000000.log"
	l := always(t, 1)
	defer l.end()
	d := l.node.Disk()
	expect := func(after string, want bool) {
		t.Helper()
		if d.Garbled("a-0") != want || d.Garbled("a-1") {
			t.Errorf("after %s: garbled is not %v", after, want)
		}
	}
	d.Put(segment, []byte("batches"))
	d.Put("a-1/00000000000000000000.log", []byte("batches"))
	expect("its creation", false)
	d.Corrupt(segment, 2, 1)
	expect("a bit flip", true)
	d.Corrupt(segment, 2, 1)
	expect("the repair", false)
	d.Put(segment, []byte("patches"))
	expect("an edit", true)
	d.RemoveAll(segment)
	expect("its removal", false)
}
