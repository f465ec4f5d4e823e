package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/model"
	"odradek/sim/model/generate"
)

// The code in model_*.go sends random requests in every version to a single node, and compares each
// response with sim/model. It uses only its own topics and groups.

// burstMax limits the client's in-flight requests.
const burstMax = 8

// modelResetSite names the coverage site that is reached when so many responses were lost that the
// model must start again with new topic and group names.
const modelResetSite = "a model client resets"

// modelClient sends requests of every version and checks each response against sim/model. It uses
// its own topics and groups.
type modelClient struct {
	*harness.Actor
	// loadsUntil is the deadline for a restarted broker's coordinators to finish loading.
	loadsUntil kafka.Instant
	apis       []wire.API
	checker    *model.Checker
	// prefixes counts the name prefixes used so far.
	prefixes int
	// conn is the last connection used. incarnation identifies the broker process at its other end.
	conn        *client.Conn
	incarnation int
	// coordinated is set once a group coordinator exists. Until then group requests have no effect.
	coordinated bool
	// wall is the last reading of the broker's clock. aged is the sum of all the clock's forward
	// movements.
	wall kafka.Timestamp
	aged int64
	// jumps counts the clock jumps already reported to the model.
	jumps int
	// badBatches enables invalid batches.
	badBatches bool
	// sendsRare enables requests from generate.Rare.
	sendsRare bool
	// sendsLimits enables requests from generate.Limits.
	sendsLimits bool
	// transacts enables requests from generate.Transactions.
	transacts bool
	// members holds a separate client per group member, since their requests block on each other.
	members []*client.Client
}

// NewModelClient returns the role of the client whose responses are checked against the model.
func NewModelClient(a *harness.Actor) harness.Role {
	a.Run.Ledger.Ignore(shape.IsModelName)
	spoiling := chance.New(a.Run.Shape.Seed, "wrong batches")
	e := &modelClient{Actor: a, badBatches: spoiling.OneIn(2)}
	keys := modelledAPIs()
	if a.Run.Shape.ModelRecordsOnly {
		keys = recordAPIs()
	}
	for _, api := range wire.Table() {
		if slices.Contains(keys, api.Key) {
			e.apis = append(e.apis, api)
		}
	}
	draw := chance.New(a.Run.Shape.Seed, "rarities")
	e.sendsRare = !a.Run.Shape.ModelRecordsOnly && draw.OneIn(2)
	limits := chance.New(a.Run.Shape.Seed, "limits")
	e.sendsLimits = !a.Run.Shape.ModelRecordsOnly && limits.OneIn(3)
	transactions := chance.New(a.Run.Shape.Seed, "transactional ids")
	e.transacts = transactions.OneIn(2) || !a.Run.Shape.IsMixed()
	e.checker = model.NewChecker(e.nextPrefix(), modelBroker(a.Run))
	return e
}

// usesAPI reports whether the client uses an API.
func (c *modelClient) usesAPI(key int16) bool {
	return slices.ContainsFunc(c.apis, func(api wire.API) bool { return api.Key == key })
}

// nextPrefix switches to an unused name prefix.
func (c *modelClient) nextPrefix() string {
	c.prefixes++
	return fmt.Sprintf("%s-%d-", c.Name, c.prefixes)
}

// modelBroker describes the broker to the model.
func modelBroker(r *harness.Run) model.Broker {
	n := r.Cluster.Brokers[0]
	b := model.Broker{ID: n.ID}
	for _, entry := range n.Static.Entries() {
		b.Static = append(b.Static, model.Setting{Name: entry.Name, Value: entry.Value})
	}
	return b
}

// Step pipelines some requests and checks the responses in order.
func (c *modelClient) Step(t *task.Task, op *chance.Stream) {
	conn := c.Client.Any(t)
	if conn == nil {
		return
	}
	c.reportJumps()
	c.noteConnection(conn, t.Now())
	c.resetIfAmbiguous()
	if !c.coordinated {
		c.findCoordinator(t, conn)
		return
	}
	if c.usesAPI(wire.KeyJoinGroup) && op.OneIn(membersEvery) {
		c.stepMembers(t, op)
		return
	}
	count := 1
	if op.OneIn(4) {
		count += int(op.Below(burstMax))
	}
	var calls []*client.Call
	var exchanges []*model.Exchange
	for i := range count {
		x := c.exchange(t, c.draw(op, uint64(i)))
		calls, exchanges = append(calls, conn.Send(x.Request, true)), append(exchanges, x)
	}
	for i, x := range exchanges {
		_, produces := x.Request.(*kmsg.ProduceRequest)
		x.Overlapped = produces && i+1 < count && exchanges[i+1].Request.Key() == x.Request.Key()
		c.recordResponse(t, x, conn.Await(t, calls[i], harness.RebalanceWait))
		c.checkResponse(x, conn)
	}
	c.resetIfAmbiguous()
}

// resetIfAmbiguous switches to new names when the model has too many possible states.
func (c *modelClient) resetIfAmbiguous() {
	if c.checker.Lost() {
		c.checker.Reset(c.nextPrefix())
	}
	c.World.Trace.Sometimes(modelResetSite, c.prefixes > 1)
}

// noteConnection notifies the model of the first connection to a new broker process.
func (c *modelClient) noteConnection(conn *client.Conn, now kafka.Instant) {
	if conn != c.conn {
		c.conn = conn
		c.reportRestart(now)
	}
}

