package gateway

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/netio/wait"
	"odradek/sim/client"
)

// These durations are short, so that clients recover many times in a run of a few seconds.
const (
	requestTimeout = 500 * time.Millisecond
	callTimeout    = 2 * time.Second
	backoffMin     = 5 * time.Millisecond
	backoffMax     = 100 * time.Millisecond
	// unknownTopicTimeout is how long a topic must be missing before that is a permanent error.
	unknownTopicTimeout = 15 * time.Second
)

var errTimeout = errors.New("request timed out")

// router holds a gateway's connections, and the leaders and coordinators that it knows. Unlike
// client.Client, it can be shared by tasks, because each request has exclusive use of a connection.
type router struct {
	options   client.Options
	bootstrap []env.Address
	next      int // round-robin index into the bootstrap addresses
	// idle holds the unused connections to each address. There are at most as many per address as
	// there are tasks.
	idle         map[env.Address][]*client.Conn
	leaders      map[gateway.TopicPartition]leader
	reported     map[gateway.TopicPartition]report
	missingSince map[gateway.TopicPartition]kafka.Instant
	coordinators map[coordinatorKey]env.Address
}

// leader is a partition's cached leader. After an error its address is empty.
type leader struct {
	address env.Address
	topicID [16]byte
	epoch   int32
}

// report is the leader that the latest metadata names, which may be a deposed one.
type report struct {
	address env.Address // empty if the partition has no leader
	expiry  kafka.Instant
}

// coordinatorKey holds the key type and the key of a FindCoordinator request.
type coordinatorKey struct {
	kind int8
	name string
}

func newRouter(bootstrap []env.Address, o client.Options) router {
	return router{options: o, bootstrap: bootstrap, idle: map[env.Address][]*client.Conn{},
		leaders:      map[gateway.TopicPartition]leader{},
		reported:     map[gateway.TopicPartition]report{},
		missingSince: map[gateway.TopicPartition]kafka.Instant{},
		coordinators: map[coordinatorKey]env.Address{}}
}

// call sends one request and waits for its response, of type R.
func call[R kmsg.Response](t *transport, to env.Address, q kmsg.Request) (R, error) {
	var none R
	g, r := t.gateway, &t.gateway.router
	if t.Ended() {
		return none, errTimeout
	}
	conn, err := r.connect(t, to)
	if err != nil {
		return none, err
	}
	if t.Ended() {
		conn.Close()
		return none, errTimeout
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
	g.inFlight = append(g.inFlight, flight{t, conn})
	response, err := conn.Send(q, true).Await(t.task, t.after(timeout))
	g.inFlight = slices.DeleteFunc(g.inFlight, func(f flight) bool { return f.conn == conn })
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

func (r *router) connect(t *transport, to env.Address) (*client.Conn, error) {
	for last := len(r.idle[to]) - 1; last >= 0; last-- {
		conn := r.idle[to][last]
		if r.idle[to] = r.idle[to][:last]; conn.Err() == nil {
			return conn, nil
		}
	}
	return client.Dial(t.task, r.options, to, t.after(requestTimeout/2))
}

// anyBroker returns each bootstrap address in turn.
func (r *router) anyBroker() env.Address {
	r.next++
	return r.bootstrap[r.next%len(r.bootstrap)]
}

// coordinator returns the coordinator for key, and looks it up if none is cached.
func (r *router) coordinator(t *transport, key coordinatorKey) (env.Address, error) {
	if r.coordinators[key] == "" {
		found, err := call[*kmsg.FindCoordinatorResponse](t, r.anyBroker(),
			&kmsg.FindCoordinatorRequest{Version: 3, CoordinatorType: key.kind,
				CoordinatorKey: key.name})
		if err == nil {
			err = gateway.CodeError(found.ErrorCode)
		}
		if err != nil {
			return "", err
		}
		r.coordinators[key] = address(found.Host, found.Port)
	}
	return r.coordinators[key], nil
}

// metadata sends a request to any broker, and caches the leaders in the response. It ignores a
// leader whose epoch is older than the cached epoch (KIP-320).
func (r *router) metadata(t *transport, q *kmsg.MetadataRequest) (*kmsg.MetadataResponse, error) {
	m, err := call[*kmsg.MetadataResponse](t, r.anyBroker(), q)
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
			r.reported[p] = report{addresses[part.Leader], t.task.Now().Plus(calls.MetadataInterval)}
			if old := r.leaders[p]; old.topicID != topic.TopicID || old.epoch <= part.LeaderEpoch {
				r.leaders[p] = leader{addresses[part.Leader], topic.TopicID, part.LeaderEpoch}
			}
		}
	}
	return m, nil
}

func allTopics() *kmsg.MetadataRequest { return &kmsg.MetadataRequest{Version: 12} }

// leader returns the leader of p, and fetches metadata if none is cached.
func (r *router) leader(t *transport, p gateway.TopicPartition) (leader, error) {
	if l := r.leaders[p]; l.address != "" {
		return l, nil
	}
	m, err := r.metadata(t, allTopics())
	if l := r.leaders[p]; err != nil || l.address != "" {
		return l, err
	}
	if p.Partition < describe(m, p.Topic).Partitions {
		return leader{}, kerr.LeaderNotAvailable
	}
	if since, missing := r.missingSince[p]; !missing {
		r.missingSince[p] = t.task.Now()
	} else if t.task.Now().Since(since) > unknownTopicTimeout {
		return leader{}, fmt.Errorf("%v: %w", p, gateway.ErrUnknownTopic)
	}
	return leader{}, kerr.UnknownTopicOrPartition
}

// reportedLeader returns the leader of p for an admin request. Like kgo, it trusts any broker's
// metadata, whatever the leader epoch, for calls.MetadataInterval.
func (r *router) reportedLeader(t *transport, p gateway.TopicPartition) (env.Address, error) {
	if r.reported[p].expiry <= t.task.Now() {
		delete(r.reported, p)
		q := calls.MetadataRequest([]string{p.Topic})
		q.Version = versionOf(q)
		if _, err := r.metadata(t, q); err != nil {
			return "", err
		}
	}
	switch latest, known := r.reported[p]; {
	case !known:
		return "", kerr.UnknownTopicOrPartition
	case latest.address == "":
		return "", kerr.LeaderNotAvailable
	default:
		return latest.address, nil
	}
}

// check invalidates the cached leader of p if err is not nil, and returns err annotated with p.
func (r *router) check(p gateway.TopicPartition, err error) error {
	if err == nil {
		return nil
	}
	r.invalidate(p)
	return calls.PartitionError(p, err)
}

func (r *router) invalidate(p gateway.TopicPartition) {
	l := r.leaders[p]
	l.address = ""
	r.leaders[p] = l
	delete(r.reported, p)
}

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

func backoff(failures int) time.Duration { return wait.Backoff(failures, backoffMin, backoffMax) }

// retry repeats attempt while its error is transient, until the deadline.
func retry(t *task.Task, deadline kafka.Instant, attempt func() error) error {
	for failures := 1; ; failures++ {
		err := attempt()
		if !calls.Transient(err, failures) || t.Now().Plus(backoff(failures)) > deadline {
			return err
		}
		t.Sleep(backoff(failures))
	}
}

func millis(d time.Duration) int32 { return int32(d.Milliseconds()) }
