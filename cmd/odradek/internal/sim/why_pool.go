package sim

import (
	"context"
	"slices"
	"sync"

	"odradek/sim"
)

// pool executes runs in parallel and charges them to the budget.
type pool struct {
	ctx     context.Context
	options whyOptions
	// used counts the runs whose reports were returned.
	used int
}

func (p *pool) exhausted() bool { return p.used >= p.options.Runs || p.ctx.Err() != nil }

// run executes config(0), config(1) and so on, and returns their reports in order. It stops after
// count runs, after the first report for which isLast is true, or when the pool is exhausted. Runs
// that parallel jobs started beyond that report are discarded and not charged.
func (p *pool) run(count int, config func(i int) sim.Config,
	isLast func(*sim.Report) bool) []*sim.Report {
	reports := make([]*sim.Report, min(count, p.options.Runs-p.used))
	var (
		lock              sync.Mutex // guards reports and the following
		started, finished int
		end               = len(reports)
		jobs              sync.WaitGroup
	)
	work := func() {
		defer jobs.Done()
		lock.Lock()
		defer lock.Unlock()
		for started < end && p.ctx.Err() == nil {
			i := started
			started++
			c := config(i)
			lock.Unlock()
			report := p.options.Run(c)
			lock.Lock()
			reports[i] = report
			if isLast(report) {
				end = min(end, i+1)
			}
			if finished++; p.options.Progress != nil {
				p.options.Progress(p.used + min(finished, end))
			}
		}
	}
	for range min(p.options.Jobs, len(reports)) {
		jobs.Add(1)
		go work()
	}
	jobs.Wait()
	reports = slices.Clip(reports[:min(started, end)])
	p.used += len(reports)
	return reports
}
