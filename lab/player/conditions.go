package player

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
	"odradek/lab/player/observe"
	"odradek/lab/scenario"
)

// evaluator returns the value of a condition's subject, or the reason why it is unknown now.
type evaluator func(*scenario.Statement) (scenario.Value, error)

func (r *run) evaluate(c *scenario.Condition) (scenario.Value, error) {
	r.stage.Charge(1 + r.cost(c))
	evaluate := r.clusterCondition(c.Subject.Name)
	if evaluate == nil {
		evaluate = r.clients.Evaluate
	}
	value, err := evaluate(c.Subject)
	if c.Counts {
		value = scenario.NumberValue(len(value))
	}
	return value, err
}

// clusterCondition returns nil for the conditions of package clients.
func (r *run) clusterCondition(name string) evaluator {
	switch name {
	case "leader", "epoch", "isr", "elr", "replicas":
		return r.partitionValue
	case "log", "records":
		return r.logValue
	case "log-start", "log-end", "flushed", "high-watermark", "last-stable-offset", "role":
		return r.replicaValue
	case "controller", "quorum-epoch", "quorum-role":
		return r.quorumValue
	case "status", "fenced", "fencings":
		return r.nodeValue
	case "committed", "members", "generation", "group":
		return r.groupValue
	case "transaction":
		return r.transactionValue
	case "healthy":
		return r.healthValue
	case "held":
		return r.heldValue
	case "linearizable":
		return r.linearizableValue
	case "messages-sent", "bytes-sent":
		return r.sentValue
	case "diverged":
		return r.divergedValue
	case "violated":
		return r.violatedValue
	}
	return nil
}

// word returns a value that is none for "".
func word(text string) scenario.Value {
	if text == "" {
		return nil
	}
	return scenario.Value{text}
}

func (r *run) partition(s *scenario.Statement, records int) (observe.Partition, error) {
	p, ok := r.stage.Observer.Partition(s.Get("partition"), records)
	if !ok {
		return p, fmt.Errorf("%s does not exist", s.Get("partition"))
	}
	return p, nil
}

func (r *run) partitionValue(s *scenario.Statement) (value scenario.Value, err error) {
	p, err := r.partition(s, 0)
	switch s.Name {
	case "leader":
		value = word(p.Leader)
		err = cmp.Or(err, checkLeaderKnows(p))
	case "epoch":
		value = scenario.NumberValue(p.LeaderEpoch)
	case "isr":
		value = p.ISR
	case "elr":
		value = p.ELR
	default:
		for _, replica := range p.Replicas {
			value = append(value, replica.Node)
		}
	}
	return value, err
}

// checkLeaderKnows keeps a wait for a new leader from ending before that broker has taken over.
func checkLeaderKnows(p observe.Partition) error {
	for _, replica := range p.Replicas {
		leads := replica.Role == "leader" && replica.Status == observe.Up
		if replica.Node == p.Leader && replica.Status != observe.Down && !leads {
			return fmt.Errorf("%s is elected, but has not taken over", p.Leader)
		}
	}
	return nil
}

// replica returns the replica that a condition names. The log of one that is not open is unknown,
// because recovery may change it.
func (r *run) replica(s *scenario.Statement, records int) (replica observe.Replica, err error) {
	p, err := r.partition(s, records)
	node := p.Leader
	if err == nil && s.Has("on") {
		node, err = r.stage.Resolve(s.Get("on"))
	}
	i := slices.IndexFunc(p.Replicas, func(one observe.Replica) bool { return one.Node == node })
	switch {
	case err != nil:
		return replica, err
	case node == "":
		return replica, fmt.Errorf("%s has no leader; name a replica with on=", p.Name)
	case i < 0:
		return replica, fmt.Errorf("%s has no replica of %s", node, p.Name)
	case p.Replicas[i].Status == observe.Up:
		return p.Replicas[i], nil
	case s.Name == "role":
		return observe.Replica{Role: "offline"}, nil
	}
	return replica, fmt.Errorf("the replica on %s is %s", node, p.Replicas[i].Status)
}

func (r *run) replicaValue(s *scenario.Statement) (scenario.Value, error) {
	replica, err := r.replica(s, 0)
	switch s.Name {
	case "log-start":
		return scenario.NumberValue(replica.LogStartOffset), err
	case "log-end":
		return scenario.NumberValue(replica.LogEndOffset), err
	case "flushed":
		return scenario.NumberValue(replica.FlushedOffset), err
	case "high-watermark":
		return scenario.NumberValue(replica.HighWatermark), err
	case "last-stable-offset":
		return scenario.NumberValue(replica.LastStableOffset), err
	}
	return word(replica.Role), err
}

