package bench

import (
	"context"
	"fmt"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// compactionPhase holds the measurements before or during compaction.
type compactionPhase struct {
	elapsed time.Duration
	// latencies holds the produce latencies in ascending order.
	latencies []time.Duration
	// size is the total log size at the end of the phase.
	size   units.ByteSize
	broker meter
}

// phase produces at a steady rate and samples the broker until finished returns true.
func (b *compactionBench) phase(
	ctx context.Context, finished func(elapsed time.Duration) (bool, error),
) (p compactionPhase, err error) {
	if p.broker, err = startMeter(b.pid); err != nil {
		return p, err
	}
	begin := time.Now()
	load := startSteady(ctx, b.connection.Dial,
		rawPartitions(latencyTopic, b.latencyLeaders), b.rate)
	for done := false; !done && err == nil; {
		if err = cli.ErrInterrupted; wait.Sleep(ctx, compactionPoll) {
			done, err = finished(time.Since(begin))
		}
		if err == nil {
			err = p.broker.sample()
		}
		if err == nil {
			p.size, err = b.size(ctx)
		}
		b.bar.Show(func() string {
			return fmt.Sprintf("measuring: %v, %v of log", time.Since(begin).Round(time.Second), p.size)
		})
	}
	p.elapsed = time.Since(begin)
	var loadErr error
	p.latencies, loadErr = load.Stop()
	if err == nil {
		err = loadErr
	}
	return p, err
}

// row returns the phase as a table row.
func (p *compactionPhase) row(name string, records int64) []any {
	at := func(quantile float64) any {
		if len(p.latencies) == 0 {
			return nil
		}
		return units.QuantileMicros(p.latencies, quantile)
	}
	return []any{name, float64(p.elapsed.Milliseconds()) / 1000, records, p.size, at(.5), at(.99),
		at(1), p.broker.cell(units.ByteSize(p.broker.memoryPeak)), p.broker.cell(p.broker.cpu.Seconds())}
}
