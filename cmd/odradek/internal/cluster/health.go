package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/admin"
	"odradek/internal/units"
)

func clusterHealthCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "health [flags]",
		Short: "Show what each broker has, what lags, and what one more failure would cost",
		Long: `Show what each broker has, what lags, and what one more failure would cost.

For each broker: how many partitions it leads, how many it has, how many of them are behind the
leader, how many have no leader at all, and how many nobody else has in sync: they are gone as
long as it is. At a terminal a sentence about the controllers follows.

Every broker is contacted and has 3 seconds to respond, or --timeout if that is given. The exit
status is 1 if the quorum has no leader, a broker or voter is down or unreachable, a disk is full,
or a partition has no leader. The disk and quorum checks need Describe on the cluster.

In a pipe: tab-separated id, up (true or false), host, port, the columns of numbers in their order,
disk full, and for the whole cluster quorum and healthy.`,
		Example: cmdline.Examples(
			"odradek cluster health",
			"odradek cluster health --json | jq 'select(.behind > 0)'",
		),
		Args: cmdline.Args(0, 0, "nothing"),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return printHealth(k, command, *asJSON)
	}
	return command
}

func printHealth(k *connection.Connector, command *cobra.Command, asJSON bool) error {
	client, err := k.FirstResponding(command.Context())
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(command.Context(), k.Timeout)
	defer cancel()
	metadata, err := metadataFrom(ctx, client.SeedBrokers()[0])
	if err != nil {
		return err
	}
	h, timeout := healthOf(metadata), probeTimeout
	for _, b := range admin.RegisteredBrokers(ctx, client.SeedBrokers()[0]) {
		h.broker(b.NodeID).registered = &b
	}
	if command.Flags().Changed("timeout") {
		timeout = k.Timeout
	}
	if h.probe(command.Context(), client, timeout); command.Context().Err() != nil {
		return clierr.ErrInterrupted
	}
	return h.print(k.Console, asJSON)
}

// print returns an error if the cluster is unhealthy.
func (h *health) print(c *console.Console, asJSON bool) error {
	rows, inWords := h.table(), c.OutTerminal && !asJSON
	if inWords {
		rows.Drop("quorum", "healthy")
	}
	if err := c.Print(rows, asJSON); err != nil {
		return err
	}
	if inWords && !h.quorum.lost {
		fmt.Fprintf(c.Out, "\n%s\n", h.inWords())
	}
	if q := h.quorum.state; inWords && q != nil && (len(h.brokers) > 1 || len(q.CurrentVoters) != 1) {
		fmt.Fprintln(c.Out, quorumInWords(q))
	}
	if h.quorum == (quorumProbe{}) {
		fmt.Fprintln(c.Err, "odradek: note: checking the quorum and disks needs Describe on the cluster")
	}
	if problems := h.problems(); len(problems) > 0 {
		return &clierr.Error{Message: "the cluster is unhealthy:\n  " + strings.Join(problems, "\n  ")}
	}
	return nil
}

// brokerHealth is what a broker has, in partitions.
type brokerHealth struct {
	at                                    *kadm.BrokerDetail // nil if it is fenced
	registered                            *kadm.BrokerDetail // nil if unknown
	leads, has, behind, leaderless, alone int
	// These are set by probe. diskFull is a bool, or nil if unknown.
	unreachable error
	diskFull    any
	quorum      quorumProbe
}

// health is what the metadata say of all brokers and partitions.
type health struct {
	brokers map[int32]*brokerHealth
	// partitions is how many there are; the lists name those that lack something.
	partitions                int
	leaderless, behind, alone []string
	quorum                    quorumProbe
}

func (h *health) broker(id int32) *brokerHealth {
	if h.brokers[id] == nil {
		h.brokers[id] = &brokerHealth{}
	}
	return h.brokers[id]
}

func healthOf(metadata *kadm.Metadata) *health {
	h := &health{brokers: map[int32]*brokerHealth{}}
	for i := range metadata.Brokers {
		h.broker(metadata.Brokers[i].NodeID).at = &metadata.Brokers[i]
	}
	for _, topic := range metadata.Topics.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			h.add(fmt.Sprintf("%s-%d", p.Topic, p.Partition), &p)
		}
	}
	return h
}

func (h *health) add(name string, p *kadm.PartitionDetail) {
	h.partitions++
	for _, id := range p.Replicas {
		b := h.broker(id)
		b.has++
		switch {
		case p.Leader < 0:
			b.leaderless++
		case !slices.Contains(p.ISR, id):
			b.behind++
		case len(p.ISR) == 1:
			b.alone++
		}
	}
	switch {
	case p.Leader < 0:
		h.leaderless = append(h.leaderless, name)
		return
	case len(p.ISR) < len(p.Replicas):
		h.behind = append(h.behind, name)
	}
	h.broker(p.Leader).leads++
	if len(p.ISR) == 1 {
		h.alone = append(h.alone, name)
	}
}

func (h *health) ids() []int32 { return slices.Sorted(maps.Keys(h.brokers)) }

func (h *health) table() *console.Table {
	rows := &console.Table{Columns: []string{
		"id", "up", "host", "port", "leads", "has", "behind", "leaderless", "alone",
		"disk full", "quorum", "healthy"}}
	var quorum any
	if h.quorum != (quorumProbe{}) {
		quorum = !h.quorum.lost
	}
	healthy := len(h.problems()) == 0
	for _, id := range h.ids() {
		b := h.brokers[id]
		var host, port any
		if b.at != nil {
			host, port = b.at.Host, b.at.Port
		} else if b.registered != nil {
			host, port = b.registered.Host, b.registered.Port
		}
		rows.Add(id, b.at != nil && b.unreachable == nil, host, port, b.leads, b.has, b.behind,
			b.leaderless, b.alone, b.diskFull, quorum, healthy)
	}
	return rows
}

// inWords says what there is to worry about.
func (h *health) inWords() string {
	count := units.Plural(int64(h.partitions), "partition")
	if len(h.leaderless)+len(h.behind)+len(h.alone) == 0 {
		if len(h.problems()) > 0 {
			return count + ": each has a leader."
		}
		return count + ": each has a leader, and any one broker may end."
	}
	lines := []string{count + ", of which"}
	say := func(names []string, what string) {
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf("  %d %s: %s", len(names), what, someOf(names)))
		}
	}
	say(h.leaderless, "without a leader")
	say(h.behind, "with a replica that is behind")
	say(h.alone, "in sync on one broker only, and gone as long as that is")
	return strings.Join(lines, "\n")
}

// namesMax is how many partitions are named before the rest is counted.
const namesMax = 5

func someOf(names []string) string {
	if len(names) <= namesMax {
		return console.Escape(strings.Join(names, ", "))
	}
	return console.Escape(strings.Join(names[:namesMax], ", ")) + fmt.Sprintf(" and %d more",
		len(names)-namesMax)
}
