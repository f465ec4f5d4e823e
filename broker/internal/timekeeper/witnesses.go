package timekeeper

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/peer"
	"odradek/core/protocol/walltime"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

// A node polls the other voters directly, so that it does not depend on the quorum leader's clock.
// The request is an ApiVersions, which every listener and every implementation serves. Only
// responses carry clocks, so a client cannot cast a vote.

const (
	// pollTimeout limits the wait for responses, and thereby the error of a reading.
	pollTimeout = 2 * time.Second
	// clocksMin is the number of clocks among which one can be outvoted. If the voters have fewer,
	// a broker also polls up to brokersMax other brokers.
	clocksMin  = 3
	brokersMax = 4
)

// witness is another node whose clock this one polls.
type witness struct {
	id      kafka.BrokerID
	isVoter bool
	peer    *peer.Peer
	// busy is set while a request is in flight.
	busy bool
	// abstains is set if the last response had no clock. disagrees is set if the node has reported
	// a disagreement in response to the last request.
	abstains, disagrees bool
}

// Respond adds this node's clock to an ApiVersions response, if the request is a poll.
func (k *Keeper) Respond(t *task.Task, request, response *kmsg.Tags) {
	if _, polls := wiretag.Read(request, wiretag.Clock); !polls {
		return
	}
	k.shards.On(t, 0, "read the clock", func(_ *task.Task, first *Keeper) {
		response.Set(wiretag.Clock, first.encodeReading())
	})
}

func (k *Keeper) encodeReading() []byte {
	reading := k.arbiter.Reading(k.Clock.System())
	reading.Gaps = k.Clock.Gaps
	return reading.Encode(k.Clock.Now())
}

// poll requests the witnesses' clocks. A node whose clock is in doubt waits only until a majority
// confirms it. A trusted one waits for all responses, because any may have the earliest clock.
func (k *Keeper) poll(t *task.Task) walltime.Poll {
	poll := &walltime.Poll{Requests: len(k.witnesses)}
	deadline := t.Now().Plus(pollTimeout)
	pending := 0
	for _, w := range k.witnesses {
		if w.busy {
			continue
		}
		w.busy = true
		pending++
		k.World.Loop.Spawn("poll a clock", func(t *task.Task) {
			k.query(t, w, poll, deadline)
			w.busy = false
			pending--
			k.responded.Broadcast()
		})
	}
	for pending > 0 && t.Now() < deadline {
		if !k.Clock.IsTrusted() && poll.Confirms(k.Clock.System()) {
			break
		}
		_ = k.responded.Wait(t, deadline, "the clocks of other nodes") // the loop checks the deadline
	}
	return *poll
}

// query adds the witness's response to a poll.
func (k *Keeper) query(t *task.Task, w *witness, poll *walltime.Poll, deadline kafka.Instant) {
	q := kmsg.NewPtrApiVersionsRequest()
	q.Version = 3
	q.ClientSoftwareName = peer.SoftwareName
	q.ClientSoftwareVersion = "peer"
	q.UnknownTags.Set(wiretag.Clock, nil)
	response, _ := w.peer.Request(t, q, deadline) // the Peer logs failures
	defer w.peer.Recycle()
	w.disagrees = false
	r, _ := response.(*kmsg.ApiVersionsResponse)
	if r == nil || r.ErrorCode != 0 || t.Now() > deadline {
		return
	}
	field, _ := wiretag.Read(&r.UnknownTags, wiretag.Clock)
	reading, ok := walltime.Decode(field, t.Now())
	w.abstains = !ok
	if !ok {
		poll.Abstained++
		return
	}
	w.disagrees = reading.Status.Disagrees()
	poll.Readings = append(poll.Readings, reading)
}

// chooseWitnesses follows changes to the voters, the brokers and their addresses.
func (k *Keeper) chooseWitnesses() {
	if k.quorum == nil {
		return
	}
	var chosen []*witness
	clocks := 1
	for _, voter := range k.quorum.Voters() {
		address, known := k.quorum.Address(voter.ID)
		if !known || voter.ID == k.Node.NodeID {
			continue
		}
		w := k.witnessAt(voter.ID, address, true)
		chosen = append(chosen, w)
		if !w.abstains {
			clocks++
		}
	}
	if clocks < clocksMin && k.IsBroker() {
		chosen = k.appendBrokers(chosen)
	}
	for _, w := range k.witnesses {
		if !slices.Contains(chosen, w) {
			k.World.Loop.Spawn("stop polling a clock", func(t *task.Task) { k.dismiss(t, w) })
		}
	}
	k.witnesses = chosen
}

func (k *Keeper) appendBrokers(chosen []*witness) []*witness {
	limit := len(chosen) + brokersMax
	for b := range k.Image.Brokers() {
		if len(chosen) == limit {
			break
		}
		address, known := k.BrokerAddress(b.ID)
		isChosen := slices.ContainsFunc(chosen, func(w *witness) bool { return w.id == b.ID })
		if known && !isChosen && b.Active() && b.ID != k.Node.NodeID {
			chosen = append(chosen, k.witnessAt(b.ID, address, false))
		}
	}
	return chosen
}

// witnessAt returns an existing witness, or a new one.
func (k *Keeper) witnessAt(id kafka.BrokerID, address env.Address, isVoter bool) *witness {
	for _, w := range k.witnesses {
		if w.id == id && w.peer.Address() == address {
			return w
		}
	}
	newPeer := k.dialer.NewBrokerPeer
	if isVoter {
		newPeer = k.dialer.NewControllerPeer
	}
	p := newPeer(address, fmt.Sprintf("node-%d-clock", k.Node.NodeID))
	return &witness{id: id, isVoter: isVoter, peer: p.Expect(k.ClusterID, id)}
}

// dismiss closes a witness's connection, which a request in flight may still be opening.
func (k *Keeper) dismiss(t *task.Task, w *witness) {
	for w.busy {
		_ = k.responded.Wait(t, kafka.Never, "a clock") // cannot fail without a deadline
	}
	w.peer.Close()
}
