package streamstest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/client/manifest"
	"odradek/core/base/units"
	"odradek/streams"
	"odradek/streams/internal/driver"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
	"odradek/streams/streamstest/internal/simulation"
)

const (
	seedVariable    = "ODRADEK_SEED"
	explainVariable = "ODRADEK_EXPLAIN"
	seedsDefault    = 10
	// These bounds keep a run from taking minutes.
	instancesMax = 16
	idleMax      = time.Hour
)

// Simulation describes the runs of [Simulate]. Topology and Input are required.
type Simulation struct {
	// Topology builds the application. It is called for each start of a simulated process, so its
	// local variables are lost in a crash. It must return a new, equal topology each time.
	Topology func() *streams.Topology
	// Upgrade, if set, builds another version of the application, under the same rules. It is deployed
	// at a time that the seed chooses, during the faults: by rolling restart if the change allows
	// that, and otherwise after all instances have stopped. If the change is incompatible with the
	// state that exists by then, the test fails with the conflict. Check sees the output of both
	// versions, and an input that only Topology reads may be left partly unprocessed.
	Upgrade func() *streams.Topology
	// Input is called before each run, and calls [Produce]. A few hundred records suffice.
	Input func(*Run)
	// Check, if set, is called after each run that passed the built-in checks. It reads topics with
	// [Consume]. Faults change the order in which partitions are processed, and thus which records
	// are late or find a join partner, so it should check only what holds for every order.
	Check func(*Run) error

	// Seeds is the number of runs, with the seeds 1 to Seeds. The default is 10.
	Seeds int
	// Partitions sets the partition counts of input and output topics. For the others, each seed
	// chooses one count from 1 to 3. A pattern matches the topics that are listed here or passed to
	// [Produce], all of which exist from the start.
	Partitions map[string]int32
	// Brokers is 1 or 3. By default, each seed chooses.
	Brokers int
	// Instances is the initial number of instances, at most 16. By default, each seed chooses 2 or 3.
	Instances int
	// OnError is the error policy. A record that stops an instance fails the test.
	OnError streams.ErrorPolicy
	// Idle is how long the application keeps running after it has processed all input, so that
	// wall-clock timers fire and idle windows close. It is simulated time, and at most an hour.
	Idle time.Duration
	// AllowLate lets the test pass although most records of a step are late.
	AllowLate bool
}

// Report summarizes a run that passed.
type Report struct {
	Seed uint64
	// Hash covers every event of the run. The same seed and code give the same hash.
	Hash string
	// Events counts the faults that took effect and the outcomes of commits. The names, such as
	// "instance.crash", are informational and may change.
	Events map[string]int

	// The remaining fields count only committed work, and mean the same as in [Counters]. They can
	// differ between seeds, because faults change the order in which partitions are processed.
	Processed, Late, Expired, Dropped, Skipped, DeadLettered int64
}

// Simulate runs a topology on several instances against Odradek's broker code, with
// simulated time, network and disks. Brokers and instances crash and pause, instances are added and
// removed, local state is lost or corrupted, and commits time out. A seed determines the whole run.
//
// After each run, Simulate checks that
//   - the application caught up once the faults had ended;
//   - it processed each input record exactly once;
//   - its committed output and state equal those of a replay without faults, in which each task
//     gets the same records, clock readings and global tables in the same order;
//   - each store and standby equals its changelog;
//   - no task whose state [Simulation].Upgrade changes returned to the first version, except in a
//     rollback.
//
// It also fails if, in all runs together, most records of a window, a stream join or a versioned
// table are late, because that step has then hardly been tested.
//
// The first failure ends the test with the difference, its likely cause and a replay command.
// The environment variable ODRADEK_SEED overrides the seeds, as in "7" or "1-1000", and
// ODRADEK_EXPLAIN=1 logs the faults together with the logs of brokers and instances.
func Simulate(t testing.TB, s Simulation) (reports []Report) {
	t.Helper()
	first, last, err := parseSeeds(os.Getenv(seedVariable), cmp.Or(s.Seeds, seedsDefault))
	if err := cmp.Or(s.validate(), err); err != nil {
		t.Fatalf("streamstest: %v", err)
	}
	var lateness []task.Lateness
	for seed := first; ; seed++ {
		report, counts := s.simulate(t, seed)
		reports = append(reports, report)
		lateness = append(lateness, counts...)
		if seed == last {
			break
		}
	}
	if err := checkLateness(lateness); err != nil && !s.AllowLate {
		t.Fatalf("streamstest: %v", err)
	}
	return reports
}

