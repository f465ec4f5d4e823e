package consumer_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// TestTranscripts runs the scripts in testdata. The output is responses (->) and records (log:).
//
//	topics a=3 b=0              give topic a 3 partitions and delete topic b
//	set session=10s interval=1s size=2 assignors=range,uniform
//	join NAME ...               heartbeat with epoch 0, a 1m rebalance timeout and no partitions
//	beat NAME epoch=2 ...       heartbeat
//	  with names=a,b regex=. owned=a:0,1+b:2 (owned= is empty) instance=i rack=r timeout=5s
//	       assignor=range v=0
//	commit NAME epoch=2 a:0     validate an OffsetCommit (v=9 by default)
//	fetch NAME epoch=2          validate an OffsetFetch
//	wait 10s                    advance the clock, firing timers on the way
//	set-back 1h                 set the wall clock back
//	describe                    describe the group
//	reload                      load a new group from the compacted log
func TestTranscripts(t *testing.T) {
	format := script.Format{Prefixes: []string{"->", "log:"}}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		w := newWorld()
		w.reloads = true
		for c := range commands {
			c.Printf("%s", strings.Join(w.do(c), "\n"))
		}
	})
}

// do runs one command and returns its output.
func (w *world) do(c *script.Command) (lines []string) {
	switch c.Name {
	case "topics":
		sizes := map[string]int32{}
		for name, value := range c.Options() {
			sizes[name] = int32(c.ParseInt(value))
		}
		w.topics = w.topics.with(sizes)
	case "set":
		w.set(c)
	case "join", "beat":
		return w.formatDecision(w.send(w.heartbeat(c)))
	case "commit":
		return []string{"-> " + w.commit(c)}
	case "fetch":
		id := new(c.Arg(0))
		if *id == "nobody" {
			id = nil
		}
		return []string{"-> " + w.group.CheckFetch(id,
			kafka.MemberEpoch(c.ParseInt(c.Option("epoch", "")))).String()}
	case "set-back":
		w.setBack += kafka.Timestamp(c.Duration(0).Milliseconds())
	case "wait":
		start := w.now
		w.pass(w.now.Plus(c.Duration(0)), func(at kafka.Instant, d coordinator.Decision) {
			if due := w.formatDecision(d); len(due) > 0 {
				lines = append(lines, fmt.Sprintf("-> after %v", at.Since(start)))
				lines = append(lines, due...)
			}
		})
	case "describe":
		return w.describe()
	case "reload":
		w.log = compacted(w.log, true)
		w.group = loaded(w.log)
		w.group.Resume(w.call())
	default:
		c.Fatalf("unknown command")
	}
	return lines
}

func (w *world) set(c *script.Command) {
	for name, value := range c.Options() {
		switch name {
		case "session":
			w.settings.SessionTimeout = c.ParseDuration(value)
		case "interval":
			w.settings.AssignmentInterval = c.ParseDuration(value)
		case "size":
			w.settings.MaxSize = c.ParseInt(value)
		case "assignors":
			w.settings.Assignors = strings.Split(value, ",")
		default:
			c.Fatalf("unknown setting %s", name)
		}
	}
}

