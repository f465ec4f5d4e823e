package journal_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// A crash in any turn leaves all of a streamed State or none, and all once it is committed.
func TestStreamedStateIsAtomic(t *testing.T) {
	for _, size := range []int{4*env.BlockSize - 112, 9*env.BlockSize + 1, 20 * env.BlockSize} {
		state := []byte(strings.Repeat("0123456", size)[:size])
		disk := disktest.New()
		run(task.NewLoop(0), 0, func(tt *task.Task) {
			j, err := start(tt, disk, tt.Loop())
			suite.NoError(t, err)
			c := &counter{}
			c.writer = j.NewWriter(logOf(0), c)
			c.append(1)
			c.writer.AppendState(slices.Collect(slices.Chunk(state, 1000)), 1)
			c.append(1)
			for done := false; !done; tt.Yield() {
				done = j.Committed() >= 3
				entries, _, err := replayAll(disk.Kill())
				suite.NoError(t, err)
				torn := len(entries) > 1 && !slices.Equal(entries[1].Data, state)
				if torn || len(entries) < min(3, int(j.Committed())) {
					t.Fatalf("%d of %d entries are replayed; torn: %v", len(entries), j.Committed(), torn)
				}
			}
			corrupt, err := j.Scrub(tt, func(int64) bool { return true })
			if len(corrupt) > 0 || err != nil {
				t.Errorf("the scrub reports %v: %v", corrupt, err)
			}
		})
	}
}
