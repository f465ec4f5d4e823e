package stage

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/story"
)

// viewsMax limits the messages that Views decodes.
const viewsMax = 200

// sessionID matches the part of a summary that has only the random ID of a fetch session.
var sessionID = regexp.MustCompile(`^session \d+$`)

// MessageView describes a message that has been sent and may still arrive.
type MessageView struct {
	// ID addresses the message in a statement, as in "step id=17".
	ID   int    `json:"id"`
	From string `json:"from"`
	To   string `json:"to"`
	// Kind is as in a statement, and Direction is request or response.
	Kind      string        `json:"kind"`
	Direction string        `json:"direction"`
	Summary   string        `json:"summary"`
	SentAt    time.Duration `json:"sent_at_ns"`
	// Held is set if a rule or a fault holds the message. Behind is the ID of a held message that
	// precedes it on its connection, or 0.
	Held   bool `json:"held"`
	Behind int  `json:"behind,omitempty"`
}

// Views describes the oldest messages, and counts the others.
func (t *Traffic) Views() (views []MessageView, omitted int) {
	views = []MessageView{}
	messages := t.list()
	for i, m := range messages[:min(len(messages), viewsMax)] {
		views = append(views, MessageView{
			ID: m.id, From: m.From.Name(), To: m.To.Name(), Kind: m.kind(), Direction: m.direction(),
			Summary: t.summary(m), SentAt: m.sentAt, Held: m.isHeld(), Behind: blocker(messages[:i], m),
		})
	}
	return views, len(messages) - len(views)
}

// blocker returns the ID of the held message, among the earlier ones, that m must follow, or 0.
func blocker(earlier []*message, m *message) int {
	for _, other := range earlier {
		if other.isHeld() && other.frame.Connection == m.frame.Connection && other.To == m.To {
			return other.id
		}
	}
	return 0
}

func (t *Traffic) describe(m *message) string {
	text := m.kind() + " " + m.direction()
	if summary := t.summary(m); summary != "" {
		text += " (" + summary + ")"
	}
	return text
}

func (t *Traffic) summary(m *message) string {
	const partsMax = 3
	request, response := m.decode()
	var body any = request
	if m.isResponse() {
		body = response
	}
	if text := electionSummary(body); text != "" {
		return text
	}
	topics := map[kafka.TopicID]string{kafka.MetadataTopicID(): kafka.MetadataTopic}
	for topic := range t.stage.Observer.Metadata().Topics() {
		topics[topic.ID] = topic.Name
	}
	parts := slices.DeleteFunc(story.Summarise(body, topics), sessionID.MatchString)
	if len(parts) > partsMax {
		parts = append(parts[:partsMax], fmt.Sprintf("and %d more", len(parts)-partsMax))
	}
	return strings.Join(parts, "; ")
}

// electionSummary describes a message of a Raft election, which concerns one partition.
func electionSummary(body any) string {
	switch b := body.(type) {
	case *kmsg.VoteRequest:
		p := b.Topics[0].Partitions[0]
		text := fmt.Sprintf("epoch %d; its log ends at offset %d, in epoch %d",
			p.CandidateEpoch, p.LastOffset, p.LastOffsetEpoch)
		if p.PreVote {
			return "pre-vote in " + text
		}
		return text
	case *kmsg.VoteResponse:
		if len(b.Topics) == 0 {
			return ""
		}
		p := b.Topics[0].Partitions[0]
		if p.VoteGranted {
			return fmt.Sprintf("granted in epoch %d", p.LeaderEpoch)
		}
		return fmt.Sprintf("rejected in epoch %d", p.LeaderEpoch)
	case *kmsg.BeginQuorumEpochRequest:
		return fmt.Sprintf("leads epoch %d", b.Topics[0].Partitions[0].LeaderEpoch)
	case *kmsg.EndQuorumEpochRequest:
		return fmt.Sprintf("resigns in epoch %d", b.Topics[0].Partitions[0].LeaderEpoch)
	}
	return ""
}
