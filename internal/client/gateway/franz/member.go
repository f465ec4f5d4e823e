package franz

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
	"odradek/internal/client/gateway"
	"odradek/internal/client/gateway/calls"
)

// member implements gateway.Member. It has its own client, so that no other request delays a
// heartbeat.
type member struct {
	gateway *Gateway
	config  gateway.MemberConfig
	client  *kgo.Client
	id      string
	joined  bool // Join was called, so the coordinator may know this member

	// At most one goroutine runs in the background. It joins, sends heartbeats, or does both in turn.
	cancel     context.CancelFunc
	background sync.WaitGroup
	result     chan joinResult // receives the result of StartJoin
	entered    atomic.Pointer[enteredGeneration]
	status     atomic.Int32 // a gateway.MemberStatus
	polled     atomic.Bool  // Status was called since the last heartbeat
}

type joinResult struct {
	assignment gateway.Assignment
	err        error
}

type enteredGeneration struct {
	generation gateway.Generation
	leader     string
}

// NewMember implements gateway.Gateway.
func (g *Gateway) NewMember(config gateway.MemberConfig) (gateway.Member, error) {
	client, err := g.newClient()
	if err != nil {
		return nil, err
	}
	return &member{gateway: g, config: config, client: client, cancel: func() {}}, nil
}

func (m *member) Join(metadata []byte) (gateway.Assignment, error) {
	ctx := m.restart()
	m.status.Store(int32(gateway.Lost))
	assignment, err := m.join(ctx, metadata)
	if err == nil {
		m.background.Go(func() { m.keepAlive(ctx, assignment.Generation) })
	}
	return assignment, err
}

func (m *member) StartJoin(metadata []byte) {
	ctx := m.restart()
	m.status.CompareAndSwap(int32(gateway.Stable), int32(gateway.Rebalancing))
	result := make(chan joinResult, 1)
	m.result = result
	m.background.Go(func() {
		assignment, err := m.join(ctx, metadata)
		if result <- (joinResult{assignment, err}); err == nil {
			m.keepAlive(ctx, assignment.Generation)
		}
	})
}

func (m *member) AwaitJoin(timeout time.Duration) (gateway.Assignment, bool, error) {
	var expired <-chan time.Time
	if len(m.result) == 0 {
		if timeout <= 0 {
			return gateway.Assignment{}, false, nil
		}
		expired = time.After(timeout)
	}
	select {
	case r := <-m.result:
		return r.assignment, true, r.err
	case <-expired:
		return gateway.Assignment{}, false, nil
	}
}

func (m *member) Generation() (gateway.Generation, string) {
	if e := m.entered.Load(); e != nil {
		return e.generation, e.leader
	}
	return gateway.Generation{}, ""
}

// restart stops the background goroutine, and returns the context of the next join and its
// heartbeats.
func (m *member) restart() (ctx context.Context) {
	m.stop()
	m.joined = true
	ctx, m.cancel = context.WithCancel(context.Background())
	return ctx
}

func (m *member) stop() {
	m.cancel()
	m.background.Wait()
}

func (m *member) join(ctx context.Context, metadata []byte) (gateway.Assignment, error) {
	g := m.gateway
	// Time out shortly after the session timeout, because waiting for RebalanceTimeout would hide an
	// unresponsive coordinator for minutes. A rebalance takes longer only if a live member is slow.
	// The caller then joins again, which is harmless.
	limited, cancel := context.WithTimeout(g.ctx, m.config.SessionTimeout+g.Timeout/2)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	for {
		assignment, err := m.rebalance(limited, metadata)
		switch {
		case err == nil:
			m.status.Store(int32(gateway.Stable))
			return assignment, nil
		case errors.Is(err, kerr.UnknownMemberID):
			m.id = ""
			m.status.Store(int32(gateway.Lost))
		case errors.Is(err, kerr.MemberIDRequired), errors.Is(err, kerr.RebalanceInProgress),
			errors.Is(err, kerr.IllegalGeneration):
		default:
			return gateway.Assignment{}, g.Wrap("join group "+m.config.Group, classify(err))
		}
	}
}

