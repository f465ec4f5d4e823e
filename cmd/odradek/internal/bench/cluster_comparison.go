package bench

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/jepsen/live"
	"odradek/jepsen/measure"
	"odradek/netio/wait"
)

// resumeTime is the wait between resuming a paused cluster and measuring it. The cluster needs it
// to handle the timeouts that expired during the pause.
const resumeTime = 3 * time.Second

// againstHelp ends the help of each command that has a comparison.
const againstHelp = "" +
	`--against alternates with a cluster of another broker, which is paused between its turns. PROGRAM
receives the arguments of odradek serve and must exec the broker; --set and --profile do not apply
to it. For Apache Kafka, set CLASSPATH to its jars and use jepsen/live/apache-kafka.sh.
--baseline adds another build of Odradek in the same way, without a warm-up.`

// baselineName is the name of --baseline in the output.
const baselineName = "baseline"

// comparison is the part of a benchmark that measures the clusters of --binary, --against and
// --baseline alternately. R is the result of one turn.
type comparison[R fmt.Stringer] struct {
	against, baseline string
	rounds, nodes     int
	warmUp            time.Duration
	// loadPerTurn is the time that one turn counts towards --warm-up. If it is 0, the turn's whole
	// duration counts.
	loadPerTurn time.Duration

	// clusters has an entry for each contender that start returned.
	clusters map[*measure.Contender[R]]*localCluster
	// warmingUp is set during the turns of --warm-up.
	warmingUp bool
}

// turnFunc measures a cluster once. turn counts the turns of all clusters from 1, so that topics
// and profiles can have unique names.
type turnFunc[R any] func(ctx context.Context, c *localCluster, turn int) (R, error)

func (o *comparison[R]) addFlags(command *cobra.Command) {
	o.nodes = nodeCount
	o.addProgramFlags(command)
	flags := command.Flags()
	flags.IntVar(&o.rounds, "rounds", 3, "measure `N` times")
	flags.DurationVar(&o.warmUp, "warm-up", 2*time.Minute,
		"first load the --against cluster for this `TIME`; a JVM looks slow until its rounds level off")
}

func (o *comparison[R]) addProgramFlags(command *cobra.Command) {
	flags := command.Flags()
	flags.StringVar(&o.against, "against", "", "compare with a cluster of this `PROGRAM`")
	flags.StringVar(&o.baseline, "baseline", "", "also compare with this other build, a `PROGRAM`")
}

func (o *comparison[R]) addNodesFlag(command *cobra.Command) {
	command.Flags().IntVar(&o.nodes, "nodes", nodeCount,
		"run `N` nodes, 1 or 3, each with a replica of every partition")
}

func (o *comparison[R]) check() error {
	switch {
	case o.rounds < 1 || o.warmUp < 0:
		return cli.Usagef("--rounds must be positive, and --warm-up must not be negative")
	case o.nodes != 1 && o.nodes != nodeCount:
		return cli.Usagef("--nodes must be 1 or %d", nodeCount)
	}
	return cmp.Or(checkProgram("--against", o.against), checkProgram("--baseline", o.baseline))
}

// start starts the clusters, passing arguments to every node. It returns the contender of --binary,
// followed by those of --against and --baseline if they are set.
func (o *comparison[R]) start(ctx context.Context, r *clusterRun, f turnFunc[R],
	arguments ...string) ([]*measure.Contender[R], error) {
	r.nodes, o.clusters = o.nodes, map[*measure.Contender[R]]*localCluster{}
	arguments = append(arguments, promptDeletion)
	turns := 0
	next := func(ctx context.Context, c *localCluster) (R, error) {
		turns++
		return f(ctx, c, turns)
	}
	first := &measure.Contender[R]{Name: filepath.Base(r.binary)}
	first.Turn = func(ctx context.Context) (R, error) { return next(ctx, o.clusters[first]) }
	contenders := []*measure.Contender[R]{first}
	for _, rival := range o.rivals(r) {
		c, err := r.startProgram(ctx, rival.program, 0, arguments)
		if err != nil {
			return nil, err
		}
		turn := func(ctx context.Context) (R, error) { return next(ctx, c) }
		if err := o.warmUpAndPause(ctx, c, rival.warmUp, turn); err != nil {
			return nil, err
		}
		other := &measure.Contender[R]{Name: rival.name, Turn: whileResumed(c, turn)}
		contenders, o.clusters[other] = append(contenders, other), c
	}
	var err error
	o.clusters[first], err = r.start(ctx, 0, arguments...)
	return contenders, err
}

// rival is a broker that is paused between its turns.
type rival struct {
	name, program string
	warmUp        time.Duration
}

func (o *comparison[R]) rivals(r *clusterRun) (all []rival) {
	if o.against != "" {
		all = append(all, rival{o.againstName(r), o.against, o.warmUp})
	}
	if o.baseline != "" {
		all = append(all, rival{baselineName, o.baseline, 0})
	}
	return all
}

// againstName returns the name of --against in the output.
func (o *comparison[R]) againstName(r *clusterRun) string {
	if name := filepath.Base(o.against); name != filepath.Base(r.binary) {
		return name
	}
	return o.against
}

func (o *comparison[R]) warmUpAndPause(ctx context.Context, c *localCluster, warmUp time.Duration,
	turn func(context.Context) (R, error)) error {
	o.warmingUp = true
	defer func() { o.warmingUp = false }()
	for loaded := time.Duration(0); loaded < warmUp; {
		began := time.Now()
		result, err := turn(ctx)
		if err != nil {
			return err
		}
		loaded += cmp.Or(o.loadPerTurn, time.Since(began))
		c.run.progress("warming up: %v", result)
	}
	return c.eachNode((*live.Process).Freeze)
}

// whileResumed returns a turn that resumes a cluster, calls turn and pauses the cluster again.
func whileResumed[R any](c *localCluster,
	turn func(context.Context) (R, error)) func(context.Context) (R, error) {
	return func(ctx context.Context) (result R, err error) {
		if err := c.resume(ctx, resumeTime); err != nil {
			return result, err
		}
		if result, err = turn(ctx); err != nil {
			return result, err
		}
		return result, c.eachNode((*live.Process).Freeze)
	}
}

// resume continues a paused cluster, and waits for a length of time and then for its brokers.
func (c *localCluster) resume(ctx context.Context, length time.Duration) error {
	if err := c.eachNode((*live.Process).Thaw); err != nil || !wait.Sleep(ctx, length) {
		return cmp.Or(err, ctx.Err())
	}
	return c.awaitBrokers(ctx)
}

// alternate gives each contender one turn per round.
func (o *comparison[R]) alternate(ctx context.Context, r *clusterRun,
	contenders []*measure.Contender[R]) error {
	for round := range o.rounds {
		label := fmt.Sprintf("round %d of %d", round+1, o.rounds)
		if err := measure.Round(ctx, r.progress, label, contenders...); err != nil {
			return err
		}
	}
	return nil
}