// checkLateness adds up the counts of each step, and rejects one whose records are mostly late.
func checkLateness(all []task.Lateness) error {
	step := func(l task.Lateness) string { return fmt.Sprintf("%s at %s", l.Node.Kind, l.Node.Site) }
	late, onTime := map[string]int64{}, map[string]int64{}
	for _, l := range all {
		late[step(l)] += l.Late
		onTime[step(l)] += l.OnTime
	}
	for _, l := range all {
		if name := step(l); late[name] > onTime[name] {
			return fmt.Errorf("%d of %d records were late for the %s; produce the input in time order, "+
				"raise the grace period or the history's retention, or set Simulation.AllowLate",
				late[name], late[name]+onTime[name], name)
		}
	}
	return nil
}

func (s *Simulation) validate() error {
	switch {
	case s.Topology == nil || s.Input == nil:
		return errors.New("set Simulation.Topology and Simulation.Input")
	case s.Seeds < 0:
		return fmt.Errorf("invalid Simulation.Seeds %d; set at least 1", s.Seeds)
	case s.Brokers != 0 && s.Brokers != 1 && s.Brokers != 3:
		return fmt.Errorf("invalid Simulation.Brokers %d; set 1 or 3", s.Brokers)
	case s.Instances < 0 || s.Instances > instancesMax:
		return fmt.Errorf("invalid Simulation.Instances %d; set 1 to %d", s.Instances, instancesMax)
	case s.Idle < 0 || s.Idle > idleMax:
		return fmt.Errorf("invalid Simulation.Idle %v; set 0 to %v", s.Idle, idleMax)
	}
	return nil
}

func (s *Simulation) simulate(t testing.TB, seed uint64) (Report, []task.Lateness) {
	t.Helper()
	run := &Run{Seed: seed, Rand: rand.New(rand.NewPCG(seed, 0)), t: t}
	run.handle = run.config.Handle()
	if err := s.configure(run); err != nil {
		t.Fatalf("streamstest: %v", err)
	}
	passed, failedBefore := false, t.Failed()
	t.Cleanup(func() { // also runs if Input or Check panics, or fails the test itself
		if t.Helper(); !passed {
			t.Logf("replay: %s\n(add %s=1 to list the faults and logs)",
				replayCommand(t.Name(), seed), explainVariable)
		}
	})
	if s.Input(run); len(run.config.Input) == 0 {
		t.Fatalf("streamstest: seed %d has no input; call Produce in Simulation.Input", seed)
	}
	if err := plan(&run.config); err != nil {
		t.Fatalf("streamstest: %v", err)
	}
	result := simulation.Run(run.config)
	if run.config.Log {
		t.Logf("seed %d:\n%s", seed, strings.Join(result.Report.Story, "\n"))
	}
	if f := result.Failure; f != nil {
		t.Fatalf("streamstest: seed %d violates %s (%s)\n%s\nlikely cause: %s",
			seed, f.Rule, result.Shape, f.Text, f.Cause)
	}
	if run.committed = result.Records; s.Check != nil {
		if err := s.Check(run); err != nil {
			t.Fatalf("streamstest: seed %d fails Simulation.Check (%s)\n%v\nlikely cause: each "+
				"record was processed exactly once, so look at the topology's logic, and at whether "+
				"the check depends on the order of partitions.", seed, result.Shape, err)
		}
	}
	passed = t.Failed() == failedBefore
	c := result.Counters
	return Report{Seed: seed, Hash: result.Report.Hash, Events: result.Report.Reached,
		Processed: c.Processed, Late: c.Late, Expired: c.Expired, Dropped: c.Dropped,
		Skipped: c.Skipped, DeadLettered: c.DeadLettered}, result.Lateness
}

