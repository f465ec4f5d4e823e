package state

import (
	"fmt"
	"math"
	"testing"

	"pgregory.net/rapid"
)

// Each round assigns IDs, and then loses any number of the records that it has written.
func TestNoIDIsReusedAfterRestores(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var log []Record
		var restores Restores
		used := map[Floor]bool{}
		for range 5 {
			s, kept := New(Options{}), log
			write := func(records ...Record) {
				for _, r := range records {
					if err := s.Apply(r); err != nil {
						t.Fatal(err)
					}
					log = append(log, r)
				}
			}
			log = nil
			write(kept...)
			write(s.SkipLostIDs(restores)...)
			if again := s.SkipLostIDs(restores); len(again) > 0 {
				t.Fatalf("IDs are skipped twice: %s", again[0].Value)
			}
			for range rapid.IntRange(0, 4).Draw(t, "schemas") {
				context := fmt.Sprint(".c", rapid.IntRange(0, 2).Draw(t, "context"))
				next := Floor{context, s.HighestID(context) + 1}
				if used[next] {
					t.Fatalf("%v is reused", next)
				}
				used[next] = true
				write(next.Record())
			}
			log = log[:rapid.IntRange(len(kept), len(log)).Draw(t, "uploaded")]
			switch rapid.IntRange(0, 2).Draw(t, "event") {
			case 0:
				restores.Losses++
			case 1:
				restores.Topic++
			default:
				restores.Generation = max(restores.Generation, 1) + 1
				restores.Topic++
			}
		}
	})
}

func TestCopyWithoutANotedOrigin(t *testing.T) {
	l := newTopic(t)
	skips := func(copied bool) bool {
		_, skipped := l.Adopt(Origin{Directory: "d", Copy: "c", Copied: copied})
		return skipped
	}
	l.equal(skips(false), "false")
	l.equal(skips(true), "true")
}

func TestDateOfAnUnusedRegistrySurvivesCompaction(t *testing.T) {
	l := newTopic(t)
	l.append(Started())
	l.equal(len(l.compacted(1).log), "1")
}

func TestWrongClockLeavesIDs(t *testing.T) {
	l := newTopic(t)
	for range 100 {
		l.append(l.SkipElapsed(math.MaxInt64)...)
	}
	if id := l.add("s", avro(`"int"`)).ID; id > math.MaxInt32-400_000_000 {
		t.Errorf("the next ID is %d", id)
	}
}
