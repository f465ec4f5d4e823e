package modelcheck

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
	"odradek/sim/campaign/internal/reserved"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/model"
	"odradek/sim/model/ask"
)

// burstMax limits the client's in-flight requests.
const burstMax = 8

// modelResetSite is the site reached when too many responses were lost to continue checking.
const modelResetSite = "a model client resets"

// modelClient sends requests of every version and checks each response against sim/model. It uses
// its own topics and groups.
type modelClient struct {
	*harness.Actor
	// loadsUntil is until when the coordinators of a broker that has started again may be loading.
	loadsUntil kafka.Instant
	apis       []wire.API
	judge      *model.Judge
	// prefixes counts the prefixes that it has used.
	prefixes int
	// conn is the connection that was used last, life the broker's process at its other end.
	conn *client.Conn
	life int
	// coordinated is set once a group coordinator exists. Until then group requests have no effect.
	coordinated bool
	// wall is the last reading of the broker's clock, and aged its total advance.
	wall kafka.Timestamp
	aged int64
	// jumps counts the clock jumps already reported to the model.
	jumps int
	// badBatches enables invalid batches.
	badBatches bool
	// sendsRare enables requests from ask.Rare.
	sendsRare bool
	// sendsLimits enables requests from ask.Limits.
	sendsLimits bool
	// transacts enables requests from ask.Transactions.
	transacts bool
	// members holds a separate client per group member, since their requests block on each other.
	members []*client.Client
}

// New returns the role of the client whose responses are checked against the model.
func New(a *harness.Actor) harness.Role {
	a.Run.Ledger.Ignore(reserved.IsModelName)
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
	e.judge = model.NewJudge(e.nextPrefix(), modelBroker(a.Run))
	return e
}

func (e *modelClient) Finish(*task.Task) {}

// usesAPI reports whether the client uses an API.
func (e *modelClient) usesAPI(key int16) bool {
	return slices.ContainsFunc(e.apis, func(api wire.API) bool { return api.Key == key })
}

