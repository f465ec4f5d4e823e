package storage

import (
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The histories allow retention to delete any prefix. So one client has a topic that only
// retention.bytes trims, and whose offsets all take the same number of bytes.
const sizedTopic = "sized"

// sizedProducer writes to sizedTopic and checks its log start offset.
type sizedProducer struct {
	*harness.Actor
	topic     harness.Topic
	retention int64
	batch     []byte
	// sent bounds the log end offset of every replica.
	sent int64
}

func newSizedProducer(a *harness.Actor) harness.Role {
	draw := chance.New(a.Run.Shape.Seed, "sized topic")
	a.ShortTimeouts, a.ThinkTime = true, 3*a.ThinkTime
	return &sizedProducer{Actor: a, topic: harness.Topic{Name: sizedTopic},
		retention: 1000 << draw.Below(4)}
}

// Step implements harness.Role.
func (p *sizedProducer) Step(t *task.Task, op *chance.Stream) {
	if p.topic.ID.IsZero() {
		p.create(t)
		return
	}
	request := harness.NewProduce(check.AcksAll)
	request.Add(&p.topic, 0, p.batch)
	p.sent++
	_, response := p.CallLeader(t, p.topic.Partition(0), request.Finish(op))
	reply, ok := response.(*kmsg.ProduceResponse)
	if !ok || reply.Version < 5 {
		return
	}
	part := harness.ProduceResult(reply, &p.topic, 0)
	if part == nil || part.ErrorCode != 0 || part.LogStartOffset <= 0 {
		return
	}
	p.Run.Sometimes(siteExpired, true)
	left := (p.sent - part.LogStartOffset) * int64(len(p.batch))
	if left < p.retention && !p.ExcusesLoss() {
		p.Run.Violation(ruleRetention.name, ruleRetention.expected, p.Name, "%s-0 starts at offset %d "+
			"and has at most %d bytes, but retention.bytes is %d", sizedTopic, part.LogStartOffset, left,
			p.retention)
	}
}

func (p *sizedProducer) create(t *task.Task) {
	b, _ := p.Run.Builder.Build(client.Origin{Client: uint32(p.Process)},
		client.Shape{Records: 1, ValueBytes: 100, Timestamp: p.World.Clock.Wall()}, client.Anonymous())
	p.batch = append([]byte{}, b...)
	settings := p.Run.Shape.Tier(sizedTopic, []config.Entry{
		{Name: config.RetentionBytes, Value: fmt.Sprint(p.retention)},
		{Name: config.RetentionMs, Value: "-1"},
		{Name: config.CleanupPolicy, Value: config.CleanupDelete},
		{Name: config.CompressionType, Value: config.CompressionProducer},
		{Name: "message.timestamp.after.max.ms", Value: fmt.Sprint(math.MaxInt64)},
		{Name: "index.interval.bytes", Value: "0"}, {Name: config.SegmentIndexBytes, Value: "48"}})
	p.Call(t, harness.CreateTopic(sizedTopic, 1, int16(min(3, p.Run.Shape.Nodes)), settings...))
	clients.FindTopic(p.Actor, t, sizedTopic, &p.topic.ID)
}
