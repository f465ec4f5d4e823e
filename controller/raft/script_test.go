package raft

import (
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/internal/base/script"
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
	w      *world
	voters int
	// shown is the last table printed.
	shown string
}

// play executes a command that applies to the cluster or its network. It passes commands for a
// single node to playOn.
func (p *player) play(c *script.Command) {
	switch w := p.w; c.Name {
	case "cluster":
		p.voters, p.shown = c.IntOption("voters", 3), ""
		p.w = newWorld(p.voters, c.IntOption("observers", 0), 1)
		p.w.transcript = &transcript{world: p.w, last: map[stream]string{}, printed: map[int]bool{}}
	case "partition":
		w.partition(nodeIDs(c))
	case "heal":
		clear(w.cut)
	case "advance":
		w.settle(c.Duration(0))
	case "fetch-max-records":
		w.fetchRecordsMax = c.Int(0)
	case "messages":
		w.transcript.hidden = !c.Has("on") && c.Has("off")
	default:
		p.playOn(w.machine(kafka.BrokerID(c.Int(0))), c)
	}
}

// playOn executes a command whose first argument is a node.
func (p *player) playOn(m *machine, c *script.Command) {
	switch c.Name {
	case "elect":
		if !c.Has("with") {
			c.Fatalf("want: elect ID with ID...")
		}
		p.w.elect(m, nodeIDs(c))
	case "append":
		if !m.propose(c.Arg(1)) {
			c.Fatalf("the node is not the leader")
		}
	case "resign":
		m.step(Resign{})
	case "add-voter":
		m.step(&Change{Tag: -1, Add: Voter{ID: kafka.BrokerID(c.Int(1))}})
	case "remove-voter":
		m.step(&Change{Tag: -1, Remove: Voter{ID: kafka.BrokerID(c.Int(1))}})
	case "restart":
		m.start(p.voters)
	case "drop":
		p.w.cut[[2]kafka.BrokerID{m.self.ID, kafka.BrokerID(c.Int(1))}] = true
	case "snapshot":
		m.takeSnapshot()
		return
	case "crash":
		m.crash()
		return
	case "advance-until":
		for steps := 0; m.log.flushed < c.IntOption("log-end", 0); steps++ {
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

// nodeIDs parses the remaining arguments.
func nodeIDs(c *script.Command) (ids []kafka.BrokerID) {
	for _, word := range c.Rest() {
		ids = append(ids, kafka.BrokerID(c.ParseInt(word)))
	}
	return ids
}

// partition drops all messages except those among the given nodes.
func (w *world) partition(ids []kafka.BrokerID) {
	clear(w.cut)
	for _, a := range w.machines {
		for _, b := range w.machines {
			if !slices.Contains(ids, a.self.ID) || !slices.Contains(ids, b.self.ID) {
				w.cut[[2]kafka.BrokerID{a.self.ID, b.self.ID}] = true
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
			if !w.cut[[2]kafka.BrokerID{m.self.ID, other.self.ID}] && other.node != nil &&
				(other == m || other.node.Role() == Follower || other.node.Role() == Leader) {
				other.skipToTimer()
				w.drain()
			}
		}
	}
}
