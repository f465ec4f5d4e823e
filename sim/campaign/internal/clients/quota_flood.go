package clients

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The code in quota_*.go sets client quotas and exceeds them over several connections. The broker
// must throttle the client to its quota, but not below it.

const (
	// floodPerConnection is how much quota each connection uses in one burst. Quota usage, or cost,
	// is measured as the time that it would take at the quota's rate.
	floodPerConnection = time.Second
	// floodSlack is how far each connection may exceed the quota: two requests, plus the usage that
	// its shard has not yet reported to the other shards, plus the same amount for reports still in
	// flight.
	floodSlack = 2*floodCostMax + 2*quota.ReportCostMax
	// floodLate is the extra time for which a healthy broker may throttle a client, beyond the time
	// that the quota requires.
	floodLate = 3 * time.Second
)

// limitedProducer names the producer that runs under a quota, so that the history checks also cover
// connections that the broker mutes. limitedClientID is its client ID.
const (
	limitedProducer = "idempotent-1"
	limitedClientID = "flood-producer"
)

// flooder sets a quota for a new client ID and floods a broker over several connections, ignoring
// throttle times. The broker must throttle it to the quota, but not below. Other clients fail if
// they are throttled: see client.Options.Unthrottled.
type flooder struct {
	*harness.Actor
	floods int
	// producerLimited is set once limitedProducer's quota is in place.
	producerLimited bool
}

// AddQuotaClients adds the flooding client and puts one producer under a quota, if the run has the
// Throttles trait. Call it after adding the producers.
func AddQuotaClients(r *harness.Run) {
	if !r.Shape.Traits.Throttles {
		return
	}
	for _, a := range r.Actors() {
		if a.Name == limitedProducer {
			a.ExpectsDelays = true
		}
	}
	r.OnOptions(func(a *harness.Actor, o *client.Options) {
		if a.Name == limitedProducer {
			o.ClientID, o.Unthrottled = limitedClientID, false
		}
	})
	r.AddActor("flood", func(a *harness.Actor) harness.Role {
		a.ExpectsDelays = true
		return &flooder{Actor: a}
	})
}

// Finish runs one more flood after the faults have ended, when the strict limits on throttling
// apply.
func (g *flooder) Finish(t *task.Task) {
	op := chance.New(g.Run.Shape.Seed, "the last flood")
	g.Step(t, &op)
}

// flood is one operation of the flooder.
type flood struct {
	*flooder
	load   floodLoad
	entity []kmsg.AlterClientQuotasRequestEntryEntity
	// admin alters the quota, and conns are throttled by it.
	admin *client.Conn
	conns []*client.Conn
	// used is the cost of the requests completed since began.
	began kafka.Instant
	used  time.Duration
	// throttled is set once a response has a throttle time.
	throttled bool
}

func (g *flooder) Step(t *task.Task, op *chance.Stream) {
	g.limitProducer(t)
	g.floods++
	id, loads := fmt.Sprint(g.Name, "-", g.floods), floodLoads()
	f := &flood{flooder: g, load: loads[op.Below(uint64(len(loads)))],
		entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: quota.ClientID, Name: &id}}}
	if op.OneIn(2) {
		f.entity = append(f.entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: quota.User})
	}
	to, options := g.DrawBroker(op), g.Options()
	for range 3 + op.Below(3) {
		conn, err := client.Dial(t, options, to, t.Now().Plus(client.DialTimeout))
		if err != nil {
			return
		}
		defer conn.Close()
		if _, response := conn.Call(t, kmsg.NewPtrApiVersionsRequest()); response == nil {
			return
		}
		f.conns = append(f.conns, conn)
		options.ClientID, options.Unthrottled = id, false
	}
	// The oldest connection becomes the admin connection. As long as it works, the broker has not
	// restarted, so all connections lead to the same broker process.
	f.admin, f.conns = f.conns[0], f.conns[1:]
	set := kmsg.AlterClientQuotasRequestEntryOp{Key: f.load.kind.String(), Value: f.load.value}
	if f.alter(t, set) && f.exceed(t) && f.lift(t, op) && g.Run.Shape.Nodes == 1 {
		f.mutate(t)
	}
}

// limitProducer sets the quota of limitedProducer once. The quota allows one batch of the maximum
// size per second, so that the broker never mutes the connection for longer than the request
// timeout.
func (g *flooder) limitProducer(t *task.Task) {
	if g.producerLimited {
		return
	}
	id := limitedClientID
	f := flood{flooder: g, admin: g.Client.Any(t),
		entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: quota.ClientID, Name: &id}}}
	g.producerLimited = f.admin != nil && f.alter(t, kmsg.AlterClientQuotasRequestEntryOp{
		Key: quota.Produce.String(), Value: float64(g.Run.Shape.MessageBytesMax)})
}

