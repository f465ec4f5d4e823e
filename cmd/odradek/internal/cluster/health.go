package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// probeTimeout is how long a broker may take to respond, unless --timeout is given.
const probeTimeout = 3 * time.Second

func healthCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "health [flags]",
		Short: "Check brokers, the quorum, and offline or under-replicated partitions",
		Long: `Check the brokers and the quorum, and find offline or under-replicated partitions.

For each broker, the table counts:
  LEADS       partitions that it leads
  HAS         replicas that it hosts
  BEHIND      replicas that are not in the ISR, unless self-healing is adding them to a full ISR
  LEADERLESS  replicas of offline partitions
  ALONE       partitions whose ISR is only this broker; they go offline if it fails
On a terminal, a summary of the partitions, controllers and self-healing follows. A cluster that
uses an object store also shows what the loss of all disks would cost.

Every broker is contacted and must respond within 3 seconds, or within --timeout if set. The exit
status is 1 if:
  - the quorum has no leader, a broker or voter is down or unreachable, or a partition is offline;
  - a disk is full, stalled or has failed, or a broker is out of inodes or file descriptors;
  - a broker is recovering corrupt metadata, or rejects a node with another metadata history;
  - a node's clock is more than 15 minutes from those of the others.
Corrupt replicas, logs that were set aside and failures of tiered storage are warnings on stderr.
So are the obstacles of self-healing, the partitions that one rack's failure would take offline, an
unconfirmed clock, a lack of memory for client state, an empty broker, and too few voters.
The disk and quorum checks need Describe on the cluster.

Piped output is tab-separated: ID, up (true or false), host, port, the five counts, disk full, and
the cluster-wide values quorum and healthy. --json adds rack, offlineWithoutRack (the number of
partitions whose whole ISR is in that rack), and the cluster-wide healing and healingObstacles.
A check is null in JSON if its result is unknown, as for a broker that is down.`,
		Example: cli.Examples(
			"odradek cluster health",
			"odradek cluster health --json | jq 'select(.behind > 0)'",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.Annotations = map[string]string{connection.StrictTimeout: "true"}
	command.RunE = func(command *cobra.Command, _ []string) error {
		return runHealth(k, command, *asJSON)
	}
	return command
}

func runHealth(k *connection.Connector, command *cobra.Command, asJSON bool) error {
	client, err := k.FirstResponding(command.Context())
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(command.Context(), k.Timeout)
	defer cancel()
	h, err := admin.ReadHealth(ctx, client.SeedBrokers()[0])
	if err != nil {
		return err
	}
	seesAll := admin.SeesAllTopics(ctx, client.SeedBrokers()[0])
	timeout := probeTimeout
	if command.Flags().Changed("timeout") {
		timeout = k.Timeout
	}
	h.SampleLogs()
	h.Probe(command.Context(), client, timeout)
	h.ProbeHealing(command.Context(), client, timeout)
	if command.Context().Err() != nil {
		return cli.ErrInterrupted
	}
	if !seesAll && h.Quorum.State != nil {
		fmt.Fprintln(k.Console.Err, "odradek: note: topics that this user may not describe are "+
			"neither counted nor checked")
	}
	return printHealth(h, k.Console, asJSON)
}

// printHealth prints the report and returns an error if the cluster is unhealthy.
func printHealth(h *admin.Health, c *cli.Console, asJSON bool) error {
	rows, terminal := healthTable(h), c.OutTerminal && !asJSON
	if terminal {
		rows.Drop("quorum", "healthy")
	}
	if asJSON {
		addPlacementColumns(rows, h)
	}
	if err := c.Print(rows, asJSON); err != nil {
		return err
	}
	if terminal && !h.Quorum.Lost {
		fmt.Fprintf(c.Out, "\n%s\n", partitionSummary(h))
	}
	if q := h.Quorum.State; terminal && q != nil && (len(h.Brokers) > 1 || len(q.CurrentVoters) != 1) {
		fmt.Fprintln(c.Out, quorumSummary(h))
	}
	if all := h.Exposures(); all.UsesStore() && terminal {
		fmt.Fprintln(c.Out, cli.Escape(all.Summary()))
	} else if all.UsesStore() {
		fmt.Fprintln(c.Err, "odradek: note: "+all.Summary())
	}
	if h.Quorum == (admin.QuorumProbe{}) {
		fmt.Fprintln(c.Err, "odradek: note: checking the quorum and disks needs Describe on the cluster")
	}
	if s := h.Healing; s != nil && terminal {
		fmt.Fprint(c.Out, healingSummary(s))
	} else if s != nil && (len(s.Running)+len(s.Absences) > 0 || s.PauseMs > 0) {
		fmt.Fprintln(c.Err, "odradek: note: self-healing is "+healingHeadline(s))
	}
	for _, w := range h.Warnings() {
		fmt.Fprintln(c.Err, "odradek: warning: "+cli.Escape(w.Summary))
		if w.Remedy != "" {
			fmt.Fprintln(c.Err, "hint: "+cli.Escape(w.Remedy))
		}
	}
	if problems := h.Problems(); len(problems) > 0 {
		return &cli.Error{Message: "the cluster is unhealthy:\n  " + joinProblems(problems, "\n  "),
			Hint: joinRemedies(problems)}
	}
	return nil
}

