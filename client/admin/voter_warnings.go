package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/core/protocol/wiretag"
)

// votersWantedMax is the size up to which a quorum also grows by itself.
const votersWantedMax = 5

// voterWarnings reports a voter set that running controllers could make tolerate more failures. An
// even number of voters tolerates no more than the odd number below it, so two nodes are right to
// have one voter.
func (h *Health) voterWarnings() []Problem {
	q := h.Quorum.State
	if q == nil || len(q.CurrentVoters) == 0 {
		return nil
	}
	candidates := h.voterCandidates()
	voters := len(q.CurrentVoters)
	wanted := min(voters+len(candidates), votersWantedMax)
	if wanted%2 == 0 {
		wanted--
	}
	if wanted <= voters {
		return nil
	}
	var commands []string
	if q.CurrentVoters[0].ReplicaDirectoryID == [16]byte{} {
		commands = append(commands, "`odradek features upgrade kraft.version=1 --yes`")
	}
	for _, id := range slices.Sorted(maps.Keys(candidates))[:wanted-voters] {
		address := net.JoinHostPort(candidates[id].Host, fmt.Sprint(candidates[id].Port))
		commands = append(commands, fmt.Sprintf("`odradek voters add %d %s --yes`", id, address))
	}
	summary := fmt.Sprintf("the quorum has only %s, although %d nodes have the controller role",
		units.Plural(int64(voters), "voter"), voters+len(candidates))
	return []Problem{{Kind: TooFewVoters, Node: -1, Summary: summary,
		Remedy: "run " + strings.Join(commands, ", and then ")}}
}

// staleVoterRemedy returns the advice for a voter that is no broker. Apache Kafka's tool leaves one
// behind when it unregisters a node that has both roles.
func (h *Health) staleVoterRemedy(id int32) string {
	if h.Brokers[id] != nil {
		return ""
	}
	commands := fmt.Sprintf("`odradek cluster remove %d --voter-only --yes`", id)
	if h.Quorum.State.CurrentVoters[0].ReplicaDirectoryID == [16]byte{} {
		commands = "`odradek features upgrade kraft.version=1 --yes`, and then " + commands
	}
	return fmt.Sprintf("restart voter %d or, if it is permanently gone, run %s", id, commands)
}

// voterCandidates returns the running observers that have the controller role, with the addresses
// of their controller listeners.
func (h *Health) voterCandidates() map[int32]Endpoint {
	controllers := map[int32]Endpoint{}
	for _, b := range h.Brokers {
		if q := b.Quorum.State; q != nil {
			encoded, _ := wiretag.Read(&q.UnknownTags, wiretag.Controllers)
			_ = json.Unmarshal(encoded, &controllers) // Apache Kafka lists none
		}
	}
	q := h.Quorum.State
	candidates := map[int32]Endpoint{}
	for _, o := range q.Observers {
		id := o.ReplicaID
		isRunning := leaderClock(q)-o.LastFetchTimestamp <= staleVoterMillis && !h.isDown(id)
		if at, isController := controllers[id]; isController && isRunning && !h.IsVoter(id) {
			candidates[id] = at
		}
	}
	return candidates
}

func requestControllers(q *kmsg.DescribeQuorumRequest) {
	q.UnknownTags.Set(wiretag.Controllers, nil)
}
