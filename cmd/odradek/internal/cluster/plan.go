package cluster

import (
	"errors"
	"fmt"
	"strings"

	"odradek/client/admin"
	"odradek/client/admin/rebalance"
	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/placement"
)

// plan computes the moves, and prints the notes on them.
func (o *reassignOptions) plan(layout *rebalance.Layout) (*rebalance.Plan, error) {
	plan, err := layout.Plan(o.goal)
	if errors.Is(err, rebalance.ErrUnknownBroker) {
		if layout.Hidden.Possible { // a stopped broker may be known only from replica lists
			return nil, &cli.Error{Hint: admin.HiddenTopicsRemedy, Message: fmt.Sprintf("node %d is "+
				"not in the cluster, or hosts only topics that this user may not describe", o.goal.Drained)}
		}
		return nil, &cli.Error{Message: fmt.Sprintf("node %d is not in the cluster", o.goal.Drained),
			Hint: "`odradek cluster health` lists the nodes, including those that are down"}
	}
	for _, note := range plan.Notes {
		fmt.Fprintln(o.Console.Err, "note:", cli.Escape(note))
	}
	return plan, err
}

// show prints the moves, the brokers and the obstacles. Only one table goes to stdout.
func (o *reassignOptions) show(plan *rebalance.Plan, sizes rebalance.Sizes) (err error) {
	c := o.Console
	if o.byBroker {
		err = c.Print(healingBrokerTable(plan.Brokers, c.OutTerminal && !*o.asJSON), *o.asJSON)
	} else if len(plan.Moves) > 0 {
		err = o.showMoves(plan, sizes)
	}
	if len(plan.Moves) > 0 {
		fmt.Fprintf(c.Err, "%s, %s to copy\nreasons: %s\n", partitions(len(plan.Moves)),
			units.ByteSize(sizes.Remaining(plan.Moves...)), countReasons(plan.Moves))
	} else if incomplete(plan) == nil && len(plan.Obstacles) == 0 {
		fmt.Fprintln(c.Err, "no partitions need to move")
	}
	for _, obstacle := range plan.Obstacles {
		fmt.Fprintf(c.Err, "warning: %s\nhint: %s\n", cli.Escape(obstacle.Summary), obstacle.Remedy)
	}
	o.showRisks(plan)
	return err
}

func (o *reassignOptions) showRisks(plan *rebalance.Plan) {
	for _, risk := range plan.Risks {
		fmt.Fprintf(o.Console.Err, "warning: this plan will %s\nhint: %s\n",
			cli.Escape(risk.Summary), risk.Remedy)
	}
}

func (o *reassignOptions) showMoves(plan *rebalance.Plan, sizes rebalance.Sizes) error {
	rows := &cli.Table{Columns: []string{"topic", "partition", "from", "to", "copied", "reason"}}
	for _, m := range plan.Moves {
		reason := string(m.Reason)
		if m.ByHealer && !*o.asJSON {
			reason += " (started by the controller)"
		}
		rows.Add(m.Topic, m.Partition, selfheal.Brokers(m.From), selfheal.Brokers(m.To),
			units.ByteSize(sizes.Remaining(m)), reason)
	}
	if !o.Console.OutTerminal && !*o.asJSON {
		rows.Drop("reason") // scripts rely on the number of columns
	}
	if err := o.Console.Print(rows, *o.asJSON); err != nil || *o.asJSON {
		return err
	}
	fmt.Fprintf(o.Console.Err, "\n%s\n", healingBrokerTable(plan.Brokers, true).Aligned())
	return nil
}

// countReasons returns a form such as "racks 3, spread 9".
func countReasons(moves []rebalance.Move) string {
	counts := map[placement.Reason]int{}
	for _, m := range moves {
		counts[m.Reason]++
	}
	var parts []string
	for _, reason := range append(placement.Reasons(), rebalance.Resumed) {
		if counts[reason] > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", reason, counts[reason]))
		}
	}
	return strings.Join(parts, ", ")
}

// checkReplication warns if the plan lowers a replication factor. With --execute, that is an error
// unless --allow-fewer-replicas is set.
func (o *reassignOptions) checkReplication(plan *rebalance.Plan) error {
	if len(plan.Reduced) == 0 {
		return nil
	}
	message := fmt.Sprintf("too few brokers are available, so this lowers the replication factor "+
		"of %s: %s", partitions(len(plan.Reduced)), abbreviate(plan.Reduced))
	hint := "add or restart a broker first, or check min.insync.replicas and pass " +
		"--allow-fewer-replicas"
	if !o.guard.DryRun() && !o.allowFewer {
		return &cli.Error{Message: "nothing was moved: " + message, Hint: hint}
	}
	fmt.Fprintf(o.Console.Err, "warning: %s\n", message)
	if !o.allowFewer {
		fmt.Fprintf(o.Console.Err, "hint: %s\n", hint)
	}
	return nil
}

func effectsOf(plan *rebalance.Plan) []string {
	if len(plan.Moves) == 0 {
		return nil
	}
	deleted := 0
	for _, m := range plan.Moves {
		deleted += len(m.Removed())
	}
	effect := "reassign " + partitions(len(plan.Moves))
	if deleted > 0 {
		effect += ", and then delete " + units.Plural(int64(deleted), "old replica")
	}
	effects := []string{effect}
	for _, risk := range plan.Risks {
		effects = append(effects, risk.Summary)
	}
	return effects
}

// incomplete returns an error if some partitions cannot move.
func incomplete(plan *rebalance.Plan) error {
	return errors.Join(hiddenFailure(plan.Hidden),
		failureOf(plan.Leaderless, "cannot move %s without a leader",
			"restart a broker that has the records; if they are permanently lost, "+
				"run an unclean leader election or delete the topic"),
		failureOf(plan.Unplaced, "no broker has the free space for a new replica of %s",
			"add capacity or reduce retention, and run the command again"))
}

func hiddenFailure(h rebalance.Hidden) error {
	if h.Summary() == "" {
		return nil
	}
	return &cli.Error{Message: cli.Escape(h.Summary()), Hint: admin.HiddenTopicsRemedy}
}

// failureOf returns an error that lists partitions, or nil if there are none. The format receives
// their count.
func failureOf[T any](failed []T, format, hint string) error {
	if len(failed) == 0 {
		return nil
	}
	return &cli.Error{Hint: hint,
		Message: fmt.Sprintf(format, partitions(len(failed))) + ": " + abbreviate(failed)}
}

func partitions(count int) string { return units.Plural(int64(count), "partition") }
