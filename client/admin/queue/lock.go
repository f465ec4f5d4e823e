package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

// ErrRedriveRunning means that another redrive of the queue is running, or was killed seconds ago.
var ErrRedriveRunning = errors.New("another redrive of the queue is running")

const (
	// lockSession is the session timeout of the lock, and so the time until a killed process loses it.
	// It is the default minimum that brokers accept. If a broker rejects it, join doubles it, up to
	// lockSessionMax.
	lockSession    = 6 * time.Second
	lockSessionMax = 5 * time.Minute
	// lockHeartbeat is the interval between heartbeats, and the timeout of releasing the lock.
	lockHeartbeat = time.Second
	lockProtocol  = "odradek-redrive"
)

// lock makes the caller the only member of a classic group, or returns ErrRedriveRunning. Each
// caller joins with a unique protocol name, and a coordinator rejects a member that shares no
// protocol with the existing members.
//
// Exactly-once delivery does not depend on the lock, so losing it is not an error. The lock only
// keeps a second redrive from fencing the first. Fencing would abort a transaction, and
// read_uncommitted consumers would receive its jobs twice.
func (c *Client) lock(ctx context.Context, group string) (unlock func(), err error) {
	instance := rand.Text()
	held, release := context.WithCancel(context.WithoutCancel(ctx))
	joined, done := make(chan error, 1), make(chan struct{})
	go func() { // exits on unlock
		defer close(done)
		member, err := c.join(held, group, instance)
		if joined <- err; err == nil {
			c.heartbeat(held, group, instance, member)
		}
	}()
	unlock = func() {
		release()
		<-done
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockHeartbeat)
		defer cancel()
		request := kmsg.NewPtrLeaveGroupRequest()
		request.Group, request.Members = group, []kmsg.LeaveGroupRequestMember{{InstanceID: &instance}}
		_, _ = request.RequestWith(ctx, c.kafka) // on failure, the session timeout frees the lock
	}
	if err := c.awaitMember(ctx, group, instance, joined); err != nil {
		unlock()
		if errors.Is(err, kerr.InconsistentGroupProtocol) {
			return nil, ErrRedriveRunning
		}
		return nil, wrap("join group "+group, err)
	}
	return unlock, nil
}

// awaitMember returns once the group lists the instance as a member. It does not wait for the
// JoinGroup response, which is delayed by group.initial.rebalance.delay.ms.
func (c *Client) awaitMember(
	ctx context.Context, group, instance string, joined <-chan error,
) error {
	isMember := func(m kadm.DescribedGroupMember) bool {
		return m.InstanceID != nil && *m.InstanceID == instance
	}
	for {
		select {
		case err := <-joined:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryInterval):
		}
		groups, _ := c.adm.DescribeGroups(ctx, group) // errors arrive on joined instead
		if slices.ContainsFunc(groups[group].Members, isMember) {
			return nil
		}
	}
}

func (c *Client) join(
	ctx context.Context, group, instance string,
) (member *kmsg.JoinGroupResponse, err error) {
	request := kmsg.NewPtrJoinGroupRequest()
	request.Group, request.InstanceID, request.ProtocolType = group, &instance, lockProtocol
	request.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: instance}}
	for session := lockSession; session < lockSessionMax; session *= 2 {
		request.SessionTimeoutMillis = int32(session.Milliseconds())
		request.RebalanceTimeoutMillis = request.SessionTimeoutMillis
		err = retry(ctx, func() (err error) {
			if member, err = request.RequestWith(ctx, c.kafka); err != nil {
				return err
			}
			return kerr.ErrorForCode(member.ErrorCode)
		})
		if !errors.Is(err, kerr.InvalidSessionTimeout) {
			break
		}
	}
	return member, err
}

// heartbeat keeps a member in its group until ctx ends. It ignores errors; see lock.
func (c *Client) heartbeat(
	ctx context.Context, group, instance string, member *kmsg.JoinGroupResponse,
) {
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.InstanceID = group, &instance
	sync.MemberID, sync.Generation = member.MemberID, member.Generation
	sync.ProtocolType, sync.Protocol = member.ProtocolType, member.Protocol
	_, _ = sync.RequestWith(ctx, c.kafka)
	for wait.Sleep(ctx, lockHeartbeat) {
		request := kmsg.NewPtrHeartbeatRequest()
		request.Group, request.InstanceID = group, &instance
		request.MemberID, request.Generation = member.MemberID, member.Generation
		_, _ = request.RequestWith(ctx, c.kafka)
	}
}
