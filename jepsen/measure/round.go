package measure

import (
	"context"
	"fmt"
	"io"
	"time"
)

// Contender is one side of a comparison, such as a cluster or an application.
type Contender[Result fmt.Stringer] struct {
	Name string
	// Turn measures the contender once. Between its turns, a contender must be idle or paused.
	Turn func(context.Context) (Result, error)
	// Results has an entry for each completed turn.
	Results []Result
}

// Last returns the result of the latest turn.
func (c *Contender[Result]) Last() Result { return c.Results[len(c.Results)-1] }

// Median returns the median of one figure over all turns.
func (c *Contender[Result]) Median(figure func(Result) float64) float64 {
	return MedianOf(c.Results, figure)
}

// Round calls Turn on each contender in order, and reports each result with the label. Alternating
// between the contenders exposes all of them to the same fluctuations in the machine's speed.
func Round[Result fmt.Stringer](
	ctx context.Context, progress Progress, label string, contenders ...*Contender[Result],
) error {
	for _, c := range contenders {
		result, err := c.Turn(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		c.Results = append(c.Results, result)
		progress("%s: %s: %v", label, c.Name, result)
	}
	return nil
}

// Progress reports a step of a benchmark.
type Progress func(format string, args ...any)

// NewProgress returns a Progress that prints each step on its own line, with the time elapsed since
// NewProgress was called.
func NewProgress(out io.Writer) Progress {
	began := time.Now()
	return func(format string, args ...any) {
		fmt.Fprintf(out, "%6.1fs  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
}
