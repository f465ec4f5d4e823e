package gateway

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/client/gateway"
	"odradek/sim/client"
)

// These durations are short, so that clients recover many times in a run of a few seconds.
const (
	requestTimeout = 500 * time.Millisecond
	backoffMin     = 5 * time.Millisecond
	backoffMax     = 100 * time.Millisecond
	// unknownTopicTimeout is how long a topic must be missing before that is a permanent error.
	unknownTopicTimeout = 15 * time.Second
)

var errTimeout = errors.New("request timed out")

// router sends requests to leaders and coordinators. Unlike client.Client, it can be shared by
// tasks, because each request has exclusive use of a connection.
type router struct {
	options   client.Options
	bootstrap []env.Address
	next      int // round-robin index into the bootstrap addresses
	// idle holds the unused connections to each address. There are at most as many per address as
	// there are tasks.
	idle         map[env.Address][]*client.Conn
	leaders      map[gateway.TopicPartition]leader
	missingSince map[gateway.TopicPartition]kafka.Instant
	coordinators map[coordinatorKey]env.Address
}

// leader is a partition's cached leader. After an error its address is empty.
type leader struct {
	address env.Address
	topicID [16]byte
	epoch   int32
}

// coordinatorKey holds the key type and the key of a FindCoordinator request.
type coordinatorKey struct {
	kind int8
	name string
}

func groupKey(group string) coordinatorKey    { return coordinatorKey{0, group} }
func transactionKey(id string) coordinatorKey { return coordinatorKey{1, id} }

func newRouter(bootstrap []env.Address, o client.Options) router {
	return router{options: o, bootstrap: bootstrap, idle: map[env.Address][]*client.Conn{},
		leaders:      map[gateway.TopicPartition]leader{},
		missingSince: map[gateway.TopicPartition]kafka.Instant{},
		coordinators: map[coordinatorKey]env.Address{}}
}

// call sends one request and waits for its response, of type R.
func call[R kmsg.Response](t *task.Task, r *router, to env.Address, q kmsg.Request) (R, error) {
	var none R
	conn, err := r.connect(t, to)
	if err != nil {
		return none, err
	}
	timeout := requestTimeout
	switch q := q.(type) {
	case *kmsg.FetchRequest:
		timeout += time.Duration(q.MaxWaitMillis) * time.Millisecond
	case *kmsg.JoinGroupRequest:
		timeout += time.Duration(q.RebalanceTimeoutMillis) * time.Millisecond
	case *kmsg.SyncGroupRequest:
		timeout += callTimeout // the group leader may send other requests while assigning
	}
	response, err := conn.Send(q, true).Await(t, t.Now().Plus(timeout))
	if err != nil {
		conn.Close()
		for _, other := range r.idle[to] {
			other.Close() // the idle connections may be half-open too
		}
		return none, fmt.Errorf("%s to %s: %w", kmsg.NameForKey(q.Key()), to, err)
	}
	r.idle[to] = append(r.idle[to], conn)
	return response.(R), nil
}

func (r *router) connect(t *task.Task, to env.Address) (*client.Conn, error) {
	for last := len(r.idle[to]) - 1; last >= 0; last-- {
		conn := r.idle[to][last]
		if r.idle[to] = r.idle[to][:last]; conn.Err() == nil {
			return conn, nil
		}
	}
	return client.Dial(t, r.options, to, t.Now().Plus(requestTimeout/2))
}

// anyBroker returns each bootstrap address in turn.
func (r *router) anyBroker() env.Address {
	r.next++
	return r.bootstrap[r.next%len(r.bootstrap)]
}