// heartbeat builds a request from a command's options.
func (w *world) heartbeat(c *script.Command) *kmsg.ConsumerGroupHeartbeatRequest {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID = 1, "g", c.Arg(0)
	if q.MemberID == "none" {
		q.MemberID = ""
	}
	if c.Name == "join" {
		q.MemberEpoch, q.RebalanceTimeoutMillis = 0, 60_000
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	for option, value := range c.Options() {
		switch option {
		case "v":
			q.Version = int16(c.ParseInt(value))
		case "epoch":
			q.MemberEpoch = int32(c.ParseInt(value))
		case "instance":
			q.InstanceID = &value
		case "rack":
			q.RackID = &value
		case "assignor":
			q.ServerAssignor = &value
		case "regex":
			q.SubscribedTopicRegex = &value
		case "timeout":
			q.RebalanceTimeoutMillis = int32(c.ParseDuration(value).Milliseconds())
		case "names":
			q.SubscribedTopicNames = listOf(value, ",")
		case "owned":
			q.Topics = w.owned(c, value)
		default:
			c.Fatalf("unknown option %s", option)
		}
	}
	return q
}

func listOf(text, separator string) []string {
	if text == "" {
		return []string{}
	}
	return strings.Split(text, separator)
}

// owned parses a list such as a:0,1+b:2.
func (w *world) owned(c *script.Command, text string) []kmsg.ConsumerGroupHeartbeatRequestTopic {
	owned := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, part := range listOf(text, "+") {
		name, numbers, _ := strings.Cut(part, ":")
		topic := kmsg.NewConsumerGroupHeartbeatRequestTopic()
		topic.TopicID = w.topics.ids[name]
		for _, n := range listOf(numbers, ",") {
			topic.Partitions = append(topic.Partitions, int32(c.ParseInt(n)))
		}
		owned = append(owned, topic)
	}
	return owned
}

// send handles a heartbeat and applies its records.
func (w *world) send(q *kmsg.ConsumerGroupHeartbeatRequest) coordinator.Decision {
	w.ticket++
	c := w.call()
	rejected, d := consumer.ValidateHeartbeat(w.ticket, q, &c.Settings)
	if !rejected {
		d, _ = w.group.Heartbeat(c, w.ticket, q)
	}
	w.apply(d)
	return d
}

// formatDecision formats a decision's responses and records.
func (w *world) formatDecision(d coordinator.Decision) (lines []string) {
	for _, a := range d.Responses {
		r := a.Response.(*kmsg.ConsumerGroupHeartbeatResponse)
		if r.ErrorCode != 0 {
			line := "-> " + kafka.ErrorCode(r.ErrorCode).String()
			if r.ErrorMessage != nil {
				line += ": " + *r.ErrorMessage
			}
			lines = append(lines, line)
			continue
		}
		line := fmt.Sprintf("-> %s epoch %d", *r.MemberID, r.MemberEpoch)
		if r.Assignment != nil {
			var held []string
			for _, t := range r.Assignment.Topics {
				held = append(held, w.partitions(t.TopicID, kafkaPartitions(t.Partitions), nil))
			}
			line += " has [" + strings.Join(held, " ") + "]"
		}
		lines = append(lines, line)
	}
	for _, r := range d.Records {
		lines = append(lines, "log: "+w.formatRecord(r))
	}
	return lines
}

func kafkaPartitions(plain []int32) []kafka.Partition {
	var partitions []kafka.Partition
	for _, p := range plain {
		partitions = append(partitions, kafka.Partition(p))
	}
	return partitions
}

func (w *world) commit(c *script.Command) string {
	id, at := c.Arg(0), c.Arg(c.NArg()-1)
	by := consumer.Committer{MemberID: id, Version: int16(c.IntOption("v", 9)),
		Epoch: kafka.MemberEpoch(c.ParseInt(c.Option("epoch", "")))}
	if id == "nobody" {
		by.MemberID = ""
	}
	check, code := w.group.CheckCommit(by)
	if code != kafka.None {
		return code.String()
	}
	name, partition, _ := strings.Cut(at, ":")
	return check.Partition(w.topics.ids[name], kafka.Partition(c.ParseInt(partition))).String()
}

func (w *world) describe() []string { return w.describeOf(w.group.Describe(w.call())) }

func (w *world) describeOf(g kmsg.ConsumerGroupDescribeResponseGroup) []string {
	lines := []string{fmt.Sprintf("-> %s epoch %d assignment epoch %d assignor %s", g.State, g.Epoch,
		g.AssignmentEpoch, g.AssignorName)}
	set := func(a kmsg.Assignment) string {
		var held []string
		for _, t := range a.TopicPartitions {
			held = append(held, w.partitions(t.TopicID, kafkaPartitions(t.Partitions), nil))
		}
		return "[" + strings.Join(held, " ") + "]"
	}
	for _, m := range g.Members {
		line := fmt.Sprintf("-> %s epoch %d has %s shall have %s names [%s]", m.MemberID, m.MemberEpoch,
			set(m.Assignment), set(m.TargetAssignment), strings.Join(m.SubscribedTopics, " "))
		for _, part := range []struct {
			name  string
			value *string
		}{{"regex", m.SubscribedTopicRegex}, {"instance", m.InstanceID}, {"rack", m.RackID}} {
			if part.value != nil && *part.value != "" {
				line += " " + part.name + " " + *part.value
			}
		}
		lines = append(lines, line)
	}
	return slices.Clip(lines)
}
