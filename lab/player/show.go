package player

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"odradek/lab/player/observe"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// recordsShown limits each replica's records in a table.
const recordsShown = 12

func (r *run) show(s *scenario.Statement) {
	if s.Condition != nil {
		r.showValue(s)
		return
	}
	subject := s.Get("subject")
	tables := r.tablesOf(subject)
	if len(tables) == 0 {
		tables = []string{subject + " does not exist in the cluster"}
	}
	for _, text := range tables {
		r.stage.Charge(len(text))
		r.stage.Narrate(stage.KindShow, "show", text)
	}
}

func (r *run) showValue(s *scenario.Statement) {
	c := s.Condition
	if s.Has("as") {
		value, err := r.shownValue(c)
		r.measure(s, c.ShownKind(), value, err)
		return
	}
	subject := strings.TrimPrefix(s.Text, "show ")
	e := r.check(c)
	if c.Operator != "" && !e.Unknown {
		r.stage.Narrate(stage.KindShow, "show",
			fmt.Sprintf("%s is %t (actual %s)", subject, e.OK, e.Actual))
		return
	}
	r.stage.Narrate(stage.KindShow, "show", subject+" = "+e.Actual)
}

// shownValue returns the truth of a condition, or the value of its left side if it has no other.
func (r *run) shownValue(written *scenario.Condition) (scenario.Value, error) {
	c, err := r.resolve(written)
	if err != nil {
		return nil, err
	}
	value, err := r.evaluate(c)
	if err != nil || c.Operator == "" {
		return value, err
	}
	return scenario.TruthValue(c.Holds(value)), r.file.CheckNames(c)
}

// tablesOf describes everything that has a name. A topic and a group may share one.
func (r *run) tablesOf(name string) (tables []string) {
	o := r.stage.Observer
	switch name {
	case "nodes":
		tables = append(tables, r.nodeTable())
	case "quorum":
		tables = append(tables, quorumTable(o.Quorum()))
	case "messages":
		tables = append(tables, r.messageTable())
	case "traffic":
		tables = append(tables, trafficTable(r.traffic.Links()))
	}
	for _, p := range o.Partitions(recordsShown) {
		if p.Name == name || p.Topic == name {
			tables = append(tables, partitionTable(p))
		}
	}
	if group, ok := o.Group(name); ok {
		tables = append(tables, groupTable(group))
	}
	if t, ok := o.Transaction(name); ok {
		tables = append(tables, fmt.Sprintf(
			"transaction %s: %s, producer ID %d, epoch %d, partitions %s, coordinator %s", t.ID, t.State,
			t.ProducerID, t.ProducerEpoch, scenario.Value(t.Partitions), word(t.Coordinator)))
	}
	return tables
}

// table aligns rows of tab-separated cells below a title.
func table(title string, rows []string) string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, strings.Join(rows, "\n"))
	_ = w.Flush() // a Builder cannot fail
	return strings.TrimSpace(title + "\n" + text.String())
}

func partitionTable(p observe.Partition) string {
	title := fmt.Sprintf("%s: leader %s, epoch %d, ISR %s",
		p.Name, word(p.Leader), p.LeaderEpoch, scenario.Value(p.ISR))
	if len(p.ELR) > 0 {
		title += ", ELR " + scenario.Value(p.ELR).String()
	}
	rows := []string{"replica\trole\tepoch\thigh watermark\tflushed\tend\tlog"}
	for _, replica := range p.Replicas {
		role, log := replica.Role, logText(replica)
		if replica.Status != observe.Up {
			role = string(replica.Status)
			log += " (as last seen)"
		}
		rows = append(rows, fmt.Sprintf("%s\t%s\t%d\t%d\t%d\t%d\t%s", replica.Node, role,
			replica.LeaderEpoch, replica.HighWatermark, replica.FlushedOffset, replica.LogEndOffset, log))
	}
	return table(title, rows)
}

