package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// Reasons why the voter set cannot change.
var (
	ErrStaticQuorum = errors.New("the quorum is static (kraft.version=0)")
	ErrNotVoter     = errors.New("the node is not a voter")
	ErrNotObserver  = errors.New("the node is not fetching the metadata log")
)

// Endpoint is a controller listener.
type Endpoint = kmsg.DescribeQuorumResponseNodeListener

// QuorumMember is a node that replicates the metadata log.
type QuorumMember struct {
	ID int32
	// Directory is zero for the voters of a static quorum.
	Directory     kafka.TopicID
	Voter, Leader bool
	// LogEndOffset, Lag and FetchAgeMillis are -1 if the node has not fetched from this leader.
	LogEndOffset, Lag, FetchAgeMillis int64
	// Endpoints are known only for voters.
	Endpoints []Endpoint
}

// Active reports whether the node has fetched recently.
func (m QuorumMember) Active() bool {
	return m.Leader || m.FetchAgeMillis >= 0 && m.FetchAgeMillis <= staleVoterMillis
}

// Quorum is the controller quorum as its leader sees it.
type Quorum struct {
	LeaderEpoch   int32
	HighWatermark int64
	// Voters and Observers are sorted by ID. If a node appears with several directory IDs, the entry
	// that fetched most recently is first.
	Voters, Observers []QuorumMember
}

// ReadQuorum returns the voters and observers.
func ReadQuorum(ctx context.Context, client kmsg.Requestor) (*Quorum, error) {
	response, err := describeQuorum(ctx, client)
	if err != nil {
		return nil, err
	}
	state := &response.Topics[0].Partitions[0]
	replicas := slices.Concat(state.CurrentVoters, state.Observers)
	end, now := state.HighWatermark, leaderClock(state)
	for _, r := range replicas {
		end, now = max(end, r.LogEndOffset), max(now, r.LastFetchTimestamp)
	}
	var all []QuorumMember
	for i, r := range replicas {
		m := QuorumMember{ID: r.ReplicaID, Directory: r.ReplicaDirectoryID,
			Voter: i < len(state.CurrentVoters), LogEndOffset: r.LogEndOffset, Lag: -1, FetchAgeMillis: -1}
		m.Leader = m.Voter && m.ID == state.LeaderID
		if r.LogEndOffset >= 0 && r.LastFetchTimestamp >= 0 {
			m.Lag, m.FetchAgeMillis = end-r.LogEndOffset, now-r.LastFetchTimestamp
		}
		for _, node := range response.Nodes {
			if m.Voter && node.NodeID == m.ID {
				m.Endpoints = node.Listeners
			}
		}
		all = append(all, m)
	}
	voters := len(state.CurrentVoters)
	q := &Quorum{state.LeaderEpoch, state.HighWatermark, all[:voters:voters], all[voters:]}
	for _, members := range [][]QuorumMember{q.Voters, q.Observers} {
		slices.SortFunc(members, func(a, b QuorumMember) int {
			return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.FetchAgeMillis, b.FetchAgeMillis))
		})
	}
	return q, nil
}

// Dynamic reports whether the voter set can change (KIP-853).
func (q *Quorum) Dynamic() bool { return len(q.Voters) > 0 && !q.Voters[0].Directory.IsZero() }

// FailuresTolerated returns how many more voters can fail. It is negative if the active voters are
// not a majority.
func FailuresTolerated(voters []QuorumMember) int {
	active := 0
	for _, v := range voters {
		if v.Active() {
			active++
		}
	}
	return active - (len(voters)/2 + 1)
}

// VoterChange adds Member to the voter set or, if it is a voter, removes it.
type VoterChange struct {
	Member QuorumMember
	// After is the resulting voter set.
	After []QuorumMember
}

// PlanAdd checks that an observer can become a voter. An endpoint without a name gets the listener
// name of the current voters.
func (q *Quorum) PlanAdd(id int32, endpoints []Endpoint) (c VoterChange, err error) {
	op := fmt.Sprintf("add voter %d", id)
	if !q.Dynamic() {
		return c, wrap(op, ErrStaticQuorum)
	}
	if slices.ContainsFunc(q.Voters, func(v QuorumMember) bool { return v.ID == id }) {
		return c, wrap(op, errors.New("it is already a voter; if its disk was replaced, remove it first"))
	}
	endpoints = slices.Clone(endpoints)
	for _, v := range q.Voters {
		for _, used := range v.Endpoints {
			for i, e := range endpoints {
				if e.Host == used.Host && e.Port == used.Port {
					return c, wrap(op, fmt.Errorf("the address belongs to voter %d", v.ID))
				}
				endpoints[i].Name = cmp.Or(e.Name, used.Name)
			}
		}
	}
	i := slices.IndexFunc(q.Observers, func(o QuorumMember) bool { return o.ID == id && o.Active() })
	if i < 0 {
		return c, wrap(op, ErrNotObserver)
	}
	c.Member = q.Observers[i]
	c.Member.Endpoints = endpoints
	c.After = append(slices.Clone(q.Voters), c.Member)
	return c, nil
}

// PlanRemove plans the removal of voter id. It fails if the remaining voters would have no running
// majority.
func (q *Quorum) PlanRemove(id int32) (c VoterChange, err error) {
	op := fmt.Sprintf("remove voter %d", id)
	i := slices.IndexFunc(q.Voters, func(v QuorumMember) bool { return v.ID == id })
	switch {
	case i < 0:
		return c, wrap(op, ErrNotVoter)
	case !q.Dynamic():
		return c, wrap(op, ErrStaticQuorum)
	case len(q.Voters) == 1:
		return c, wrap(op, errors.New("it is the only voter"))
	}
	c = VoterChange{q.Voters[i], slices.Delete(slices.Clone(q.Voters), i, i+1)}
	if FailuresTolerated(c.After) < 0 {
		return c, wrap(op, errors.New("the remaining voters would have no running majority; first "+
			"restart or remove the voters that are down"))
	}
	return c, nil
}

// voterAddTimeout is how long the leader waits for a new voter to catch up.
const voterAddTimeout = 20 * time.Second

// Apply sends the change and waits until it is committed.
func (c VoterChange) Apply(ctx context.Context, client kmsg.Requestor) error {
	if c.Member.Voter {
		op := fmt.Sprintf("remove voter %d", c.Member.ID)
		q := kmsg.NewPtrRemoveRaftVoterRequest()
		q.VoterID, q.VoterDirectoryID = c.Member.ID, c.Member.Directory
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return wrap(op, err)
		}
		return ResponseError(op, response.ErrorCode, response.ErrorMessage)
	}
	op := fmt.Sprintf("add voter %d", c.Member.ID)
	q := kmsg.NewPtrAddRaftVoterRequest()
	q.VoterID, q.VoterDirectoryID = c.Member.ID, c.Member.Directory
	q.TimeoutMillis = int32(voterAddTimeout.Milliseconds())
	for _, e := range c.Member.Endpoints {
		q.Listeners = append(q.Listeners, kmsg.AddRaftVoterRequestListener(e))
	}
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return wrap(op, err)
	}
	return ResponseError(op, response.ErrorCode, response.ErrorMessage)
}