// rebalance runs one round of JoinGroup and SyncGroup.
func (m *member) rebalance(ctx context.Context, metadata []byte) (a gateway.Assignment, err error) {
	c := &m.config
	joined, err := (&kmsg.JoinGroupRequest{
		Group: c.Group, MemberID: m.id, InstanceID: calls.Nullable(c.InstanceID),
		SessionTimeoutMillis:   int32(c.SessionTimeout.Milliseconds()),
		RebalanceTimeoutMillis: int32(c.RebalanceTimeout.Milliseconds()),
		ProtocolType:           c.ProtocolType,
		Protocols:              []kmsg.JoinGroupRequestProtocol{{Name: c.Protocol, Metadata: metadata}},
	}).RequestWith(ctx, m.client)
	if err != nil {
		return a, err
	}
	if joined.ErrorCode == 0 || joined.ErrorCode == kerr.MemberIDRequired.Code {
		m.id = joined.MemberID
	}
	if joined.ErrorCode != 0 {
		return a, gateway.CodeError(joined.ErrorCode)
	}
	a.Leader = joined.LeaderID == m.id
	a.Generation = gateway.Generation{
		Group: c.Group, MemberID: m.id, InstanceID: c.InstanceID, ID: joined.Generation}
	m.entered.Store(&enteredGeneration{a.Generation, joined.LeaderID})
	request := &kmsg.SyncGroupRequest{
		Group: c.Group, MemberID: m.id, InstanceID: calls.Nullable(c.InstanceID),
		Generation: joined.Generation, ProtocolType: &c.ProtocolType, Protocol: &c.Protocol,
	}
	if a.Leader && !joined.SkipAssignment {
		if request.GroupAssignment, err = m.assign(joined.Members); err != nil {
			return a, err
		}
	}
	synced, err := request.RequestWith(ctx, m.client)
	if err != nil {
		return a, err
	}
	a.Data = synced.MemberAssignment
	return a, gateway.CodeError(synced.ErrorCode)
}

func (m *member) assign(
	joined []kmsg.JoinGroupResponseMember,
) ([]kmsg.SyncGroupRequestGroupAssignment, error) {
	members := make([]gateway.MemberMetadata, len(joined))
	for i, j := range joined {
		members[i] = gateway.MemberMetadata{
			MemberID: j.MemberID, InstanceID: calls.Text(j.InstanceID), Metadata: j.ProtocolMetadata}
	}
	slices.SortFunc(members,
		func(a, b gateway.MemberMetadata) int { return cmp.Compare(a.MemberID, b.MemberID) })
	data, err := m.config.Assign(members)
	if err != nil {
		return nil, err
	}
	assignments := make([]kmsg.SyncGroupRequestGroupAssignment, len(members))
	for i := range members {
		assignments[i].MemberID, assignments[i].MemberAssignment = members[i].MemberID, data[i]
	}
	return assignments, nil
}

func (m *member) Status() gateway.MemberStatus {
	m.polled.Store(true)
	return gateway.MemberStatus(m.status.Load())
}

func (m *member) Leave() {
	m.stop()
	m.status.Store(int32(gateway.Lost))
	defer m.client.Close()
	if !m.joined {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), calls.CloseTimeout)
	defer cancel()
	request := &kmsg.LeaveGroupRequest{Group: m.config.Group, MemberID: m.id,
		Members: []kmsg.LeaveGroupRequestMember{
			{MemberID: m.id, InstanceID: calls.Nullable(m.config.InstanceID)}}}
	_, _ = request.RequestWith(ctx, m.client) // after a failure, the session expires instead
	m.joined = false
}

// keepAlive sends heartbeats. If they end before ctx does, the member is lost.
func (m *member) keepAlive(ctx context.Context, generation gateway.Generation) {
	if m.sendHeartbeats(ctx, generation); ctx.Err() == nil {
		m.status.Store(int32(gateway.Lost))
	}
}

// sendHeartbeats sends heartbeats until ctx is done, the coordinator rejects the member, or Status
// has not been called for RebalanceTimeout.
func (m *member) sendHeartbeats(ctx context.Context, generation gateway.Generation) {
	for lastPoll := time.Now(); wait.Sleep(ctx, m.config.HeartbeatInterval); {
		if m.polled.Swap(false) {
			lastPoll = time.Now()
		} else if time.Since(lastPoll) > m.config.RebalanceTimeout {
			m.gateway.logger.Warn("processing is blocked, so heartbeats stop; look for a slow handler",
				"group", generation.Group, "blocked", time.Since(lastPoll))
			return
		}
		response, err := (&kmsg.HeartbeatRequest{
			Group: generation.Group, Generation: generation.ID,
			MemberID: generation.MemberID, InstanceID: calls.Nullable(generation.InstanceID),
		}).RequestWith(ctx, m.client)
		if err == nil {
			err = gateway.CodeError(response.ErrorCode)
		}
		if errors.Is(err, kerr.RebalanceInProgress) {
			m.status.Store(int32(gateway.Rebalancing))
		} else if err != nil && !calls.Transient(classify(err), 0) {
			return
		}
	}
}
