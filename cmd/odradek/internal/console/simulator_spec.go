package console

import (
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"

	"odradek/cmd/odradek/internal/console/web"
)

const defaultNodes = "3"

// runSpec identifies a run.
type runSpec struct {
	Seed     uint64
	Workload string
	Nodes    int
}

// suggestion is an example run that the form offers. The browser tests check that it still matches
// its description, because a change to the broker or the simulator can change the outcome of a
// seed.
type suggestion struct {
	runSpec
	Partition, Title, Description string
}

var suggestions = []suggestion{
	{runSpec{6, "failover", 3}, "failover-0", "An election and a truncation",
		"A leader accepts records before it learns of its successor, and has to remove them."},
	{runSpec{1, "replication", 3}, "unclean-0", "An unclean election",
		"A replica outside the ISR becomes the leader, and the records that it lacks are lost."},
	{runSpec{11, "failover", 3}, "failover-0", "Repeated failovers",
		"Leadership changes several times. Leader epochs show where the logs diverge."},
}

func parseSpec(seed, workload, nodes string) (s runSpec, err error) {
	s.Workload = workload
	if s.Seed, err = strconv.ParseUint(seed, 10, 64); err != nil {
		return s, web.Invalid("Invalid seed %.40q: expected an integer from 0 to %d.", seed,
			uint64(math.MaxUint64))
	}
	if nodes != "1" && nodes != "3" && nodes != "5" {
		return s, web.Invalid("Invalid number of nodes %.40q: expected 1, 3 or 5.", nodes)
	}
	s.Nodes, err = strconv.Atoi(nodes)
	return s, err
}

// URL returns a path with the run's query.
func (s runSpec) URL(path string) string {
	return fmt.Sprintf("%s?seed=%d&workload=%s&nodes=%d", path, s.Seed, url.QueryEscape(s.Workload),
		s.Nodes)
}

// Command returns the command line that writes the same timeline to a file.
func (s runSpec) Command() string { return "odradek " + strings.Join(s.arguments("run.html"), " ") }

func (s runSpec) arguments(file string) []string {
	return []string{"sim", "run", "--seed", strconv.FormatUint(s.Seed, 10), "--workload", s.Workload,
		"--nodes", strconv.Itoa(s.Nodes), "--html", file}
}
