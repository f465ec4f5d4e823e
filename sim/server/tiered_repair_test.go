package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/client/admin/tiered"
	"odradek/core/env"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func verifyPartition(t *task.Task, p *tiered.RepairPartition) (tiered.Verdict, error) {
	stored := tiered.Partition{ID: p.ID}
	stored.Manifest, stored.Err = p.Client.Bucket.ManifestOrNew(t, p.ID)
	reader := tiered.Reader{Bucket: p.Client.Bucket}
	verdicts, err := reader.Verify(t, []tiered.Partition{stored})
	return verdicts[0], err
}

func repairObjects(t *task.Task, p *tiered.RepairPartition) error {
	v, err := verifyPartition(t, p)
	if err != nil {
		return err
	}
	plan, err := p.PlanRepair(t, v.Faults)
	if err == nil && len(plan.Down) > 0 {
		err = fmt.Errorf("the brokers %v cannot be read", plan.Down)
	}
	if err == nil {
		err = plan.Record(t)
	}
	if err == nil {
		err = plan.Apply(t)
	}
	return err
}

// expectGaps checks that the bucket is intact, and that it and the controller know the same gaps.
func (s *tieredSet) expectGaps(want string) {
	s.t.Helper()
	var v tiered.Verdict
	suite.NoError(s.t, s.operate("orders", func(t *task.Task, p *tiered.RepairPartition) (err error) {
		v, err = verifyPartition(t, p)
		return err
	}))
	stored, recorded := "", ""
	for _, gap := range v.Gaps {
		stored += fmt.Sprintf("[%d,%d)", gap.Base, gap.End)
	}
	for _, loss := range s.losses() {
		recorded += fmt.Sprintf("[%d,%d)", loss.Start, loss.End)
	}
	uploaded := v.End == s.log(s.first).LogEndOffset()
	if len(v.Faults) > 0 || stored != want || recorded != want || !uploaded {
		s.t.Errorf("gaps %q, losses %q, want %q: %+v", stored, recorded, want, v)
	}
}

// objectNamed returns the key of the partition's last object whose name has a text.
func (s *tieredSet) objectNamed(text string) string {
	s.t.Helper()
	for _, key := range slices.Backward(s.bucket.Keys(remote.PartitionPrefix(s.topic))) {
		if strings.Contains(key, text) {
			return key
		}
	}
	s.t.Fatalf("no object is named %q", text)
	return ""
}

func TestALostObjectCostsOnlyItsOwnRecords(t *testing.T) {
	suite.LongOnly(t)
	const offloaded, local = "local.retention.ms=1", "local.retention.ms=-2"
	// The keys a to f have the offsets 1 to 6, and one page has a to d.
	for name, c := range map[string]struct{ config, objects, keys, gaps string }{
		"first":               {offloaded, "000-1-", "abcdef", "[0,1)"},
		"within a page":       {offloaded, "002-3-", "acdef", "[2,3)"},
		"last":                {offloaded, "006-7-", "abcde", "[6,7)"},
		"page":                {offloaded, ".page", "abcdef", ""},
		"page and segment":    {offloaded, ".page 003-4-", "abdef", "[3,4)"},
		"manifest":            {offloaded, "manifest", "abcdef", ""},
		"manifest and others": {offloaded, "manifest 000-1- 003-4- 006-7-", "abde", "[0,1)[3,4)[6,7)"},
		"still local":         {local, "002-3- 006-7-", "abcdef", ""},
		"mirror":              {"cleanup.policy=compact", "002-3-", "abcdef", ""},
		"mirror's manifest":   {"cleanup.policy=compact", "manifest 002-3-", "abcdef", ""},
	} {
		for corruption, content := range map[string][]byte{"missing": nil, "corrupt": []byte("rot")} {
			t.Run(name+"/"+corruption, func(t *testing.T) {
				s := newTieredSet(t, c.config)
				s.assignTo(s.first)
				s.boots = withSmallPages
				for _, keys := range []string{"ab", "cde", "f"} { // each run has its own leader epoch
					s.steps(s.first.Stop, s.first.Start)
					s.writeKeys(keys)
				}
				for object := range strings.FieldsSeq(c.objects) {
					s.bucket.Tamper(s.objectNamed(object), content)
				}
				suite.NoError(t, s.operate("orders", repairObjects))
				s.expectKeys(s.first, 0, c.keys)
				s.assignTo(s.first, s.second)
				s.writeKeys("g")
				s.world.RunFor(5 * time.Second)
				s.expectKeys(s.second, 0, c.keys+"g")
				s.expectGaps(c.gaps)
			})
		}
	}
}

func withSmallPages(w *env.World) {
	w.Lower = func(name string, _, usual int) int {
		if name == "entries of a remote page" {
			return 4
		}
		return usual
	}
}

func TestAFollowersRecordsArePreferredToAGap(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.assignTo(s.second)
	s.configure("local.retention.ms=-2")
	s.writeKeys("abc")
	s.assignTo(s.first, s.second)
	s.steps(s.second.Stop, s.second.Start)
	s.expect(s.first, 2)
	s.expectOffloaded(s.first)
	s.bucket.Tamper(s.objectWith("key-b"), nil)
	suite.NoError(t, s.operate("orders", repairObjects))
	s.expectKeys(s.first, 0, "abc")
	s.expectGaps("")
}

// A bad disk causes the same error as the lost object, although it may have the records.
func TestAReplicaOnABadDiskPreventsADiscard(t *testing.T) {
	suite.LongOnly(t)
	for _, stalls := range []bool{true, false} {
		s := newTieredSet(t, "local.retention.ms=1")
		d := s.addDataDisk(s.second)
		s.writeKeys("ab")
		s.expectOffloaded(s.first)
		if stalls {
			d.Stall()
		} else {
			d.Break(false)
		}
		s.world.RunFor(stallNoticed)
		s.expectFenced(s.second, false)
		s.bucket.Tamper(s.objectWith("key-a"), nil)
		err := s.operate("orders", repairObjects)
		if want := fmt.Sprintf("the brokers [%d] cannot be read", s.second.ID); fmt.Sprint(err) != want {
			t.Errorf("stalls %v: got %v, want %q", stalls, err, want)
		}
	}
}

func TestAnArchivedObjectIsNotDiscarded(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.writeKeys("ab")
	key := s.objectWith("key-a")
	s.bucket.Archive(key, "GLACIER")
	suite.NoError(t, s.operate("orders", repairObjects))
	s.bucket.Archive(key, "")
	s.expectKeys(s.first, 0, "ab")
	s.expectGaps("")
}
