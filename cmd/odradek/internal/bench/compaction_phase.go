package bench

import (
	"context"
	"fmt"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/internal/units"
)

// phase is what was seen of a broker while it did something.
type phase struct {
	took time.Duration
	// acknowledged is how long each acknowledgement took, the shortest first.
	acknowledged []time.Duration
	// size is that of the logs at the end.
	size units.ByteSize
	// known is set if there is a process to look at.
	known      bool
	memoryPeak int64
	processor  time.Duration
}

// phase produces at a steady rate until something is over, and looks at the broker meanwhile.
func (b *compactionBench) phase(
	ctx context.Context, over func(took time.Duration) (bool, error),
) (p phase, err error) {
	p.known = b.pid != 0
	var first, now usage
	if p.known {
		if first, err = usageOf(b.pid); err != nil {
			return p, err
		}
	}
	begin := time.Now()
	load := startSteady(ctx, b.connection.Dial, besideTopic, b.beside, b.rate)
	for done := false; !done && err == nil; {
		select {
		case <-ctx.Done():
			err = clierr.ErrInterrupted
		case <-time.After(compactionPoll):
			done, err = over(time.Since(begin))
		}
		if p.known && err == nil {
			now, err = usageOf(b.pid)
			p.memoryPeak = max(p.memoryPeak, now.memory)
		}
		if err == nil {
			p.size, err = b.size(ctx)
		}
		b.bar.Show(func() string {
			return fmt.Sprintf("measuring: %v, %v of log", time.Since(begin).Round(time.Second), p.size)
		})
	}
	p.took, p.processor = time.Since(begin), now.processor-first.processor
	var failed error
	p.acknowledged, failed = load.end()
	if err == nil {
		err = failed
	}
	return p, err
}

// row is the phase in the table.
func (p *phase) row(name string, records int64) []any {
	at := func(share float64) any {
		if len(p.acknowledged) == 0 {
			return nil
		}
		return units.QuantileMicros(p.acknowledged, share)
	}
	row := []any{name, float64(p.took.Milliseconds()) / 1000, records, p.size, at(.5), at(.99), at(1)}
	if !p.known {
		return append(row, nil, nil)
	}
	return append(row, units.ByteSize(p.memoryPeak), p.processor.Seconds())
}