// nextPrefix switches to an unused name prefix.
func (e *modelClient) nextPrefix() string {
	e.prefixes++
	return fmt.Sprintf("%s-%d-", e.Name, e.prefixes)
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
func (e *modelClient) Step(t *task.Task, op *chance.Stream) {
	conn := e.Client.Any(t)
	if conn == nil {
		return
	}
	e.noticeJumps()
	e.noteConnection(conn, t.Now())
	e.resetIfAmbiguous()
	if !e.coordinated {
		e.findCoordinator(t, conn)
		return
	}
	if e.usesAPI(wire.KeyJoinGroup) && op.OneIn(membersEvery) {
		e.stepMembers(t, op)
		return
	}
	count := 1
	if op.OneIn(4) {
		count += int(op.Below(burstMax))
	}
	var calls []*client.Call
	var requested []*model.Exchange
	for i := range count {
		x := e.exchange(t, e.draw(op, uint64(i)))
		calls, requested = append(calls, conn.Send(x.Request, true)), append(requested, x)
	}
	for i, x := range requested {
		_, produces := x.Request.(*kmsg.ProduceRequest)
		x.Overlapped = produces && i+1 < count && requested[i+1].Request.Key() == x.Request.Key()
		e.returned(t, x, conn.Answer(t, calls[i], rpc.RebalanceWait))
		e.checkResponse(x, conn)
	}
	e.resetIfAmbiguous()
}

// resetIfAmbiguous switches to new names when the model has too many possible states.
func (e *modelClient) resetIfAmbiguous() {
	if e.judge.Lost() {
		e.judge.Anew(e.nextPrefix())
	}
	e.World.Trace.Sometimes(modelResetSite, e.prefixes > 1)
}

// noteConnection notifies the model of the first connection to a new broker process.
func (e *modelClient) noteConnection(conn *client.Conn, now kafka.Instant) {
	if conn != e.conn {
		e.conn = conn
		e.noticeRestart(now)
	}
}

// noticeJumps reports the clock jumps since the last step to the model. The clock may have jumped
// forward and back between requests.
func (e *modelClient) noticeJumps() {
	for _, jump := range e.newJumps() {
		e.jumps++
		e.observeClock(jump.From)
		e.observeClock(jump.To)
		e.report(e.judge.ClockJumped(min(jump.From, jump.To), max(jump.From, jump.To)))
	}
}

// newJumps returns the clock jumps not yet reported to the model.
func (e *modelClient) newJumps() []sim.Jump { return e.Run.Cluster.Brokers[0].Jumps()[e.jumps:] }

// observeClock records a reading of the broker's clock.
func (e *modelClient) observeClock(wall kafka.Timestamp) {
	if wall > e.wall && e.wall > 0 {
		e.aged += int64(wall - e.wall)
	}
	e.wall = wall
}

// loadTimeout is how long coordinators may take to load in a healed world: a start that a fault has
// caused may end after the faults have.
const loadTimeout = 250 * time.Millisecond

// noticeRestart notifies the model of a new broker process, after which requests to the old one can
// no longer take effect. A reachable process has started serving.
func (e *modelClient) noticeRestart(now kafka.Instant) {
	if life := e.Run.Cluster.Brokers[0].Incarnations(); life != e.life {
		if e.life != 0 {
			e.report(e.judge.Restarted(now, life-e.life))
			e.loadsUntil = now.Plus(loadTimeout)
		}
		e.life = life
	}
}

// draw chooses one request of a step. Topics are created first if the other requests need them.
func (e *modelClient) draw(op *chance.Stream, number uint64) kmsg.Request {
	state := e.judge.Some()
	one := op.ForkNumber("transactions", number)
	if e.transacts && len(state.Topics) > 0 && one.OneIn(3) {
		return ask.Transactions(&one, state)
	}
	if limits := op.Fork("limits"); e.sendsLimits && limits.OneIn(16) {
		return ask.Limits(&limits, state)
	}
	if rare := op.Fork("rare"); e.sendsRare && rare.OneIn(4) {
		return ask.Rare(&rare, state)
	}
	if len(state.Topics) == 0 && !e.usesAPI(wire.KeyCreateTopics) {
		return ask.Topics(op, state)
	}
	request := ask.Request(op, state, &e.apis[op.Below(uint64(len(e.apis)))])
	if produce, is := request.(*kmsg.ProduceRequest); is && produce.Acks == 0 {
		produce.Acks = 1 // its survival of a crash would be unknown
	}
	if produce, is := request.(*kmsg.ProduceRequest); is && e.badBatches {
		wrong := op.Fork("wrong batches")
		ask.Spoil(&wrong, produce)
	}
	return request
}

// exchange is a request that is sent now.
func (e *modelClient) exchange(t *task.Task, request kmsg.Request) *model.Exchange {
	e.observeClock(e.Run.Cluster.Brokers[0].Wall())
	return &model.Exchange{Request: request, Called: t.Now(), Host: "/" + e.Node.Name(),
		ClientID: e.Options().ClientID, WallFrom: e.wall, Aged: e.aged}
}

// returned records the arrival of a response. The broker's clock may have jumped meanwhile, so the
// possible times include the intervals before, between and after the jumps.
func (e *modelClient) returned(t *task.Task, x *model.Exchange, response kmsg.Response) {
	x.Seen, x.Returned = response, t.Now()
	wall := e.Run.Cluster.Brokers[0].Wall()
	while := kafka.Timestamp(x.Returned.Since(x.Called).Milliseconds())
	x.WallFrom, x.WallUntil = min(x.WallFrom, wall-while-1), max(x.WallFrom+while+1, wall)
	for _, jump := range e.newJumps() {
		x.WallFrom, x.WallUntil = min(x.WallFrom, jump.To), max(x.WallUntil, jump.From)
	}
}

// checkResponse checks one response.
func (e *modelClient) checkResponse(x *model.Exchange, conn *client.Conn) {
	if x.Seen != nil && rpc.HasCode(x.Seen, rpc.IsNoCoordinator) {
		e.coordinated = false // ListGroups would return an empty list without an error
	}
	mayPass := !e.Run.Healed || e.Run.Cluster.Brokers[0].WasStopped(e.life)
	if x.Seen == nil || mayPass && rpc.IsTransient(x.Seen) ||
		x.Called < e.loadsUntil && isLoading(x) ||
		rpc.HasCode(x.Seen, isTimedOut) {
		e.report(e.judge.Unanswered(x))
		return
	}
	e.report(e.judge.Answered(x))
}

// report reports a mismatch with the model.
func (e *modelClient) report(wrong error) {
	if wrong != nil {
		e.Fail("the response to %v", wrong)
	}
}

// isTimedOut reports whether the disk took longer than the client wanted to wait.
func isTimedOut(code kafka.ErrorCode) bool { return code == kafka.ErrRequestTimedOut }

// isLoading reports whether a response indicates a loading coordinator. Produce returns
// NOT_ENOUGH_REPLICAS if it cannot verify its transaction.
func isLoading(x *model.Exchange) bool {
	loading := kafka.ErrCoordinatorLoadInProgress
	if produce, is := x.Request.(*kmsg.ProduceRequest); is && produce.TransactionID != nil {
		loading = kafka.ErrNotEnoughReplicas
	}
	return rpc.HasCode(x.Seen, func(code kafka.ErrorCode) bool { return code == loading })
}