func (s *Simulation) configure(run *Run) (err error) {
	explain, _ := strconv.ParseBool(os.Getenv(explainVariable))
	run.config = simulation.Config{Seed: run.Seed, Policy: task.Policy(s.OnError),
		Brokers: s.Brokers, Instances: s.Instances, Idle: s.Idle, Log: explain}
	c := &run.config
	c.Versions = []simulation.Version{{Build: builder("Topology", s.Topology)}}
	if s.Upgrade != nil {
		build := builder("Upgrade", s.Upgrade)
		continuing := func() (*graph.Graph, error) {
			g, err := build()
			if err != nil {
				return nil, err
			}
			return g.Continuing(new(c.Versions[0].Graph.Describe())), nil
		}
		c.Versions = append(c.Versions, simulation.Version{Build: continuing})
	}
	for i := range c.Versions {
		v := &c.Versions[i]
		for range 2 { // build twice to detect a reused or changing topology early
			if v.Graph, err = v.Build(); err != nil {
				return err
			}
		}
		if err := v.Graph.CheckDeadLetterTopic(c.Policy.DeadLetterTopic); err != nil {
			return err
		}
	}
	c.Partitions, err = driver.UserTopics(s.Partitions, run.partitions(), c.Policy, c.Graphs()...)
	return err
}

// plan checks the topics of a run against its topologies, and decides how the upgrade is deployed.
// It asks a driver without records, so a conflict that depends on data shows only in the run.
func plan(c *simulation.Config) error {
	graphs := c.Graphs()
	var deployed manifest.Topology
	for _, g := range graphs {
		running, err := g.Deploy(&deployed)
		if err != nil {
			return err
		}
		deployed = running.Describe()
		for _, t := range g.Topics {
			if t.IsPattern() && len(c.Partitions.Names(t)) == 0 {
				return fmt.Errorf("no topic matches the pattern %q; call Produce for one, or list one in "+
					"Simulation.Partitions", t.Name)
			}
		}
		if _, err := g.Resolve(c.Partitions); err != nil {
			return err
		}
	}
	if len(graphs) == 1 {
		return nil
	}
	var err error
	c.Exclusive, err = driver.Exclusive(graphs[0], graphs[1], c.Partitions)
	return err
}

// builder returns a function that calls a field of Simulation, and compares the result with the
// previous one.
func builder(field string, build func() *streams.Topology) func() (*graph.Graph, error) {
	var previous *streams.Topology
	return func() (*graph.Graph, error) {
		topology := build()
		if topology == nil || topology == previous {
			return nil, fmt.Errorf("return a new topology from each call of Simulation.%s", field)
		}
		if previous != nil && previous.String() != topology.String() {
			return nil, fmt.Errorf("two calls of Simulation.%s differ; add the same steps in "+
				"the same order:\n%v\n%v", field, previous, topology)
		}
		previous = topology
		return graph.Of(topology).Build()
	}
}

// parseSeeds parses a seed or an inclusive range. Empty text selects 1 to count.
func parseSeeds(text string, count int) (first, last uint64, err error) {
	if text == "" {
		return 1, uint64(count), nil
	}
	first, last, ok := units.ParseRange(text)
	if !ok {
		return 0, 0, fmt.Errorf("invalid %s %q; set a seed or a range, such as 7 or 1-1000",
			seedVariable, text)
	}
	return first, last, nil
}

// replayCommand returns the shell command that runs one seed of a test.
func replayCommand(test string, seed uint64) string {
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
	dir, _ := os.Getwd() // go test runs in the package's directory
	return fmt.Sprintf("%s=%d go test -run %s %s", seedVariable, seed, quote(pattern),
		quote(cmp.Or(dir, ".")))
}
