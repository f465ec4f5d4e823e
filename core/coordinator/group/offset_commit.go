package group

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// commit handles several OffsetCommits without applying any records in between. That is safe
// because the records of one commit never affect the validity of another.
func (c *Coordinator) commit(m coordinator.Moment,
	commits []coordinator.Request) coordinator.Decision {
	d := coordinator.Decision{Records: make([]record.Record, 0, len(commits)),
		Responses: make([]coordinator.Response, 0, len(commits))}
	s := c.step(m, &d)
	for i := range commits {
		s.From, s.Ticket = commits[i].From, commits[i].Ticket
		q := commits[i].Body.(*kmsg.OffsetCommitRequest)
		if code := c.validate(s.From, q); code != kafka.None {
			s.respond(Reject(q, code))
			continue
		}
		c.offsetCommit(s, q)
	}
	return d
}

// batchableCommits returns the number of OffsetCommits at the start of requests whose records are
// certain to fit in one batch together. The first commit is counted even if it may exceed the limit
// on its own. If it does, the runtime splits it.
func (c *Coordinator) batchableCommits(requests []coordinator.Request) int {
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

// commitBytesMax returns an upper bound on the size of a commit's records.
func commitBytesMax(q *kmsg.OffsetCommitRequest) int {
	const (
		nameBytesMax   = 249 // longest topic name
		recordBytesMax = 128 // other fields, and a share of the batch header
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

// offsetCommit handles an OffsetCommit. The sender's membership is checked only if the request has
// offsets to commit. A commit from a non-member creates the group if needed.
func (c *Coordinator) offsetCommit(s *Step, q *kmsg.OffsetCommitRequest) {
	commit := c.offsets.NewCommit(s.Topics, q)
	if code := c.mayCommit(s, q, offset.CommitterOf(q), commit); code != kafka.None {
		s.respond(commit.Reject(code))
		return
	}
	s.respond(commit.Write(s.Settings.Offsets, s.Wall, s.Decision))
}

func (c *Coordinator) mayCommit(s *Step, q *kmsg.OffsetCommitRequest, committer offset.Committer,
	commit *offset.Commit) kafka.ErrorCode {
	if len(commit.Topics) == 0 {
		return kafka.None
	}
	g := c.group(q.Group)
	switch {
	case g != nil:
		if code := g.MayCommit(s, committer, commit.Topics); code != kafka.None {
			return code
		}
	case q.Generation < 0:
	case q.Version >= 9:
		return kafka.ErrGroupIDNotFound
	default:
		return kafka.ErrIllegalGeneration
	}
	return c.admitCommit(s, g, q, commit, committer.Transactional)
}