// addPlacementColumns adds the rack exposure and the healer's state to a healthTable.
func addPlacementColumns(rows *cli.Table, h *admin.Health) {
	rows.Columns = append(rows.Columns, "rack", "offline without rack", "healing", "healing obstacles")
	var state any
	obstacles := []string{}
	if s := h.Healing; s != nil {
		state = s.State
		for _, o := range s.Obstacles {
			obstacles = append(obstacles, string(o.Kind))
		}
	}
	exposures := h.RackExposures()
	for i, id := range h.BrokerIDs() {
		var rack, exposed any
		name := h.Brokers[id].Rack()
		if name != "" {
			rack = name
		}
		if e := exposures[name]; e != nil {
			exposed = len(e.Partitions)
		}
		rows.Rows[i] = append(rows.Rows[i], rack, exposed, state, obstacles)
	}
}

func joinRemedies(problems []admin.Problem) string {
	var remedies []string
	for _, p := range problems {
		if p.Remedy != "" {
			remedies = append(remedies, p.Remedy)
		}
	}
	return strings.Join(remedies, "\nhint: ")
}

func joinProblems(problems []admin.Problem, separator string) string {
	var texts []string
	for _, p := range problems {
		if p.Cause != nil {
			p.Summary += " (" + clierr.RootCause(p.Cause) + ")"
		}
		texts = append(texts, p.Summary)
	}
	return strings.Join(texts, separator)
}

func healthTable(h *admin.Health) *cli.Table {
	rows := &cli.Table{Columns: []string{
		"id", "up", "host", "port", "leads", "has", "behind", "leaderless", "alone",
		"disk full", "quorum", "healthy"}}
	var quorum any
	if h.Quorum != (admin.QuorumProbe{}) {
		quorum = !h.Quorum.Lost
	}
	healthy := len(h.Problems()) == 0
	for _, id := range h.BrokerIDs() {
		b := h.Brokers[id]
		var host, port any
		if b.Endpoint != nil {
			host, port = b.Endpoint.Host, b.Endpoint.Port
		}
		rows.Add(id, b.Up(), host, port, b.Leaders, b.Replicas, b.OutOfSync,
			b.Offline, b.SingleISR, cli.Optional(b.DiskFull), quorum, healthy)
	}
	return rows
}

// partitionSummary lists the partitions that are offline or at risk.
func partitionSummary(h *admin.Health) string {
	count := units.Plural(int64(h.Partitions), "partition")
	if len(h.Offline)+len(h.UnderReplicated)+len(h.SingleISR) == 0 {
		if len(h.Problems()) > 0 {
			return count + ": each has a leader."
		}
		return count + ": each has a leader and tolerates the failure of one broker."
	}
	lines := []string{count + ", of which"}
	add := func(names []string, label string) {
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf("  %d %s: %s", len(names), label, abbreviate(names)))
		}
	}
	add(h.Offline, "offline (no leader)")
	add(h.UnderReplicated, "under-replicated")
	add(h.SingleISR, "with only one in-sync replica")
	return strings.Join(lines, "\n")
}

func abbreviate[T any](names []T) string { return cli.Escape(admin.Abbreviate(names)) }

// quorumSummary lists the voters and states whether the quorum tolerates another failure.
func quorumSummary(h *admin.Health) string {
	q := h.Quorum.State
	if q.ErrorCode != 0 || len(q.CurrentVoters) == 0 {
		return "Controllers: none is active."
	}
	voters := slices.Clone(q.CurrentVoters)
	slices.SortFunc(voters, func(a, b kmsg.DescribeQuorumResponseTopicPartitionReplicaState) int {
		return int(a.ReplicaID - b.ReplicaID)
	})
	var names []string
	for _, v := range voters {
		name := fmt.Sprint(v.ReplicaID)
		switch {
		case v.ReplicaID == q.LeaderID:
			name += " (active)"
		case slices.Contains(admin.StaleVoters(q), v.ReplicaID):
			name += " (not fetching)"
		case slices.Contains(h.FailedVoters(), v.ReplicaID):
			name += " (down)"
		}
		names = append(names, name)
	}
	outlook := "the quorum tolerates the failure of any one"
	if h.SpareVoters() == 0 {
		outlook = "one more failure would stop leader elections and metadata changes"
	} else if len(h.FailedVoters()) > 0 {
		outlook = "the remaining voters tolerate one more failure"
	}
	return fmt.Sprintf("Controllers: %s; %s.", strings.Join(names, ", "), outlook)
}