// callCoordinator is like call, but sends the request to the coordinator for key. code extracts the
// response's error code, which is returned as an error.
func callCoordinator[R kmsg.Response](t *task.Task, r *router, key coordinatorKey, q kmsg.Request,
	code func(R) int16) (response R, err error) {
	if r.coordinators[key] == "" {
		found, err := call[*kmsg.FindCoordinatorResponse](t, r, r.anyBroker(),
			&kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: key.kind,
				CoordinatorKey: key.name})
		if err == nil {
			err = gateway.CodeError(found.ErrorCode)
		}
		if err != nil {
			return response, err
		}
		r.coordinators[key] = address(found.Host, found.Port)
	}
	if response, err = call[R](t, r, r.coordinators[key], q); err == nil {
		err = gateway.CodeError(code(response))
	}
	if transient(err) && !errors.Is(err, kerr.ConcurrentTransactions) {
		delete(r.coordinators, key)
	}
	return response, err
}

// metadata fetches the metadata of all topics and caches the leaders. It ignores a leader whose
// epoch is older than the cached epoch (KIP-320).
func (r *router) metadata(t *task.Task) (*kmsg.MetadataResponse, error) {
	m, err := call[*kmsg.MetadataResponse](t, r, r.anyBroker(), &kmsg.MetadataRequest{Version: 12})
	if err != nil {
		return nil, err
	}
	addresses := map[int32]env.Address{}
	for _, b := range m.Brokers {
		addresses[b.NodeID] = address(b.Host, b.Port)
	}
	for _, topic := range m.Topics {
		for _, part := range topic.Partitions {
			p := gateway.TopicPartition{Topic: *topic.Topic, Partition: part.Partition}
			delete(r.missingSince, p)
			if old := r.leaders[p]; old.topicID != topic.TopicID || old.epoch <= part.LeaderEpoch {
				r.leaders[p] = leader{addresses[part.Leader], topic.TopicID, part.LeaderEpoch}
			}
		}
	}
	return m, nil
}

// leader returns the leader of p, and fetches metadata if none is cached.
func (r *router) leader(t *task.Task, p gateway.TopicPartition) (leader, error) {
	if l := r.leaders[p]; l.address != "" {
		return l, nil
	}
	m, err := r.metadata(t)
	if l := r.leaders[p]; err != nil || l.address != "" {
		return l, err
	}
	if p.Partition < describe(m, p.Topic).Partitions {
		return leader{}, kerr.LeaderNotAvailable
	}
	if since, missing := r.missingSince[p]; !missing {
		r.missingSince[p] = t.Now()
	} else if t.Now().Since(since) > unknownTopicTimeout {
		return leader{}, fmt.Errorf("%v: %w", p, gateway.ErrUnknownTopic)
	}
	return leader{}, kerr.UnknownTopicOrPartition
}

// check invalidates the cached leader of p if err is not nil, and returns err annotated with p.
func (r *router) check(p gateway.TopicPartition, err error) error {
	if err == nil {
		return nil
	}
	l := r.leaders[p]
	l.address = ""
	r.leaders[p] = l
	return partitionError{fmt.Errorf("%v: %w", p, err), p}
}

// partitionError implements gateway.PartitionError.
type partitionError struct {
	error
	partition gateway.TopicPartition
}

func (e partitionError) Unwrap() error                     { return e.error }
func (e partitionError) Partition() gateway.TopicPartition { return e.partition }

func describe(m *kmsg.MetadataResponse, name string) gateway.Topic {
	for _, t := range m.Topics {
		if *t.Topic == name {
			return gateway.Topic{Name: name, ID: t.TopicID, Partitions: int32(len(t.Partitions))}
		}
	}
	return gateway.Topic{Name: name}
}

func address(host string, port int32) env.Address {
	return env.Address(fmt.Sprintf("%s:%d", host, port))
}

// retry repeats attempt with exponential backoff while its error is transient, until the deadline.
func retry(t *task.Task, deadline kafka.Instant, attempt func() error) error {
	for backoff := backoffMin; ; backoff = min(2*backoff, backoffMax) {
		if err := attempt(); !transient(err) || t.Now().Plus(backoff) > deadline {
			return err
		}
		t.Sleep(backoff)
	}
}

// transient reports whether the same request may succeed later.
func transient(err error) bool {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Retriable || code == kerr.ConcurrentTransactions
	}
	return gateway.Retriable(err)
}

func millis(d time.Duration) int32 { return int32(d.Milliseconds()) }
