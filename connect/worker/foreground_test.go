package worker

import (
	"context"
	"errors"
	"testing"

	"odradek/dev/testkit/suite"
)

func (f *fixture) runConnector(text string, progress func(Progress)) process {
	return f.spawn(func(ctx context.Context) error {
		return RunConnector(ctx, f.config("", longSession), settings(text), progress)
	})
}

func TestASecondRunTakesOverASource(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	var first, second Progress
	replaced := f.runConnector("counter name=in tasks.max=2", func(p Progress) { first = p })
	unrelated := f.runConnector("counter name=other", nil)
	f.produceUpTo("in", 1)
	f.limit.Store(50)
	successor := f.runConnector("counter name=in", func(p Progress) { second = p })
	f.equal(errors.Is(replaced.wait(), ErrReplaced), true)
	f.produceUpTo("in", 51)
	suite.NoError(f, successor.stop())
	f.equal(first.Records+second.Records, 51*shards)
	f.produceUpTo("other", 60)
	suite.NoError(f, unrelated.stop())
	f.equal(f.opened.Load(), 2+1+1)
}

func TestASecondRunTakesOverASink(t *testing.T) {
	f := newFixture(t)
	replaced := f.runConnector("collector name=out topics=numbers", nil)
	f.produceValues("a", "b")
	f.awaitCollected("ab")
	f.runConnector("collector name=out topics=numbers", nil)
	f.produceValues("c", "d")
	f.equal(errors.Is(replaced.wait(), ErrReplaced), true)
	f.produceValues("e")
	f.awaitCollected("abcde")
}

func TestOneOfSeveralSimultaneousRunsRemains(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	f.limit.Store(10)
	ended := make(chan error, 3)
	for range 3 {
		run := f.runConnector("counter name=in", nil)
		go func() { ended <- run.wait() }()
	}
	for range 2 {
		f.equal(errors.Is(<-ended, ErrReplaced), true)
	}
	f.produceUpTo("in", 20)
}
