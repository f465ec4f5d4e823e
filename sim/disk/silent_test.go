package disk_test

import (
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/fault"
)

// block returns one block that consists of a letter.
func block(letter string) string { return strings.Repeat(letter, 4096) }

// failNextWrite makes the next write that reaches the device fail silently.
func (l *fixture) failNextWrite(kind fault.Kind, seed uint64) {
	d := l.node.Disk()
	d.SilentFault = func(string) (fault.Kind, uint64) {
		d.SilentFault = nil
		return kind, 1 + seed
	}
}

// firstLetters returns the first byte of each file.
func (l *fixture) firstLetters(names ...string) (letters string) {
	l.do(func(t *task.Task, d env.Disk) {
		for _, name := range names {
			letters += string(content(t, d, name)[:1])
		}
	})
	return letters
}

func TestPageCacheHidesALostWrite(t *testing.T) {
	for name, expose := range map[string]func(*fixture){
		"eviction":   func(l *fixture) { l.node.Disk().EvictAll() },
		"power loss": func(l *fixture) { l.node.PowerLoss() },
	} {
		l := always(t, 1)
		l.do(func(t *task.Task, d env.Disk) {
			f := createDurable(t, d, "a", "old")
			l.failNextWrite(fault.DiskLostWrite, 1)
			suite.MustSucceed(f.WriteAt([]byte("new"), 0))
			suite.MustSucceed(f.Sync(t))
		})
		d := l.node.Disk()
		bad := d.BadBlocks()[0]
		if got := l.firstLetters("a"); got != "n" || bad.Visible() {
			t.Errorf("before the %s, the file has %q", name, got)
		}
		expose(l)
		if got := l.firstLetters("a"); got != "o" || !bad.Visible() {
			t.Errorf("after the %s, the file has %q", name, got)
		}
		if string(d.Intended("a")) != "new" {
			t.Errorf("after the %s, Intended lacks the write", name)
		}
		bad.Restore()
		if got := l.firstLetters("a"); got != "n" {
			t.Errorf("after the %s and Restore, the file has %q", name, got)
		}
		l.end()
	}
}

func TestLostWriteThroughIsVisibleAtOnce(t *testing.T) {
	l := always(t, 1)
	l.do(func(t *task.Task, d env.Disk) {
		f, p := createDurable(t, d, "j", block("o")), d.Buffer(4096)
		copy(p, block("n"))
		l.failNextWrite(fault.DiskLostWrite, 1)
		suite.MustSucceed(f.WriteThrough(t, p, 0))
	})
	last, _ := l.node.Disk().LastThrough("j")
	if got := l.firstLetters("j"); got != "o" || !l.node.Disk().BadBlocks()[0].InLastThrough(last) {
		t.Errorf("the file has %q, or the block is not in the last write-through", got)
	}
	l.end()
}

// A new file of "n" is written after one of "d" was deleted, and next to one of "o".
func TestOutcomesOfSilentFaults(t *testing.T) {
	for kind, want := range map[fault.Kind][]string{
		fault.DiskLostWrite:        {"\x00o", "do"},
		fault.DiskMisdirectedWrite: {"\x00n", "dn"},
	} {
		seen := map[string]bool{}
		for seed := range uint64(seedsMax) {
			l := always(t, seed)
			l.do(func(t *task.Task, d env.Disk) {
				createDurable(t, d, "1.log", block("d")).Close()
				suite.MustSucceed(d.Remove("1.log"))
				createDurable(t, d, "2.log", block("o"))
				l.failNextWrite(kind, seed)
				createDurable(t, d, "3.log", block("n"))
			})
			l.node.Disk().EvictAll()
			got := l.firstLetters("3.log", "2.log")
			if bad := l.node.Disk().BadBlocks(); bad[len(bad)-1].Stale != (got[0] == 'd') ||
				string(l.node.Disk().Intended("2.log")) != block("o") {
				t.Errorf("%v, seed %d: wrong Stale or Intended for %q", kind, seed, got)
			}
			seen[got] = true
			l.end()
		}
		if len(seen) != len(want) || !seen[want[0]] || !seen[want[1]] {
			t.Errorf("%v leaves %#v, want %q", kind, seen, want)
		}
	}
}
