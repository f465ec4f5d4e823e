package calls

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic" //tidy:allow banned-import in production, background tasks are goroutines
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
)

// member implements gateway.Member.
type member struct {
	client             *Client
	config             gateway.MemberConfig
	logger             *slog.Logger
	stoppable, lasting Transport
	joined             bool // Join was called, so the coordinator may know this member
	joining            Task // of the latest StartJoin

	// While joining runs, only it uses these fields.
	id         string
	heartbeats Task
	assignment gateway.Assignment // the result of StartJoin
	err        error

	entered atomic.Pointer[enteredGeneration]
	status  atomic.Int32 // a gateway.MemberStatus
	polled  atomic.Bool  // Status was called since the last heartbeat
}

type enteredGeneration struct {
	generation gateway.Generation
	leader     string
}

// NewMember returns a member that joins on stoppable, which ends when the process is asked to stop.
// It sends heartbeats and leaves on lasting, which does not end.
func (c *Client) NewMember(
	config gateway.MemberConfig, stoppable, lasting Transport, logger *slog.Logger,
) gateway.Member {
	return &member{client: c, config: config, logger: logger, stoppable: stoppable, lasting: lasting}
}

// Join implements gateway.Member.
func (m *member) Join(metadata []byte) (gateway.Assignment, error) {
	m.stop()
	m.joined = true
	m.status.Store(int32(gateway.Lost))
	return m.join(m.stoppable, metadata)
}

// StartJoin implements gateway.Member.
func (m *member) StartJoin(metadata []byte) {
	m.stop()
	m.joined = true
	m.status.CompareAndSwap(int32(gateway.Stable), int32(gateway.Rebalancing))
	m.joining = m.stoppable.Go("join", func(t Transport) {
		m.assignment, m.err = m.join(t, metadata)
	})
}

// AwaitJoin implements gateway.Member.
func (m *member) AwaitJoin(timeout time.Duration) (gateway.Assignment, bool, error) {
	if !m.joining.Wait(timeout) {
		return gateway.Assignment{}, false, nil
	}
	return m.assignment, true, m.err
}

// Generation implements gateway.Member.
func (m *member) Generation() (gateway.Generation, string) {
	if e := m.entered.Load(); e != nil {
		return e.generation, e.leader
	}
	return gateway.Generation{}, ""
}

// stop ends the background tasks. The join goes first, because it may start the heartbeats.
func (m *member) stop() {
	if m.joining != nil {
		m.joining.Stop()
	}
	if m.heartbeats != nil {
		m.heartbeats.Stop()
	}
}

// join starts the heartbeats if it succeeds.
func (m *member) join(t Transport, metadata []byte) (gateway.Assignment, error) {
	// Time out shortly after the session timeout, because waiting for RebalanceTimeout would hide an
	// unresponsive coordinator for minutes. A rebalance takes longer only if a live member is slow.
	// The caller then joins again, which is harmless.
	limited, release := t.WithTimeout(m.config.SessionTimeout + m.client.Timeout/2)
	defer release()
	for {
		assignment, err := m.rebalance(limited, metadata)
		switch {
		case err == nil:
			m.status.Store(int32(gateway.Stable))
			m.heartbeats = m.lasting.Go("heartbeat",
				func(t Transport) { m.keepAlive(t, assignment.Generation) })
			return assignment, nil
		case errors.Is(err, kerr.UnknownMemberID):
			m.id = ""
			m.status.Store(int32(gateway.Lost))
		case errors.Is(err, kerr.MemberIDRequired), errors.Is(err, kerr.RebalanceInProgress),
			errors.Is(err, kerr.IllegalGeneration):
		default:
			err = m.client.Wrap("join group "+m.config.Group, gateway.Classify(err))
			return gateway.Assignment{}, err
		}
	}
}

// rebalance runs one round of JoinGroup and SyncGroup.
func (m *member) rebalance(t Transport, metadata []byte) (a gateway.Assignment, err error) {
	c := &m.config
	joined, err := send[*kmsg.JoinGroupResponse](t, &kmsg.JoinGroupRequest{
		Group: c.Group, MemberID: m.id, InstanceID: Nullable(c.InstanceID),
		SessionTimeoutMillis:   int32(c.SessionTimeout.Milliseconds()),
		RebalanceTimeoutMillis: int32(c.RebalanceTimeout.Milliseconds()),
		ProtocolType:           c.ProtocolType,
		Protocols:              []kmsg.JoinGroupRequestProtocol{{Name: c.Protocol, Metadata: metadata}},
	})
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
		Group: c.Group, MemberID: m.id, InstanceID: Nullable(c.InstanceID),
		Generation: joined.Generation, ProtocolType: &c.ProtocolType, Protocol: &c.Protocol,
	}
	if a.Leader && !joined.SkipAssignment {
		if request.GroupAssignment, err = m.assign(joined.Members); err != nil {
			return a, err
		}
	}
	synced, err := send[*kmsg.SyncGroupResponse](t, request)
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
			MemberID: j.MemberID, InstanceID: Text(j.InstanceID), Metadata: j.ProtocolMetadata}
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

// Status implements gateway.Member.
func (m *member) Status() gateway.MemberStatus {
	m.polled.Store(true)
	return gateway.MemberStatus(m.status.Load())
}

// Leave implements gateway.Member.
func (m *member) Leave() {
	m.stop()
	m.status.Store(int32(gateway.Lost))
	if !m.joined {
		return
	}
	t, release := m.lasting.WithTimeout(CloseTimeout)
	defer release()
	request := &kmsg.LeaveGroupRequest{Group: m.config.Group, MemberID: m.id,
		Members: []kmsg.LeaveGroupRequestMember{
			{MemberID: m.id, InstanceID: Nullable(m.config.InstanceID)}}}
	_, _ = t.Send(nil, request) // after a failure, the session expires instead
	m.joined = false
}

// keepAlive sends heartbeats. If they end before t does, the member is lost.
func (m *member) keepAlive(t Transport, generation gateway.Generation) {
	m.sendHeartbeats(t, generation)
	if !t.Ended() {
		m.status.Store(int32(gateway.Lost))
	}
}

// sendHeartbeats sends heartbeats until t ends, the coordinator rejects the member, or Status
// has not been called for RebalanceTimeout.
func (m *member) sendHeartbeats(t Transport, generation gateway.Generation) {
	for lastPoll := t.Now(); t.Sleep(m.config.HeartbeatInterval); {
		if m.polled.Swap(false) {
			lastPoll = t.Now()
		} else if blocked := t.Now().Sub(lastPoll); blocked > m.config.RebalanceTimeout {
			m.logger.Warn("processing is blocked, so heartbeats stop; look for a slow handler",
				"group", generation.Group, "blocked", blocked)
			return
		}
		response, err := send[*kmsg.HeartbeatResponse](t, &kmsg.HeartbeatRequest{
			Group: generation.Group, Generation: generation.ID,
			MemberID: generation.MemberID, InstanceID: Nullable(generation.InstanceID),
		})
		if err == nil {
			err = gateway.CodeError(response.ErrorCode)
		}
		if errors.Is(err, kerr.RebalanceInProgress) {
			m.status.Store(int32(gateway.Rebalancing))
		} else if err != nil && !Transient(err, 0) {
			return
		}
	}
}
