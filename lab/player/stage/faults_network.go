package stage

import (
	"errors"
	"slices"
)

// link is one direction between two machines.
type link struct{ from, to *Machine }

// BlockedLink is a link on which no data flows.
type BlockedLink struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// BlockedLinks returns the blocked links. A two-way cut has two entries.
func (j *Injector) BlockedLinks() []BlockedLink {
	blocked := []BlockedLink{}
	for _, l := range j.links() {
		if j.blocked[l] {
			blocked = append(blocked, BlockedLink{From: l.from.Name(), To: l.to.Name()})
		}
	}
	return blocked
}

// links returns the links that can carry data. Clients do not talk to each other.
func (j *Injector) links() (all []link) {
	for _, from := range j.stage.Machines {
		for _, to := range j.stage.Machines {
			if from != to && (from.Server != nil || to.Server != nil) {
				all = append(all, link{from, to})
			}
		}
	}
	return all
}

// UpdateLinks makes the network agree with the effects. Call it after adding a machine.
func (j *Injector) UpdateLinks() {
	for _, l := range j.links() {
		isBlocked := slices.ContainsFunc(j.effects, func(e *effect) bool {
			return e.partitions != nil && e.partitions(l)
		})
		switch {
		case isBlocked && !j.blocked[l]:
			j.stage.World.PartitionOneWay(l.from.Node, l.to.Node)
			j.blocked[l] = true
		case !isBlocked && j.blocked[l]:
			j.stage.World.RepairOneWay(l.from.Node, l.to.Node)
			delete(j.blocked, l)
		}
	}
}

func between(a, b Selection) func(link) bool {
	return func(l link) bool { return (a(l.from) && b(l.to)) || (b(l.from) && a(l.to)) }
}

func (j *Injector) isolate(in *injection) error {
	others := func(m *Machine) bool {
		return !in.selected(m) && (m.Server != nil || (m.IsClient() && in.Bool("clients")))
	}
	targets := j.stage.List(in.selected)
	peers := machineNames(j.stage.List(others))
	text, pronoun := "is isolated from "+peers, "it"
	if len(targets) > 1 {
		text, pronoun = "isolates "+machineNames(targets)+" from "+peers, "these nodes"
	}
	if !in.Bool("clients") && j.clientsReach(in.selected) {
		text += "; clients still reach " + pronoun
	}
	if j.partition(in, text, between(in.selected, others)) == nil {
		return errors.New("there is no other node; isolate a client, or add clients=true")
	}
	return nil
}

// clientsReach reports whether a selection has nodes, and no client is cut off from them.
func (j *Injector) clientsReach(selected Selection) bool {
	toClient := between(selected, (*Machine).IsClient)
	return slices.ContainsFunc(j.stage.Nodes(), selected) && !j.blocksAny(toClient)
}

func (j *Injector) blocksAny(matches func(link) bool) bool {
	for l := range j.blocked {
		if matches(l) {
			return true
		}
	}
	return false
}

func (j *Injector) blockLinks(in *injection) error {
	peer, err := j.stage.Select(in.Get("peer"))
	if err != nil {
		return err
	}
	peers := j.stage.List(peer)
	targets := j.stage.List(in.selected)
	if len(targets) == 1 {
		peers = slices.DeleteFunc(peers, in.selected)
	}
	blocked := between(in.selected, peer)
	if in.Bool("one-way") {
		blocked = func(l link) bool { return in.selected(l.from) && peer(l.to) }
	}
	e := j.partition(in, describePartition(targets, peers, in.Bool("one-way")), blocked)
	if e == nil {
		return errors.New("there is no link between these targets")
	}
	e.targets = append(e.targets, slices.DeleteFunc(peers, in.selected)...)
	return nil
}

func describePartition(targets, peers []*Machine, oneWay bool) string {
	switch {
	case len(targets) == 1 && oneWay:
		return "can no longer send to " + machineNames(peers)
	case len(targets) == 1:
		return "is cut off from " + machineNames(peers)
	case slices.Equal(targets, peers):
		return "cuts the links among " + machineNames(targets)
	case oneWay:
		return "blocks the data from " + machineNames(targets) + " to " + machineNames(peers)
	}
	return "cuts the links between " + machineNames(targets) + " and " + machineNames(peers)
}

// partition cuts links. It returns nil if there are none to cut.
func (j *Injector) partition(in *injection, text string, blocked func(link) bool) *effect {
	if !slices.ContainsFunc(j.links(), blocked) {
		return nil
	}
	e := j.begin(in, text, j.stage.List(in.selected)...)
	e.partitions = blocked
	e.undo = func() {
		j.stage.Narrate(KindHeal, "network", "heals: "+in.Text)
		j.UpdateLinks()
	}
	j.UpdateLinks()
	return e
}

// restore removes links from a network partition, and reports whether it had any of them.
func (j *Injector) restore(e *effect, restored func(link) bool) bool {
	before := e.partitions
	if !slices.ContainsFunc(j.links(), func(l link) bool { return before(l) && restored(l) }) {
		return false
	}
	e.partitions = func(l link) bool { return before(l) && !restored(l) }
	if !slices.ContainsFunc(j.links(), e.partitions) {
		j.end(e)
		return true
	}
	j.stage.Narrate(KindHeal, "network", "heals in part: "+e.statement.Text)
	j.UpdateLinks()
	return true
}

func (j *Injector) healBetween(first, second string) error {
	a, err := j.stage.Select(first)
	if err != nil {
		return err
	}
	b, err := j.stage.Select(second)
	if err != nil {
		return err
	}
	err = errors.New("no link between these targets is cut")
	for _, e := range slices.Clone(j.effects) {
		if e.partitions != nil && j.restore(e, between(a, b)) {
			err = nil
		}
	}
	return err
}

func (j *Injector) disconnect(in *injection) error {
	if m := in.message; m != nil {
		j.announce(in, "loses its connection with "+m.To.Name(), m.From)()
		m.Drop(true)
		return nil
	}
	links := slices.DeleteFunc(j.links(), func(l link) bool {
		selected := in.selected(l.from) || in.selected(l.to)
		return !selected || !l.from.IsClient() || l.from.ConnectionsWith(l.to.Node) == 0
	})
	if len(links) == 0 {
		return errors.New("the target has no client connection")
	}
	targets := j.stage.List(in.selected)
	text := "loses its client connections"
	if len(targets) > 1 {
		text = "resets the client connections of " + machineNames(targets)
	}
	j.announce(in, text, targets...)()
	for _, l := range links {
		j.stage.World.Network().Disconnect(l.from.Index(), l.to.Index())
	}
	return nil
}

func (j *Injector) delay(in *injection) {
	target, text := in.message.From, "has a message to "+in.message.To.Name()+" delayed"
	if !in.selected(target) {
		target, text = in.message.To, "has a message from "+in.message.From.Name()+" delayed"
	}
	unpin := in.message.pin()
	j.begin(in, text, target).undo = func() {
		j.stage.Narrate(KindHeal, "network", "lets the delayed message continue")
		unpin()
	}
}
