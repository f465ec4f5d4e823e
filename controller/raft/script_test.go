package raft

import (
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// TestScripts runs the scripts in testdata, which are transcripts of the protocol. The transcript
// type describes their output. Disk writes and messages take no time. The commands are:
//
//	cluster voters=3 [observers=1]   start a new cluster; node IDs start at 1
//	elect 2 with 1 3                 partition 2 1 3, then skip the nodes' own clocks ahead until
//	                                 node 2 wins; meanwhile the other nodes' requests are dropped
//	append 1 a                       the leader, node 1, appends the record "a"
//	resign 1                         ask node 1 to resign, as a controlled shutdown does
//	add-voter 1 4, remove-voter 1 4  ask node 1 to add or remove voter 4
//	snapshot 1                       node 1 replaces its committed records with a snapshot
//	crash 1, restart 1               a crash loses all unflushed state
//	partition 1 2                    drop all messages except those among these nodes
//	drop 1 3                         also drop the messages from node 1 to node 3
//	heal                             deliver all messages again
//	advance 2s                       let time pass
//	advance-until 3 log-end=2        let time pass until node 3 has flushed two records
//	fetch-max-records 1              limit the size of Fetch responses
//	messages off, messages on        hide messages, for a setup that another script shows
func TestScripts(t *testing.T) {
	script.Run(t, "testdata/*.txt", script.Indented(), func(t *testing.T, commands script.Commands) {
		var p player
		for c := range commands {
			p.play(c)
			c.Printf("%s", p.w.transcript.flush())
			if table := p.w.table(); table != p.shown {
				c.Printf("%s", table)
				p.shown = table
			}
			if p.w.violation != "" {
				c.Fatalf("%s", p.w.violation)
			}
		}
	})
}

// player executes a script.
type player struct {
	w *world
	// shown is the last table printed.
	shown string
}

// play executes a command that applies to the cluster or its network. It passes commands for a
// single node to playOn.
func (p *player) play(c *script.Command) {
	if p.w == nil && c.Name != "cluster" {
		c.Fatalf("the script must start with a cluster command")
	}
	switch w := p.w; c.Name {
	case "cluster":
		voters := positive(c, "the option voters", c.IntOption("voters", 3))
		p.shown = ""
		p.w = newWorld(voters, c.IntOption("observers", 0), 1)
		p.w.transcript = &transcript{world: p.w, last: map[stream]string{}, printed: map[int]bool{}}
	case "partition":
		w.partition(p.nodeIDs(c))
	case "heal":
		clear(w.partitioned)
	case "advance":
		w.settle(positive(c, "the duration", c.Duration(0)))
	case "fetch-max-records":
		w.fetchRecordsMax = positive(c, "the limit", c.Int(0))
	case "messages":
		if c.NArg() != 1 || !c.Has("on") && !c.Has("off") {
			c.Fatalf("want: messages on, or messages off")
		}
		w.transcript.hidden = c.Has("off")
	default:
		p.playOn(c)
	}
}

// playOn executes a command whose first argument is a node.
func (p *player) playOn(c *script.Command) {
	// Arguments are read only after the name has matched, so a misspelled name is reported as such.
	node := func(i int) *machine { return p.node(c, c.Arg(i)) }
	switch c.Name {
	case "elect":
		if !c.Has("with") {
			c.Fatalf("want: elect ID with ID...")
		}
		p.w.elect(node(0), p.nodeIDs(c))
	case "append":
		if !node(0).propose(c.Arg(1)) {
			c.Fatalf("the node is not the leader")
		}
	case "resign":
		node(0).step(Resign{})
	case "add-voter":
		node(0).step(&Change{Tag: -1, Add: Voter{ID: node(1).self.ID}})
	case "remove-voter":
		// Any ID is allowed, so that scripts can show how a node rejects an unknown voter.
		node(0).step(&Change{Tag: -1, Remove: Voter{ID: kafka.BrokerID(c.Int(1))}})
	case "restart":
		node(0).start()
	case "drop":
		p.w.partitioned[[2]kafka.BrokerID{node(0).self.ID, node(1).self.ID}] = true
	case "snapshot":
		node(0).takeSnapshot()
		return
	case "crash":
		node(0).crash()
		return
	case "advance-until":
		m, end := node(0), positive(c, "the option log-end", c.IntOption("log-end", 0))
		for steps := 0; m.log.flushed < end; steps++ {
			if steps == 10_000 {
				c.Fatalf("the log does not reach that offset")
			}
			p.w.runOnce(kafka.Never - 1)
		}
		return
	default:
		c.Fatalf("unknown command")
	}
	p.w.drain()
}

// node returns the machine with the given ID, and fails the test if the cluster has none.
func (p *player) node(c *script.Command, word string) *machine {
	id := c.ParseInt(word)
	if id < 1 || id > len(p.w.machines) {
		c.Fatalf("unknown node %d: the cluster has nodes 1 to %d", id, len(p.w.machines))
	}
	return p.w.machine(kafka.BrokerID(id))
}

// positive returns value, and fails the test unless it is greater than zero.
func positive[T ~int | ~int64](c *script.Command, name string, value T) T {
	if value <= 0 {
		c.Fatalf("%s must be set to a positive value", name)
	}
	return value
}

// nodeIDs parses the remaining arguments.
func (p *player) nodeIDs(c *script.Command) (ids []kafka.BrokerID) {
	for _, word := range c.Rest() {
		ids = append(ids, p.node(c, word).self.ID)
	}
	return ids
}

// partition drops all messages except those among the given nodes.
func (w *world) partition(ids []kafka.BrokerID) {
	clear(w.partitioned)
	for _, a := range w.machines {
		for _, b := range w.machines {
			if !slices.Contains(ids, a.self.ID) || !slices.Contains(ids, b.self.ID) {
				w.partitioned[[2]kafka.BrokerID{a.self.ID, b.self.ID}] = true
			}
		}
	}
}

// drain completes all disk writes and delivers all messages, without advancing time.
func (w *world) drain() {
	for busy := true; busy; {
		busy = false
		for _, m := range w.machines {
			busy = m.completeWrite() || busy
		}
		if len(w.inFlight) > 0 {
			w.deliver(w.inFlight[0])
			busy = true
		}
	}
}

// elect makes m win an election. It partitions m and the nodes in ids from the rest, then advances
// their clocks until their fetch timeouts expire and they vote for m.
func (w *world) elect(m *machine, ids []kafka.BrokerID) {
	w.partition(append(ids, m.self.ID))
	w.onlySender = m.self.ID
	defer func() { w.onlySender = 0; w.drain() }()
	for range 1000 {
		for _, other := range w.machines {
			if m.node.Role() == Leader {
				return
			}
			if !w.partitioned[[2]kafka.BrokerID{m.self.ID, other.self.ID}] && other.node != nil &&
				(other == m || other.node.Role() == Follower || other.node.Role() == Leader) {
				other.skipToTimer()
				w.drain()
			}
		}
	}
}
