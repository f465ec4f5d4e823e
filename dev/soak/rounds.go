package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"odradek/core/base/units"
)

const progressInterval = 15 * time.Second

type completion struct {
	round  Round
	result Result
	err    error
}

// runRounds keeps o.jobs rounds in flight until the time is over or a round cannot be executed.
// binaries holds the test binaries by package directory.
func runRounds(ctx context.Context, o options, schedule *Schedule,
	binaries map[string]string) error {
	began := time.Now()
	progress := time.Tick(progressInterval)
	completions := make(chan completion)
	var inFlight, completed int
	var stopped error
	for {
		for inFlight < o.jobs && stopped == nil && time.Since(began) < o.time {
			round, ok := schedule.Next()
			if !ok {
				break
			}
			inFlight++
			go func() {
				result, err := round.run(ctx, binaries[round.Dir])
				completions <- completion{round, result, err}
			}()
		}
		if inFlight == 0 {
			return stopped
		}
		select {
		case <-progress:
			fmt.Fprintf(os.Stderr, "soak: %s after %s of %s\n", units.Plural(int64(completed), "round"),
				units.Elapsed(time.Since(began)), units.Elapsed(o.time))
		case c := <-completions:
			inFlight--
			if c.err != nil {
				stopped = cmp.Or(stopped, c.err)
				continue
			}
			completed++
			schedule.Record(c.round, c.result)
			if c.result.Failed {
				fmt.Fprintf(os.Stderr, "%ssoak: replay with %s\n", c.result.Output, c.round.Command())
			}
		}
	}
}
