package main

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/dev/testkit/suite"
)

var repairChanges = []guardedChange{
	{"remote repair events", "discard the offsets 3 to 3", "remote verify events"},
}

func TestConsumersPassARepairedGap(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	for _, end := range []string{"4", "5"} {
		b.mustRun(t, end+"\n", "produce", "events")
		b.eventually(t, "odradek topics describe events --json", `"localStart":`+end)
	}
	lost, _ := filepath.Glob(b.dir + "-remote/topics/*/0/*003-4-*.segment")
	suite.NoError(t, os.Remove(lost[0]))
	b.expectLines(t, "odradek remote repair events", `pass --yes.*exit status 1`)
	b.checkChanges(t, repairChanges)
	b.eventually(t, "odradek consume events", "c\n5\n")
	b.expectLines(t,
		"odradek consume events --committed", "^a\nb\nc\n5\n$",
		"odradek remote verify events", `^events\t0\t0\t5\tok\t.*\t3\t4\tlost\t[^\n]*\n$`,
		"odradek remote repair events", `^$`)
}

// Remedy: replica/storage/bucket.go: remote restore
func TestAStandaloneNodeRecoversLostPartitions(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t, "--offsets.topic.num.partitions", "1")
	b.mustRunAll(t, "consume events -g readers -n 2")
	b.eventually(t, "odradek remote describe __consumer_offsets --json", `"lag":0`)
	b.stop(t)
	for _, dir := range []string{"events-0", "__consumer_offsets-0"} {
		suite.NoError(t, os.RemoveAll(filepath.Join(b.dir, dir)))
	}
	b = restartTestBroker(t, b)
	b.awaitLog(t, "(odradek remote restore events)")
	b.expectLines(t,
		"odradek cluster recover 1", `events-0\t\tlatest\t0\t3\n.*the offsets 0 to 2.*dry run`,
		"odradek remote restore events", `pass --yes.*exit status 1`,
		"odradek remote restore events --yes", `^events\t0\t0\t3\t.*\trestored\t`,
		"odradek cluster recover 1 --yes", `recovered 1 partition from the store\n$`)
	b.mustRun(t, "d\n", "produce", "events")
	b.stop(t)
	b = restartTestBroker(t, b)
	b.expectLines(t, "odradek consume events -g readers -n 2", "^c\nd\n")
}
