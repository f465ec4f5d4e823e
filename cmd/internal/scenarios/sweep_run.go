package scenarios

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/lab/sweep"
)

func (e *experiment) run(ctx context.Context, plan *sweep.Plan) error {
	result := e.play(ctx, plan)
	if result.Seeds() < plan.Seeds() {
		fmt.Fprintf(e.console.Err, "Interrupted: %d of %d seeds have run with every combination.\n",
			result.Seeds(), plan.Seeds())
	}
	if result.Seeds() == 0 {
		return cli.ErrInterrupted
	}
	shown := sweep.Report{Result: result, Measures: e.shown, Replay: e.replayCommand}
	exported := sweep.Report{Result: result, Measures: e.exported, Replay: e.replayCommand}
	// One output's failure must not cost the others, and a closed pipe must not hide the verdict.
	fileErr := errors.Join(e.writeRuns(exported), e.writePlot(shown))
	printErr := e.print(shown, exported)
	if errors.Is(printErr, syscall.EPIPE) {
		printErr = nil
	}
	return cmp.Or(fileErr, printErr, sweepVerdict(plan, result))
}

// play runs the plan and shows its progress. More jobs than cores would only use more memory.
func (e *experiment) play(ctx context.Context, plan *sweep.Plan) *sweep.Result {
	status := cli.NewStatus(e.console)
	defer status.Clear()
	began := e.console.Now()
	cores := runtime.GOMAXPROCS(0)
	return plan.Run(ctx, min(cmp.Or(e.jobs, cores), cores), func(p sweep.Progress) {
		text := fmt.Sprintf("%d of %d runs", p.Done, p.Total)
		if p.Failed > 0 {
			text += fmt.Sprintf(", %d failed", p.Failed)
		}
		if p.Done > 0 {
			perRun := e.console.Now().Sub(began) / time.Duration(p.Done)
			left := perRun * time.Duration(p.Total-p.Done)
			text += fmt.Sprintf(", about %v left", left.Round(time.Second))
		}
		status.Set(text)
	})
}

func (e *experiment) print(shown, exported sweep.Report) error {
	if !e.asCSV && !*e.asJSON {
		_, err := io.WriteString(e.console.Out, shown.Text())
		return err
	}
	for _, line := range shown.Warnings() {
		fmt.Fprintln(e.console.Err, line)
	}
	if e.asCSV {
		return exported.Summary().WriteCSV(e.console.Out)
	}
	return exported.Summary().WriteJSON(e.console.Out)
}

func (e *experiment) writeRuns(r sweep.Report) error {
	if e.runsPath == "" {
		return nil
	}
	switch strings.ToLower(filepath.Ext(e.runsPath)) {
	case ".json", ".jsonl":
		return cli.WriteOutput(e.runsPath, r.Runs().WriteJSON)
	}
	return cli.WriteOutput(e.runsPath, r.Runs().WriteCSV)
}

func (e *experiment) writePlot(r sweep.Report) error {
	if e.plotPath == "" {
		return nil
	}
	return cli.WriteOutput(e.plotPath, func(w io.Writer) error {
		_, err := w.Write(r.Figure().SVG())
		return err
	})
}

func sweepVerdict(plan *sweep.Plan, result *sweep.Result) error {
	if result.Seeds() < plan.Seeds() {
		return cli.ErrInterrupted
	}
	total := len(result.Cells) * result.Seeds()
	if failed := result.Count(sweep.Failed); failed > 0 {
		return fmt.Errorf("%d of %d runs failed", failed, total)
	}
	if unmet := result.Count(sweep.Unmet); unmet > 0 {
		return fmt.Errorf("an expectation was false in %d of %d runs", unmet, total)
	}
	return nil
}
