package cases

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

const (
	// rawFrameMax limits the size of a response. The leader's JoinGroup response lists all members.
	rawFrameMax = 64 << 20
	// rawHeartbeatInterval is the delay between classic heartbeats, and before a retry.
	rawHeartbeatInterval = time.Second
	// rawTimeout is the session and rebalance timeout. It is long so that no member expires on a busy
	// machine.
	rawTimeout = 5 * time.Minute
)

// rawConnection sends one request at a time, and uses far less memory than a full client.
type rawConnection struct {
	conn          net.Conn
	formatter     *kmsg.RequestFormatter
	correlationID int32
}

func dialRaw(ctx context.Context, address string) (*rawConnection, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &rawConnection{conn: conn,
		formatter: kmsg.NewRequestFormatter(kmsg.FormatterClientID("conformance"))}, nil
}

// roundTrip sends a request, whose version must be set, and returns its response.
func (c *rawConnection) roundTrip(request kmsg.Request) (kmsg.Response, error) {
	c.correlationID++
	if _, err := c.conn.Write(c.formatter.AppendRequest(nil, request, c.correlationID)); err != nil {
		return nil, err
	}
	head := make([]byte, 8)
	if _, err := io.ReadFull(c.conn, head); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head)
	if size < 4 || size > rawFrameMax || int32(binary.BigEndian.Uint32(head[4:])) != c.correlationID {
		return nil, fmt.Errorf("a response of %d bytes begins with % x", size, head[4:])
	}
	body := make([]byte, size-4)
	if _, err := io.ReadFull(c.conn, body); err != nil {
		return nil, err
	}
	response := request.ResponseKind()
	response.SetVersion(request.GetVersion())
	if response.IsFlexible() {
		if len(body) == 0 || body[0] != 0 {
			return nil, errors.New("the response header has tagged fields or is truncated")
		}
		body = body[1:]
	}
	return response, response.ReadFrom(body)
}

// rawGroup is a group whose members run the group protocol but consume nothing.
type rawGroup struct {
	group, topic string
	partitions   int
	lock         sync.Mutex
	// states is indexed by member. The zero value means that the member has not joined yet.
	states []rawState
}

// rawState is a member's view of its assignment.
type rawState struct {
	generation int32 // the member epoch in the consumer protocol
	owned      []int32
}

func newRawGroup(group, topic string, partitions, members int) *rawGroup {
	return &rawGroup{group: group, topic: topic, partitions: partitions,
		states: make([]rawState, members)}
}

func (g *rawGroup) setState(member int, to rawState) {
	g.lock.Lock()
	defer g.lock.Unlock()
	g.states[member] = to
}

// checkStable returns an error unless all members are in the same generation and each partition has
// exactly one owner.
func (g *rawGroup) checkStable() error {
	g.lock.Lock()
	defer g.lock.Unlock()
	owners := make([]int, g.partitions)
	owned, same := 0, 0
	for _, state := range g.states {
		if state.generation > 0 && state.generation == g.states[0].generation {
			same++
		}
		for _, partition := range state.owned {
			owners[partition]++
			owned++
		}
	}
	if same < len(g.states) || owned < g.partitions {
		return fmt.Errorf("%d of %d members are in generation %d, and own %d of %d partitions",
			same, len(g.states), g.states[0].generation, owned, g.partitions)
	}
	for partition, count := range owners {
		if count != 1 {
			return fmt.Errorf("partition %d has %d owners", partition, count)
		}
	}
	return nil
}

// rawProtocol runs a member on a connection until ctx is done.
type rawProtocol func(ctx context.Context, g *rawGroup, c *rawConnection, member int) error

// coordinatorUnavailable reports whether the member should retry until the coordinator is ready.
func coordinatorUnavailable(err error) bool {
	return errors.Is(err, kerr.CoordinatorNotAvailable) ||
		errors.Is(err, kerr.CoordinatorLoadInProgress) || errors.Is(err, kerr.NotCoordinator)
}

// rawClassic runs a member with the classic protocol. It can act as the group leader.
func rawClassic(ctx context.Context, g *rawGroup, c *rawConnection, member int) error {
	id := ""
	for ctx.Err() == nil {
		joined, err := g.join(c, &id)
		if err != nil {
			return err
		}
		assignment, err := g.sync(c, joined)
		if errors.Is(err, kerr.RebalanceInProgress) {
			continue
		} else if err != nil {
			return err
		}
		state := rawState{generation: joined.Generation}
		for _, t := range assignment.Topics {
			state.owned = append(state.owned, t.Partitions...)
		}
		g.setState(member, state)
		for err == nil && ctx.Err() == nil {
			wait.Sleep(ctx, rawHeartbeatInterval)
			beat := kmsg.NewPtrHeartbeatRequest()
			beat.Version = 4
			beat.Group, beat.MemberID, beat.Generation = g.group, id, joined.Generation
			response, sendErr := c.roundTrip(beat)
			if sendErr != nil {
				return sendErr
			}
			err = kerr.ErrorForCode(response.(*kmsg.HeartbeatResponse).ErrorCode)
		}
		if err != nil && !errors.Is(err, kerr.RebalanceInProgress) {
			return fmt.Errorf("heartbeat: %w", err)
		}
	}
	return nil
}

