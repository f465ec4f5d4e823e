package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func clusterHealthCommand(k *connection) *cobra.Command {
	command := &cobra.Command{
		Use:   "health [flags]",
		Short: "Show what each broker has, what lags, and what one more failure would cost",
		Long: `Show what each broker has, what lags, and what one more failure would cost.

For each broker: how many partitions it leads, how many it has, how many of them are behind the
leader, how many have no leader at all, and how many nobody else has in sync: they are gone as
long as it is. At a terminal a sentence about the controllers follows.

In a pipe: tab-separated id, up (true or false), host, port, and the columns of numbers in their
order.`,
		Example: example(
			"odradek cluster health",
			"odradek cluster health --json | jq 'select(.behind > 0)'",
		),
		Args: wants(0, 0, "nothing"),
	}
	asJSON := jsonFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.printHealth(command, *asJSON)
	}
	return command
}

func (k *connection) printHealth(command *cobra.Command, asJSON bool) error {
	return k.both(command, func(ctx context.Context, client *kgo.Client, admin *kadm.Client) error {
		metadata, err := admin.Metadata(ctx)
		if err != nil {
			return fail("ask for the cluster", err)
		}
		h := healthOf(&metadata)
		if err := k.console.print(h.table(), asJSON); err != nil || asJSON || !k.console.outTerminal {
			return err
		}
		fmt.Fprintf(k.console.out, "\n%s\n", h.inWords())
		ctx, cancel := context.WithTimeout(ctx, quorumPatience)
		defer cancel()
		if quorum, err := describeQuorum(ctx, client); err != nil {
			fmt.Fprintln(k.console.out, "Controllers: none has answered.")
		} else if len(h.brokers) > 1 || len(quorum.CurrentVoters) != 1 {
			fmt.Fprintln(k.console.out, quorumInWords(quorum))
		}
		return nil
	})
}

// quorumPatience is how long the active controller may take to tell of the others.
const quorumPatience = 3 * time.Second

// brokerHealth is what a broker has, in partitions.
type brokerHealth struct {
	at                                    *kadm.BrokerDetail // nil if it is not up
	leads, has, behind, leaderless, alone int
}

// health is what the metadata say of all brokers and partitions.
type health struct {
	brokers map[int32]*brokerHealth
	// partitions is how many there are; the lists name those that lack something.
	partitions                int
	leaderless, behind, alone []string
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

func (h *health) table() *table {
	rows := &table{columns: []string{
		"id", "up", "host", "port", "leads", "has", "behind", "leaderless", "alone"}}
	ids := make([]int32, 0, len(h.brokers))
	for id := range h.brokers {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		b := h.brokers[id]
		var host, port any
		if b.at != nil {
			host, port = b.at.Host, b.at.Port
		}
		rows.add(id, b.at != nil, host, port, b.leads, b.has, b.behind, b.leaderless, b.alone)
	}
	return rows
}

// inWords says what there is to worry about.
func (h *health) inWords() string {
	count := plural(int64(h.partitions), "partition")
	if len(h.leaderless)+len(h.behind)+len(h.alone) == 0 {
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
		return visible(strings.Join(names, ", "))
	}
	return visible(strings.Join(names[:namesMax], ", ")) + fmt.Sprintf(" and %d more",
		len(names)-namesMax)
}
