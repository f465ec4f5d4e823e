package groups

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/netio/wait"
)

// membership sends heartbeats, and routes the assigned partitions to the sessions of their leaders.
type membership struct {
	*worker
	// epoch is the member epoch; 0 joins the group.
	epoch    int32
	assigned map[[16]byte][]int32
	// subscribed is false if the next heartbeat must carry the subscription, which also makes the
	// coordinator repeat the assignment.
	subscribed    bool
	nextHeartbeat time.Time
	// sessions has the brokers for which a session has been started.
	sessions map[int32]bool
}

// run maintains the membership until ctx is done.
func (m *membership) run(ctx context.Context) {
	for ctx.Err() == nil {
		if !time.Now().Before(m.nextHeartbeat) {
			if err := m.heartbeat(ctx); err != nil && ctx.Err() == nil {
				m.handleError(err)
			}
		}
		if !m.isStopping() {
			if err := m.route(ctx); err != nil && ctx.Err() == nil {
				m.handleError(err)
			}
		}
		wait.Sleep(ctx, retryInterval)
		select {
		case <-ctx.Done():
		case <-m.staleRoutes:
		case <-time.After(time.Until(m.nextHeartbeat)):
		}
	}
}

func (m *membership) heartbeat(ctx context.Context) error {
	op := "heartbeat for queue " + m.Queue
	request := kmsg.NewPtrShareGroupHeartbeatRequest()
	request.GroupID, request.MemberID, request.MemberEpoch = m.Queue, m.memberID, m.epoch
	if !m.subscribed {
		request.SubscribedTopicNames = m.Topics
	}
	m.subscribed = false
	response, err := request.RequestWith(ctx, m.client)
	if err != nil {
		return &admin.Error{Op: op, Err: err}
	}
	err = admin.ResponseError(op, response.ErrorCode, response.ErrorMessage)
	if m.epoch != 0 &&
		(errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.FencedMemberEpoch)) {
		m.epoch = 0
		return nil
	}
	if err != nil {
		return err
	}
	m.epoch, m.subscribed = response.MemberEpoch, true
	if response.Assignment != nil {
		m.assigned = map[[16]byte][]int32{}
		for _, topic := range response.Assignment.TopicPartitions {
			m.assigned[topic.TopicID] = topic.Partitions
		}
	}
	// Without an assignment, leave nextHeartbeat in the past. The member then polls for an assignment
	// every retryInterval, and so starts work sooner.
	if len(m.assigned) > 0 {
		interval := time.Duration(response.HeartbeatIntervalMillis) * time.Millisecond
		m.nextHeartbeat = time.Now().Add(interval)
	}
	return nil
}

// route looks up the leaders of the assigned partitions and starts the missing sessions.
func (m *membership) route(ctx context.Context) (failed error) {
	request := kmsg.NewPtrMetadataRequest()
	for _, topic := range m.Topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	response, err := request.RequestWith(ctx, m.client)
	if err != nil {
		return &admin.Error{Op: "fetch metadata", Err: err}
	}
	routes := map[int32][]partition{}
	for _, topic := range response.Topics {
		name := *cmp.Or(topic.Topic, new(""))
		failed = cmp.Or(failed, admin.ResponseError("topic "+name, topic.ErrorCode, nil))
		for _, p := range topic.Partitions {
			switch {
			case !slices.Contains(m.assigned[topic.TopicID], p.Partition):
			case p.Leader < 0:
				failed = cmp.Or[error](failed, &admin.Error{Op: "topic " + name, Err: kerr.LeaderNotAvailable})
			default:
				routes[p.Leader] = append(routes[p.Leader], partition{name, topic.TopicID, p.Partition})
			}
		}
	}
	m.mutex.Lock()
	m.routes = routes
	m.mutex.Unlock()
	for leader := range routes {
		if !m.sessions[leader] {
			m.sessions[leader] = true
			m.running.Go(newShareSession(m.worker, leader).run) // runs until stop is called and its jobs end
		}
	}
	return failed
}

func (m *membership) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	request := kmsg.NewPtrShareGroupHeartbeatRequest()
	request.GroupID, request.MemberID, request.MemberEpoch = m.Queue, m.memberID, -1
	_, _ = request.RequestWith(ctx, m.client) // on failure, the session timeout removes the member
}
