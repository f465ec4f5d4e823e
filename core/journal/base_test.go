package journal_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func TestBaseIsReadOneStateAtATime(t *testing.T) {
	const count = 100
	state := []byte(strings.Repeat("0123456", 20_000))
	disk := disktest.New()
	run(task.NewLoop(0), 0, func(tt *task.Task) {
		entry := journal.Entry{Kind: journal.State, Data: state[:9], Pieces: [][]byte{state[9:]}}
		states := slices.Repeat([]journal.Entry{entry}, count)
		_, err := journal.Begin(tt, disk, journal.Summary{}, 7, 1, slices.Values(states))
		suite.NoError(t, err)
		intact := 0
		allocated := suite.AllocatedBytes(func() {
			_, err = journal.Replay(tt, disk, func(e journal.Entry) error {
				if slices.Equal(e.Data, state) {
					intact++
				}
				return nil
			})
		})
		if err != nil || intact != count || allocated > int64(count*len(state)/10) {
			t.Errorf("%d intact States, %d bytes allocated: %v", intact, allocated, err)
		}
	})
}
