package protocols

import (
	"cmp"
	"slices"

	"odradek/core/variant"
)

// majority has Raft's rules. The controller still detects failures and counts the votes.
func majority(p *Protocol) {
	majorityAnyEpoch(p)
	p.Commit = func(progress variant.Progress) variant.Offset {
		if end := FlushedBy(len(progress.Replicas)/2+1, progress); end > progress.EpochStart {
			return end
		}
		// A majority does not make a record of an earlier epoch safe (Raft, section 5.4.2). Raft commits
		// it with an empty record, which Kafka lacks, so wait for a write or for every replica.
		return FlushedBy(len(progress.Replicas), progress)
	}
}

func majorityAnyEpoch(p *Protocol) {
	majorityAckOnly(p)
	p.Elect = longestLog
}

func majorityAckOnly(p *Protocol) {
	p.Commit = func(progress variant.Progress) variant.Offset {
		return FlushedBy(len(progress.Replicas)/2+1, progress)
	}
	WaiveISR(p)
}

// WaiveISR is for a protocol that commits without the whole ISR. It waives the invariants which say
// that every member of the ISR or the ELR has the committed records, and sets NoELR.
func WaiveISR(p *Protocol) {
	p.NoELR = true
	p.Waived = append(p.Waived, "I-StrongISR", "I-WeakISR", "I-LeaderCandidateCompleteness",
		"I-UncleanExclusion", "IL-WritesAcked")
}

// FlushedBy returns the highest offset that count replicas have flushed, in the ISR or not. If the
// partition has fewer, as that of an internal topic may, it counts all of them. It returns NoOffset
// while too few have fetched, and panics if count is less than 1.
func FlushedBy(count int, progress variant.Progress) variant.Offset {
	if count < 1 {
		panic("FlushedBy needs a count of at least 1")
	}
	replicas := slices.Clone(progress.Replicas)
	slices.SortFunc(replicas, func(a, b variant.Replica) int {
		return cmp.Compare(b.Flushed, a.Flushed)
	})
	return replicas[min(count, len(replicas))-1].Flushed
}

// longestLog waits for the reports of a majority, and chooses by last epoch and then by length.
func longestLog(all []variant.Candidate) variant.BrokerID {
	quorum := len(all)/2 + 1
	reported := slices.Clone(all)
	reported = slices.DeleteFunc(reported, func(c variant.Candidate) bool { return !c.Reported })
	if len(reported) < quorum {
		return variant.NoBroker
	}
	return slices.MaxFunc(reported, func(a, b variant.Candidate) int {
		return cmp.Or(cmp.Compare(a.LastEpoch, b.LastEpoch), cmp.Compare(a.LogEnd, b.LogEnd))
	}).ID
}
