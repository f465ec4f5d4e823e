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
	"odradek/internal/gateway"
)

// member implements gateway.Member. It has its own client, so that no other request delays a
// heartbeat.
type member struct {
	gateway *Gateway
	config  gateway.MemberConfig
	client  *kgo.Client
	id      string
	joined  bool // Join was called, so the coordinator may know this member

	cancelHeartbeats context.CancelFunc
	heartbeats       sync.WaitGroup
	status           atomic.Int32 // a gateway.MemberStatus
	polled           atomic.Bool  // Status was called since the last heartbeat
}

// NewMember implements gateway.Gateway.
func (g *Gateway) NewMember(config gateway.MemberConfig) (gateway.Member, error) {
	client, err := g.newClient()
	if err != nil {
		return nil, err
	}
	return &member{gateway: g, config: config, client: client, cancelHeartbeats: func() {}}, nil
}

func (m *member) Join(metadata []byte) (gateway.Assignment, error) {
	m.stopHeartbeats()
	m.joined = true
	g := m.gateway
	// Time out shortly after the session timeout, because waiting for RebalanceTimeout would hide an
	// unresponsive coordinator for minutes. A rebalance takes longer only if a live member is slow.
	// The caller then joins again, which is harmless.
	ctx, cancel := context.WithTimeout(g.ctx, m.config.SessionTimeout+g.callTimeout/2)
	defer cancel()
	for {
		assignment, err := m.rebalance(ctx, metadata)
		switch {
		case err == nil:
			m.startHeartbeats(assignment.Generation)
			return assignment, nil
		case errors.Is(err, kerr.UnknownMemberID):
			m.id = ""
		case errors.Is(err, kerr.MemberIDRequired), errors.Is(err, kerr.RebalanceInProgress),
			errors.Is(err, kerr.IllegalGeneration):
		default:
			return gateway.Assignment{}, g.wrap("join group "+m.config.Group, classify(err))
		}
	}
}

// rebalance runs one round of JoinGroup and SyncGroup.
func (m *member) rebalance(ctx context.Context, metadata []byte) (a gateway.Assignment, err error) {
	c := &m.config
	joined, err := (&kmsg.JoinGroupRequest{
		Group: c.Group, MemberID: m.id, InstanceID: nullable(c.InstanceID),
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
	request := &kmsg.SyncGroupRequest{
		Group: c.Group, MemberID: m.id, InstanceID: nullable(c.InstanceID),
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
			MemberID: j.MemberID, InstanceID: text(j.InstanceID), Metadata: j.ProtocolMetadata}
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
	m.stopHeartbeats()
	defer m.client.Close()
	if !m.joined {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	request := &kmsg.LeaveGroupRequest{Group: m.config.Group, MemberID: m.id,
		Members: []kmsg.LeaveGroupRequestMember{
			{MemberID: m.id, InstanceID: nullable(m.config.InstanceID)}}}
	_, _ = request.RequestWith(ctx, m.client) // after a failure, the session expires instead
	m.joined = false
}

func (m *member) startHeartbeats(generation gateway.Generation) {
	ctx, cancel := context.WithCancel(context.Background())
	m.cancelHeartbeats = cancel
	m.status.Store(int32(gateway.Stable))
	m.heartbeats.Go(func() {
		m.sendHeartbeats(ctx, generation)
		m.status.Store(int32(gateway.Lost))
	})
}

func (m *member) stopHeartbeats() {
	m.cancelHeartbeats()
	m.heartbeats.Wait()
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
			MemberID: generation.MemberID, InstanceID: nullable(generation.InstanceID),
		}).RequestWith(ctx, m.client)
		if err == nil {
			err = gateway.CodeError(response.ErrorCode)
		}
		if errors.Is(err, kerr.RebalanceInProgress) {
			m.status.Store(int32(gateway.Rebalancing))
		} else if err != nil && !transient(classify(err), 0) {
			return
		}
	}
}
