package sim

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
	"odradek/sim/network"
	"odradek/sim/trace"
)

// shard is the simulator's implementation of one shard's env.World.
type shard struct {
	node   *Node
	index  int
	count  int // of shards in this process; the node may already have that of the next
	lane   *schedule.Lane
	stack  *network.Stack
	random chance.Stream
	world  env.World
	// handler receives messages from other shards. It is nil until the program calls Receive.
	handler func(from int, message any)
}

// Deliver boots the program.
func (s *shard) Deliver() { s.node.boot(&s.world) }

// Now returns the time of the current turn.
func (s *shard) Now() kafka.Instant { return s.lane.Loop.Now() }

// Wall returns the node's wall-clock time.
func (s *shard) Wall() kafka.Timestamp { return s.node.Wall() }

// Self returns the shard's index.
func (s *shard) Self() int { return s.index }

// Count returns the number of shards in the process.
func (s *shard) Count() int { return s.count }

// halt ends the process after this turn.
func (s *shard) halt(reason error) {
	if s.lane.Gone() {
		return
	}
	s.node.haltReason = reason
	text := trace.NoError
	if reason != nil {
		text = reason.Error()
	}
	s.node.world.alarm(s.lane.Name, "halts", text, 0, 0)
	s.lane.Doom(func() { s.node.crash(false) })
}

// observe adds a task switch to the run's hash.
func (s *shard) observe(t *task.Task) {
	tr := s.node.world.scheduler.Trace
	tr.Text(t.Name())
	if tr.Watching() {
		tr.Printf("%s: runs %s", s.lane.Name, t.Name())
	}
}

// Event adds a program's event to the run's event log and hash.
func (s *shard) Event(kind, subject string, a, b int64) {
	s.node.world.scheduler.Trace.Note(trace.Note{
		At: s.node.world.scheduler.Now(), Who: s.lane.Name, Kind: kind, Subject: subject, A: a, B: b,
	})
}

// Sometimes counts a hit or a miss at a site.
func (s *shard) Sometimes(site string, hit bool) { s.node.world.sites.count(site, hit) }

// random adapts a chance.Stream to env.Random.
type random struct{ stream chance.Stream }

// Uint64 returns the next number.
func (r *random) Uint64() uint64 { return r.stream.Uint64() }

// Fork returns an independent stream.
func (r *random) Fork(purpose string) env.Random { return &random{r.stream.Fork(purpose)} }

// Send puts a message into a shard's mailbox.
func (s *shard) Send(to int, message any) {
	if !s.lane.Gone() {
		s.node.process.pipes[s.index][to].send(message)
	}
}

// Receive sets the message handler and delivers any messages that have already arrived.
func (s *shard) Receive(handler func(from int, message any)) {
	s.handler = handler
	if s.lane.Gone() {
		return
	}
	for _, from := range s.node.process.pipes {
		p := from[s.index]
		if p.due > 0 {
			p.post()
		}
	}
}

// pipe carries messages from one shard to another, in order.
type pipe struct {
	from, to *shard
	noise    chance.Stream
	messages []any
	first    int
	// due is the number of messages that have arrived but not been delivered.
	due         int
	posted      bool
	lastArrival kafka.Instant
}

func newPipes(n *Node, shards []*shard) [][]*pipe {
	pipes := make([][]*pipe, len(shards))
	for i, from := range shards {
		for j, to := range shards {
			noise := n.noise.ForkNumber("pipe", uint64(n.incarnations)<<32|uint64(i)<<16|uint64(j))
			pipes[i] = append(pipes[i], &pipe{from: from, to: to, noise: noise})
		}
	}
	return pipes
}

// pipeLatency is the minimum latency of a message between shards.
const pipeLatency = time.Microsecond

func (p *pipe) send(message any) {
	s := p.from.lane.Scheduler()
	if p.first > 0 && p.first == len(p.messages) {
		p.messages, p.first = p.messages[:0], 0
	}
	p.messages = append(p.messages, message)
	at := max(p.lastArrival, s.Now().Plus(pipeLatency+p.noise.Tail(2*pipeLatency)+p.lateness()))
	p.lastArrival = at
	s.At(at, schedule.Mail, p, p.to.lane, uint64(p.from.index), uint64(p.to.index))
}

// A late message is delayed by less than 1<<lateMessageBits microseconds. Every order of magnitude
// from 1<<lateMessageBitsMin is equally likely.
const lateMessageBitsMin, lateMessageBits = 8, 17

// lateness returns the delay that fault.NodeLateMessage adds to a message.
func (p *pipe) lateness() time.Duration {
	n := p.from.node
	value, late := n.world.plan.Draw(fault.NodeLateMessage, n.index)
	if !late {
		return 0
	}
	pick := chance.New(value, "late message")
	bits := lateMessageBitsMin + pick.Below(lateMessageBits-lateMessageBitsMin+1)
	delay := time.Duration(pick.Below(1<<bits)) * time.Microsecond
	n.world.plan.Fired(fault.NodeLateMessage)
	n.disturbances().Add(disturbance.Node(n.index), disturbance.Paused, delay)
	n.world.alarm(p.from.lane.Name, fault.NodeLateMessage.String(),
		fmt.Sprintf("to shard %d for %v", p.to.index, delay), 0, 0)
	return delay
}

// Act handles the arrival of a message.
func (p *pipe) Act(*schedule.Event) {
	p.due++
	p.post()
}

func (p *pipe) post() {
	if !p.posted && !p.to.lane.Gone() {
		p.posted = true
		p.to.lane.Post(p)
	}
}

// Deliver passes the arrived messages to the handler.
func (p *pipe) Deliver() {
	p.posted = false
	for p.due > 0 && p.to.handler != nil && !p.to.lane.Gone() {
		m := p.messages[p.first]
		p.messages[p.first] = nil
		p.first++
		p.due--
		p.to.handler(p.from.index, m)
	}
}
