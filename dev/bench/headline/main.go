package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// options are the flags.
type options struct {
	binary, baseline, dir, rows string
	resume, render, check       bool
}

func main() {
	var o options
	flag.StringVar(&o.binary, "binary", "bin/odradek", "measure this `program`")
	flag.StringVar(&o.baseline, "baseline", "", "also print the ratios to this `program`")
	flag.StringVar(&o.dir, "dir", "",
		"store the nodes' data under this `directory` (default: the temporary directory)")
	flag.StringVar(&o.rows, "rows", "", "run only these comma-separated `names` (default: all)")
	flag.BoolVar(&o.resume, "resume", false, "skip what this machine has measured within 24 hours")
	flag.BoolVar(&o.render, "render", false, "only rewrite the table and the chart")
	flag.BoolVar(&o.check, "check", false, "only check -rows and CLASSPATH")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "headline: unexpected argument %q; use -rows\n", flag.Arg(0))
		os.Exit(2)
	}
	if err := o.run("."); err != nil {
		fmt.Fprintln(os.Stderr, "headline:", err)
		os.Exit(1)
	}
}

func (o options) run(root string) error {
	names, err := parseNames(o.rows)
	if err != nil {
		return err
	}
	if o.check {
		_, err := kafkaVersion(os.Getenv("CLASSPATH"))
		return err
	}
	r := &runner{root: root, binary: o.binary, baseline: o.baseline, dir: o.dir,
		log: os.Stderr, out: os.Stdout}
	if r.results, err = loadResults(root); err != nil {
		return err
	}
	// Publishing first also finds a wrong working directory or a missing marker before a long run.
	if err := r.results.publish(root); err != nil || o.render {
		return err
	}
	if r.dir == "" {
		r.dir = os.TempDir()
	}
	if r.setup, err = describeSetup(r.binary, r.dir); err != nil {
		return err
	}
	if o.resume {
		names = slices.DeleteFunc(names, r.isRecent)
	}
	if len(names) == 0 {
		fmt.Fprintln(r.log, "all results are recent")
	}
	ctx, stop := signal.NotifyContext(context.Background(), stopSignals()...)
	defer stop()
	return r.runAll(ctx, names)
}

// stopSignals includes SIGHUP unless it is ignored, as under nohup.
func stopSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}
