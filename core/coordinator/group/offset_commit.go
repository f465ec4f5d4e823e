package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// commit decides on several OffsetCommits, each on the state before all of them: what one of
// them writes says nothing about whether another is allowed.
func (c *Coordinator) commit(m coordinator.Moment,
	commits []coordinator.Request) coordinator.Decision {
	d := coordinator.Decision{Records: make([]record.Record, 0, len(commits)),
		Answers: make([]coordinator.Answer, 0, len(commits))}
	s := c.step(m, &d)
	for i := range commits {
		s.From, s.Ticket = commits[i].From, commits[i].Ticket
		q := commits[i].Body.(*kmsg.OffsetCommitRequest)
		if code := c.acceptable(s.From, q); code != kafka.None {
			s.answer(Refuse(q, code))
			continue
		}
		c.offsetCommit(s, q)
	}
	return d
}

// commitsTogether is how many of the first requests are OffsetCommits whose records certainly
// fit into one batch; at least one if the first is an OffsetCommit, which may be refused for its
// size.
func (c *Coordinator) commitsTogether(requests []coordinator.Request) int {
	bytes, bytesMax := 0, c.batchBytesMax()
	for i := range requests {
		q, is := requests[i].Body.(*kmsg.OffsetCommitRequest)
		if !is {
			return i
		}
		if bytes += commitBytesMax(q); bytes > bytesMax && i > 0 {
			return i
		}
	}
	return len(requests)
}

// commitBytesMax is the most that the records of a commit can take.
func commitBytesMax(q *kmsg.OffsetCommitRequest) int {
	const (
		nameBytesMax   = 249 // of a topic
		recordBytesMax = 128 // the rest of a record, and its share of the batch's header
	)
	bytes := 0
	for i := range q.Topics {
		for j := range q.Topics[i].Partitions {
			bytes += len(q.Group) + nameBytesMax + recordBytesMax
			if metadata := q.Topics[i].Partitions[j].Metadata; metadata != nil {
				bytes += len(*metadata)
			}
		}
	}
	return bytes
}

// offsetCommit decides on an OffsetCommit. The group is asked only if there is something
// to commit. Who is no member commits to a group that there is not, and makes it.
func (c *Coordinator) offsetCommit(s *Step, q *kmsg.OffsetCommitRequest) {
	commit := offset.NewCommit(s.Topics, q)
	if code := c.mayCommit(s, q, offset.CommitterOf(q), commit); code != kafka.None {
		s.answer(commit.Refuse(code))
		return
	}
	s.answer(commit.Write(s.Settings.Offsets, s.Wall, s.Decision))
}

func (c *Coordinator) mayCommit(s *Step, q *kmsg.OffsetCommitRequest, who offset.Committer,
	commit *offset.Commit) kafka.ErrorCode {
	if len(commit.Topics) == 0 {
		return kafka.None
	}
	g := c.group(q.Group)
	switch {
	case g != nil:
		return g.MayCommit(s, who, commit.Topics)
	case q.Generation < 0:
		return kafka.None
	case q.Version >= 9:
		return kafka.ErrGroupIDNotFound
	}
	return kafka.ErrIllegalGeneration
}