// join sends JoinGroup until it succeeds. A new member first receives its ID with
// MEMBER_ID_REQUIRED.
func (g *rawGroup) join(c *rawConnection, id *string) (*kmsg.JoinGroupResponse, error) {
	metadata := kmsg.NewConsumerMemberMetadata()
	metadata.Topics = []string{g.topic}
	request := kmsg.NewPtrJoinGroupRequest()
	request.Version = 7
	request.Group, request.ProtocolType = g.group, "consumer"
	request.SessionTimeoutMillis = int32(rawTimeout.Milliseconds())
	request.RebalanceTimeoutMillis = int32(rawTimeout.Milliseconds())
	protocol := kmsg.NewJoinGroupRequestProtocol()
	protocol.Name, protocol.Metadata = "range", metadata.AppendTo(nil)
	request.Protocols = append(request.Protocols, protocol)
	for {
		request.MemberID = *id
		response, err := c.roundTrip(request)
		if err != nil {
			return nil, err
		}
		joined := response.(*kmsg.JoinGroupResponse)
		err = kerr.ErrorForCode(joined.ErrorCode)
		switch {
		case err == nil:
			*id = joined.MemberID
			return joined, nil
		case errors.Is(err, kerr.MemberIDRequired):
			*id = joined.MemberID
		case coordinatorUnavailable(err):
			time.Sleep(rawHeartbeatInterval)
		default:
			return nil, fmt.Errorf("join: %w", err)
		}
	}
}

// sync sends SyncGroup and returns the member's assignment. The leader assigns the partitions
// round-robin.
func (g *rawGroup) sync(
	c *rawConnection, joined *kmsg.JoinGroupResponse,
) (assignment kmsg.ConsumerMemberAssignment, err error) {
	request := kmsg.NewPtrSyncGroupRequest()
	request.Version = 5
	request.Group, request.Generation, request.MemberID = g.group, joined.Generation, joined.MemberID
	request.ProtocolType, request.Protocol = joined.ProtocolType, joined.Protocol
	if joined.LeaderID == joined.MemberID {
		for i, m := range joined.Members {
			topic := kmsg.NewConsumerMemberAssignmentTopic()
			topic.Topic = g.topic
			for partition := i; partition < g.partitions; partition += len(joined.Members) {
				topic.Partitions = append(topic.Partitions, int32(partition))
			}
			whole := kmsg.NewConsumerMemberAssignment()
			whole.Topics = append(whole.Topics, topic)
			one := kmsg.NewSyncGroupRequestGroupAssignment()
			one.MemberID, one.MemberAssignment = m.MemberID, whole.AppendTo(nil)
			request.GroupAssignment = append(request.GroupAssignment, one)
		}
	}
	response, err := c.roundTrip(request)
	if err != nil {
		return assignment, err
	}
	synced := response.(*kmsg.SyncGroupResponse)
	if err := kerr.ErrorForCode(synced.ErrorCode); err != nil {
		return assignment, fmt.Errorf("sync: %w", err)
	}
	return assignment, assignment.ReadFrom(synced.MemberAssignment)
}

// rawConsumer runs a member with the consumer protocol (KIP-848). It acknowledges each assignment
// immediately.
func rawConsumer(ctx context.Context, g *rawGroup, c *rawConnection, member int) error {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version = 1
	request.Group, request.MemberID = g.group, fmt.Sprintf("raw-member-%06d", member)
	request.RebalanceTimeoutMillis = int32(rawTimeout.Milliseconds())
	request.SubscribedTopicNames = []string{g.topic}
	request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	var state rawState
	for ctx.Err() == nil {
		response, err := c.roundTrip(request)
		if err != nil {
			return err
		}
		beat := response.(*kmsg.ConsumerGroupHeartbeatResponse)
		if err := kerr.ErrorForCode(beat.ErrorCode); coordinatorUnavailable(err) {
			wait.Sleep(ctx, rawHeartbeatInterval)
			continue
		} else if err != nil {
			return fmt.Errorf("heartbeat of epoch %d: %w", request.MemberEpoch, err)
		}
		// Later heartbeats carry only the fields that changed.
		request.MemberEpoch, request.RebalanceTimeoutMillis = beat.MemberEpoch, -1
		request.SubscribedTopicNames, request.Topics = nil, nil
		state.generation = beat.MemberEpoch
		if beat.Assignment != nil {
			request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
			state.owned = nil
			for _, t := range beat.Assignment.Topics {
				topic := kmsg.NewConsumerGroupHeartbeatRequestTopic()
				topic.TopicID, topic.Partitions = t.TopicID, t.Partitions
				request.Topics = append(request.Topics, topic)
				state.owned = append(state.owned, t.Partitions...)
			}
		}
		g.setState(member, state)
		if beat.Assignment == nil {
			wait.Sleep(ctx, time.Duration(beat.HeartbeatIntervalMillis)*time.Millisecond)
		}
	}
	return nil
}