func (r *run) logValue(s *scenario.Statement) (value scenario.Value, err error) {
	replica, err := r.replica(s, observe.All)
	for _, record := range replica.Records {
		if s.Name == "log" {
			record.Key = ""
		}
		if record.Control == "" {
			value = append(value, recordText(record))
		}
	}
	return value, err
}

// recordText returns a record as produce takes it.
func recordText(record observe.Record) string {
	text := record.Value
	if record.Tombstone {
		text = "null"
	}
	switch {
	case record.Corrupt:
		return "(corrupt)"
	case record.Control != "":
		return "(" + record.Control + ")"
	case record.Key != "":
		return record.Key + ":" + text
	}
	return text
}

func (r *run) quorumValue(s *scenario.Statement) (scenario.Value, error) {
	quorum := r.stage.Observer.Quorum()
	switch {
	case s.Name == "controller":
		return word(quorum.Leader), nil
	case s.Name == "quorum-role":
		voter, err := r.voter(quorum, s.Get("node"))
		return word(voter.Role), err
	case s.Has("on"):
		voter, err := r.voter(quorum, s.Get("on"))
		return scenario.NumberValue(voter.Epoch), err
	}
	return scenario.NumberValue(quorum.Epoch), nil
}

func (r *run) voter(quorum observe.Quorum, target string) (observe.Voter, error) {
	name, err := r.stage.Resolve(target)
	if err != nil {
		return observe.Voter{}, err
	}
	for _, voter := range quorum.Voters {
		if voter.Node == name {
			return voter, nil
		}
	}
	return observe.Voter{}, fmt.Errorf("%s is not a voter", name)
}

func (r *run) nodeValue(s *scenario.Statement) (scenario.Value, error) {
	name, err := r.stage.Resolve(s.Get("node"))
	if err != nil {
		return nil, err
	}
	node := r.stage.Observer.Nodes()[r.stage.Machine(name).Index()]
	switch {
	case s.Name == "status":
		return word(string(node.Status)), nil
	case !node.Broker:
		return nil, fmt.Errorf("%s is not a broker", name)
	case s.Name == "fencings":
		return scenario.NumberValue(node.Fencings), nil
	}
	return scenario.TruthValue(node.Fenced), nil
}

func (r *run) groupValue(s *scenario.Statement) (value scenario.Value, err error) {
	group, exists := r.stage.Observer.Group(s.Get("group"))
	if !exists {
		return nil, nil
	}
	if group.Coordinator == "" && s.Name != "committed" {
		return nil, fmt.Errorf("group %s has no coordinator", group.Name)
	}
	switch s.Name {
	case "generation":
		value = scenario.NumberValue(group.Generation)
	case "group":
		value = word(group.State)
	case "members":
		for _, member := range group.Members {
			value = append(value, member.Client)
		}
	default:
		for _, offset := range group.Offsets {
			if offset.Partition == s.Get("partition") {
				value = scenario.NumberValue(offset.Offset)
			}
		}
	}
	return value, nil
}

func (r *run) transactionValue(s *scenario.Statement) (scenario.Value, error) {
	transaction, _ := r.stage.Observer.Transaction(s.Get("id"))
	return word(transaction.State), nil
}

func (r *run) heldValue(s *scenario.Statement) (scenario.Value, error) {
	count, err := r.traffic.CountHeld(s)
	return scenario.NumberValue(count), err
}

func (r *run) sentValue(s *scenario.Statement) (scenario.Value, error) {
	volume, err := r.traffic.CountSent(s)
	if s.Name == "bytes-sent" {
		return scenario.NumberValue(volume.Bytes), err
	}
	return scenario.NumberValue(volume.Messages), err
}

func (r *run) divergedValue(s *scenario.Statement) (scenario.Value, error) {
	count, err := r.stage.Observer.Diverged(s.Get("partition"))
	return scenario.NumberValue(count), err
}

func (r *run) violatedValue(*scenario.Statement) (scenario.Value, error) {
	return r.stage.Violated(), nil
}

func (r *run) linearizableValue(*scenario.Statement) (scenario.Value, error) {
	isOperation := func(e history.Event) bool { return e.Type == history.OK }
	if !slices.ContainsFunc(r.stage.History, isOperation) {
		return nil, errors.New("no operation has succeeded")
	}
	events := slices.Concat(r.stage.History, r.clients.Snapshot())
	report, err := checker.Check(r.stage.Context, events, checker.Options{})
	if err != nil {
		return nil, err
	}
	if report.Linearizable != checker.Undecided {
		return scenario.TruthValue(report.Linearizable == checker.Pass), nil
	}
	for _, e := range events {
		if e.Type == history.Incomplete { // the report would add a line number of the history
			return nil, errors.New(e.Text)
		}
	}
	return nil, errors.New(strings.Join(report.Undecided, "; "))
}
