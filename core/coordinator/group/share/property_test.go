package share_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// Under random commands and failed writes, a compacted log replays to the live state, no state is
// leaked or initialized while in use, and the group finally converges.
//
//soak:random
func TestRandomHistories(t *testing.T) {
	suite.QuickChecks(t, 8)
	command := rapid.OneOf(
		rapid.StringMatching(`(join|beat) [abc] (t|u|t u)`),
		rapid.StringMatching(`beat [abc]|epoch [abc] (-1|3)|topic [tu] [0-4]`),
		rapid.SampledFrom([]string{"work", "work lost", "advance 1000", "advance 45000", "failover"}),
		rapid.StringMatching(`reset [tu] 5|delete [tu]|delete-group|commit t|clean-up`))
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t)
		w.run("topic t 2")
		for _, line := range rapid.SliceOfN(command, 40, 80).Draw(t, "commands") {
			w.failWrites = rapid.IntRange(0, 9).Draw(t, "fault") == 5
			w.run(line)
			log := w.log.Compacted(rapid.IntRange(0, w.log.Len()).Draw(t, "compacted"),
				rapid.Bool().Draw(t, "tombstones"))
			w.VerifyReload(w.moment, log.Replay)
			w.checkState()
		}
		w.failWrites = false
		if w.ShareGroup("g") != nil {
			w.checkConvergence()
		}
	})
}

// assigned returns the partitions that members hold, which must be in their subscriptions.
func (w *world) assigned() map[kafka.TopicPartition]bool {
	all := map[kafka.TopicPartition]bool{}
	for _, m := range w.ShareGroup("g").Describe(&w.topics).Members {
		for _, t := range m.Assignment.TopicPartitions {
			if !slices.Contains(m.SubscribedTopicNames, t.Topic) {
				w.t.Fatalf("%s holds %s without a subscription", m.MemberID, t.Topic)
			}
			for _, p := range t.Partitions {
				all[kafka.TopicPartition{Topic: t.TopicID, Partition: kafka.Partition(p)}] = true
			}
		}
	}
	return all
}

func (w *world) checkState() {
	g := w.ShareGroup("g")
	for p := range w.state {
		if w.topics.name(p.Topic) != "" && (g == nil || !g.HasState(&w.topics)) {
			w.t.Fatalf("the state of %v is leaked", p)
		}
	}
	if g == nil {
		return
	}
	work := g.Work(&w.topics)
	for p := range w.assigned() {
		if _, ok := w.state[p]; !ok || slices.Contains(work.Delete, p) ||
			slices.ContainsFunc(work.Initialize, func(s share.Start) bool { return s.Partition == p }) {
			w.t.Fatalf("%v is assigned; has state: %v, work: %v", p, ok, work)
		}
	}
}

func (w *world) checkConvergence() {
	for range 4 {
		for _, line := range []string{"join a t u", "join b t", "join c u", "work", "advance 1000"} {
			w.run(line)
		}
	}
	want, written := 0, w.log.Len()
	for _, count := range w.topics.counts {
		want += int(count)
	}
	if w.run("beat a"); len(w.assigned()) != want || w.log.Len() > written {
		w.t.Fatalf("the group has not converged on %d partitions:\n%s", want, &w.out)
	}
	if w.run("advance 45000"); !w.ShareGroup("g").Empty() {
		w.t.Fatal("a session did not expire")
	}
}