// reportJumps reports the clock jumps since the last step to the model. The clock may have jumped
// forward and back between requests.
func (c *modelClient) reportJumps() {
	for _, jump := range c.newJumps() {
		c.jumps++
		c.observeClock(jump.From)
		c.observeClock(jump.To)
		c.report(c.checker.ClockJumped(min(jump.From, jump.To), max(jump.From, jump.To)))
	}
}

// newJumps returns the clock jumps not yet reported to the model.
func (c *modelClient) newJumps() []sim.Jump { return c.Run.Cluster.Brokers[0].Jumps()[c.jumps:] }

// observeClock records a reading of the broker's clock.
func (c *modelClient) observeClock(wall kafka.Timestamp) {
	if wall > c.wall && c.wall > 0 {
		c.aged += int64(wall - c.wall)
	}
	c.wall = wall
}

// loadTimeout is how long coordinators may take to load once the faults have ended. The allowance
// is needed because a restart caused by a fault may complete after that point.
const loadTimeout = 250 * time.Millisecond

// reportRestart notifies the model of a new broker process, after which requests to the old one can
// no longer take effect. The caller has just connected, so the current process is already serving.
func (c *modelClient) reportRestart(now kafka.Instant) {
	if current := c.Run.Cluster.Brokers[0].Incarnations(); current != c.incarnation {
		if c.incarnation != 0 {
			c.report(c.checker.Restarted(now, current-c.incarnation))
			c.loadsUntil = now.Plus(loadTimeout)
		}
		c.incarnation = current
	}
}

// draw chooses one request of a step. Topics are created first if the other requests need them.
func (c *modelClient) draw(op *chance.Stream, number uint64) kmsg.Request {
	state := c.checker.Some()
	one := op.ForkNumber("transactions", number)
	if c.transacts && len(state.Topics) > 0 && one.OneIn(3) {
		return generate.Transactions(&one, state)
	}
	if limits := op.Fork("limits"); c.sendsLimits && limits.OneIn(16) {
		return generate.Limits(&limits, state)
	}
	if rare := op.Fork("rare"); c.sendsRare && rare.OneIn(4) {
		return generate.Rare(&rare, state)
	}
	if len(state.Topics) == 0 && !c.usesAPI(wire.KeyCreateTopics) {
		return generate.Topics(op, state)
	}
	request := generate.Request(op, state, &c.apis[op.Below(uint64(len(c.apis)))])
	if produce, is := request.(*kmsg.ProduceRequest); is && produce.Acks == 0 {
		produce.Acks = 1 // with acks=0 the model cannot know whether the batch survived a crash
	}
	if produce, is := request.(*kmsg.ProduceRequest); is && c.badBatches {
		wrong := op.Fork("wrong batches")
		generate.Spoil(&wrong, produce)
	}
	return request
}

// exchange returns a model.Exchange for a request that is about to be sent.
func (c *modelClient) exchange(t *task.Task, request kmsg.Request) *model.Exchange {
	c.observeClock(c.Run.Cluster.Brokers[0].Wall())
	return &model.Exchange{Request: request, Called: t.Now(), Host: "/" + c.Node.Name(),
		ClientID: c.Options().ClientID, WallFrom: c.wall, Aged: c.aged}
}

// recordResponse records the arrival of a response and the range of wall-clock times at which the
// broker may have handled the request. The range covers any clock jumps while the request was in
// flight.
func (c *modelClient) recordResponse(t *task.Task, x *model.Exchange, response kmsg.Response) {
	x.Seen, x.Returned = response, t.Now()
	wall := c.Run.Cluster.Brokers[0].Wall()
	while := kafka.Timestamp(x.Returned.Since(x.Called).Milliseconds())
	x.WallFrom, x.WallUntil = min(x.WallFrom, wall-while-1), max(x.WallFrom+while+1, wall)
	for _, jump := range c.newJumps() {
		x.WallFrom, x.WallUntil = min(x.WallFrom, jump.To), max(x.WallUntil, jump.From)
	}
}

// checkResponse checks one response.
func (c *modelClient) checkResponse(x *model.Exchange, conn *client.Conn) {
	if x.Seen != nil && harness.HasCode(x.Seen, harness.IsNoCoordinator) {
		// Find the coordinator again before the next request. Without a coordinator, ListGroups would
		// return an empty list and no error.
		c.coordinated = false
	}
	mayPass := !c.Run.Healed || c.Run.Cluster.Brokers[0].WasStopped(c.incarnation)
	if x.Seen == nil || mayPass && harness.IsTransient(x.Seen) ||
		x.Called < c.loadsUntil && isLoading(x) ||
		harness.HasError(x.Seen, kafka.ErrRequestTimedOut) { // which a slow disk can cause
		c.report(c.checker.OnNoResponse(x))
		return
	}
	c.report(c.checker.OnResponse(x))
}

// report reports a mismatch with the model.
func (c *modelClient) report(err error) {
	if err != nil {
		c.Fail("the response to %v", err)
	}
}

// isLoading reports whether a response indicates that a coordinator is still loading. For a
// transactional Produce that error is NOT_ENOUGH_REPLICAS, which the broker returns if it cannot
// verify the transaction.
func isLoading(x *model.Exchange) bool {
	loading := kafka.ErrCoordinatorLoadInProgress
	if produce, is := x.Request.(*kmsg.ProduceRequest); is && produce.TransactionID != nil {
		loading = kafka.ErrNotEnoughReplicas
	}
	return harness.HasError(x.Seen, loading)
}