// logText lists records. It marks each new leader epoch, and gives the offset after each gap.
func logText(replica observe.Replica) string {
	var words []string
	if replica.Omitted > 0 {
		words = append(words, "...")
	}
	previous := observe.Record{Offset: -1, Epoch: -1}
	for _, record := range replica.Records {
		if record.Epoch != previous.Epoch {
			words = append(words, fmt.Sprintf("[epoch %d]", record.Epoch))
		}
		text := recordText(record)
		if short := fmt.Sprintf("%.24s", text); short != text {
			text = short + "..."
		}
		text = scenario.Quote(text)
		if record.Offset != previous.Offset+1 {
			text += fmt.Sprintf("@%d", record.Offset)
		}
		words = append(words, text)
		previous = record
	}
	return cmp.Or(strings.Join(words, " "), "(empty)")
}

func quorumTable(q observe.Quorum) string {
	rows := []string{"voter\trole\tepoch\tleader\tvoted for\thigh watermark\tend"}
	for _, v := range q.Voters {
		rows = append(rows, fmt.Sprintf("%s\t%s\t%d\t%s\t%s\t%d\t%d",
			v.Node, v.Role, v.Epoch, word(v.Leader), word(v.VotedFor), v.HighWatermark, v.LogEndOffset))
	}
	return table(fmt.Sprintf("quorum: leader %s, epoch %d", word(q.Leader), q.Epoch), rows)
}

func groupTable(g observe.Group) string {
	var rows []string
	for _, member := range g.Members {
		rows = append(rows, fmt.Sprintf("%s\towns %s", member.Client, scenario.Value(member.Partitions)))
	}
	for _, offset := range g.Offsets {
		rows = append(rows, fmt.Sprintf("%s\tcommitted offset %d", offset.Partition, offset.Offset))
	}
	return table(fmt.Sprintf("group %s: %s, generation %d, coordinator %s",
		g.Name, g.State, g.Generation, word(g.Coordinator)), rows)
}

func (r *run) nodeTable() string {
	faults := map[string]scenario.Value{}
	for _, fault := range r.faults.Active() {
		if !slices.Contains(faults[fault.Target], fault.Kind) {
			faults[fault.Target] = append(faults[fault.Target], fault.Kind)
		}
	}
	rows := []string{"node\track\tstatus\tfenced\tfaults"}
	for _, n := range r.stage.Observer.Nodes() {
		rows = append(rows, fmt.Sprintf("%s\t%s\t%s\t%t\t%s",
			n.Name, word(r.stage.Machine(n.Name).Rack), n.Status, n.Fenced, faults[n.Name]))
	}
	return table("nodes: controller "+word(r.stage.Observer.Quorum().Leader).String(), rows)
}

func (r *run) messageTable() string {
	messages, omitted := r.traffic.Views()
	var rows []string
	for _, m := range messages {
		state := "in flight"
		if m.Held {
			state = "held"
		} else if m.Behind != 0 {
			state = fmt.Sprintf("behind %d", m.Behind)
		}
		rows = append(rows, strings.TrimSpace(fmt.Sprintf("id=%d\t%s\t%s -> %s\t%s %s\t%s",
			m.ID, state, m.From, m.To, m.Kind, m.Direction, m.Summary)))
	}
	if omitted > 0 {
		rows = append(rows, fmt.Sprintf("and %d more", omitted))
	}
	return table(fmt.Sprintf("messages: %d", len(messages)+omitted), rows)
}

func trafficTable(links []stage.LinkVolume) string {
	total, crossRack := stage.Totals(links)
	rows := []string{"from\tto\tmessages\tbytes"}
	for _, l := range links {
		rows = append(rows, fmt.Sprintf("%s\t%s\t%d\t%d", l.From, l.To, l.Messages, l.Bytes))
	}
	title := fmt.Sprintf("traffic: %d messages, %d bytes", total.Messages, total.Bytes)
	if crossRack.Messages > 0 {
		title += fmt.Sprintf("; across racks %d messages, %d bytes", crossRack.Messages, crossRack.Bytes)
	}
	return table(title, rows)
}