// alter changes a quota, and reports whether the broker has applied the change.
func (f *flood) alter(t *task.Task, op kmsg.AlterClientQuotasRequestEntryOp) bool {
	_, response := f.admin.Call(t, &kmsg.AlterClientQuotasRequest{Version: 1,
		Entries: []kmsg.AlterClientQuotasRequestEntry{
			{Entity: f.entity, Ops: []kmsg.AlterClientQuotasRequestEntryOp{op}}}})
	if response == nil || harness.IsTransient(response) {
		return false
	}
	entries := response.(*kmsg.AlterClientQuotasResponse).Entries
	if len(entries) != 1 || entries[0].ErrorCode != 0 {
		f.Fail("AlterClientQuotas failed: %+v", entries)
		return false
	}
	return true
}

// exceed uses up a new client's burst allowance over one connection, and then sends bursts over all
// connections.
func (f *flood) exceed(t *task.Task) bool {
	f.began = t.Now()
	if !f.send(t, f.conns[:1], f.load.credit) {
		return false
	}
	t.Sleep(quota.ReportCostMax)
	began, before := t.Now(), f.used
	if !f.send(t, f.conns, floodPerConnection) {
		return false
	}
	if took := t.Now().Since(began); f.admin.Sound() && took > f.used-before+floodLate {
		f.Fail("%v of %v take %v", f.used-before, f.load.kind, took)
	}
	if f.admin.Sound() && !f.throttled && f.used > t.Now().Since(f.began)+f.load.credit {
		f.Fail("a client over its %v received no throttle time", f.load.kind)
	}
	return true
}

// send pipelines requests whose total cost on each connection is about cost. After each response it
// checks that the usage is within the quota.
func (f *flood) send(t *task.Task, conns []*client.Conn, cost time.Duration) bool {
	var calls []*client.Call
	for i := range len(conns) * int(cost/floodCost) {
		calls = append(calls, conns[i%len(conns)].Send(f.load.request(floodCost), true))
	}
	for i, call := range calls {
		response := conns[i%len(conns)].Await(t, call, 0)
		if response == nil {
			return false
		}
		f.used += f.load.cost(call.Request, response)
		f.throttled = f.throttled || client.ThrottleOf(response) > 0
		took, count := t.Now().Since(f.began), time.Duration(len(f.conns))
		allowed := took + f.load.credit
		if !f.admin.Sound() {
			allowed *= count // a stalled shard learns of the other shards' usage late
		}
		if f.used > allowed+count*floodSlack {
			f.Violation("quota-enforced", "All connections of a client together stay within its quota.",
				"a client gets %v of its %v in %v, over %d connections", f.used, f.load.kind,
				took, len(f.conns))
			return false
		}
	}
	return true
}

// lift exceeds the quota so far that the broker mutes a connection for a long time, and then
// removes or raises the quota. The broker must unmute the connection promptly.
func (f *flood) lift(t *task.Task, op *chance.Stream) bool {
	if _, response := f.conns[0].Call(t, f.load.request(5*floodLate)); response == nil {
		return false
	}
	if !f.alter(t, kmsg.AlterClientQuotasRequestEntryOp{Key: f.load.kind.String(),
		Value: 1000 * f.load.value, Remove: op.OneIn(2)}) {
		return false
	}
	lifted := t.Now()
	_, response := f.conns[0].Call(t, kmsg.NewPtrApiVersionsRequest())
	if took := t.Now().Since(lifted); response != nil && f.admin.Sound() && took > floodLate {
		f.Fail("a connection stays muted for %v after its %v was lifted", took, f.load.kind)
	}
	return response != nil
}

// mutate sends a validate-only CreateTopics for two topics. The first exceeds the controller
// mutation quota, so the second must be throttled.
func (f *flood) mutate(t *task.Task) {
	if !f.alter(t, kmsg.AlterClientQuotasRequestEntryOp{Key: quota.Mutations.String(), Value: 1}) {
		return
	}
	_, response := f.conns[0].Call(t, &kmsg.CreateTopicsRequest{Version: 7, ValidateOnly: true,
		TimeoutMillis: 1000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: floodTopic, NumPartitions: 13, ReplicationFactor: 1},
			{Topic: floodTopic + "-2", NumPartitions: 1, ReplicationFactor: 1}}})
	if response != nil && f.Run.LostController(response) {
		return
	}
	if r, ok := response.(*kmsg.CreateTopicsResponse); ok && (r.Topics[0].ErrorCode != 0 ||
		r.Topics[1].ErrorCode != int16(kafka.ErrThrottlingQuotaExceeded) || r.ThrottleMillis != 2000) {
		f.Fail("creating 13 and 1 partitions under a quota of 11 returned %+v", r)
	}
}
