package healer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

func TestStatusHasCurrentPinsInEveryMode(t *testing.T) {
	for _, mode := range []string{healingconfig.Off, healingconfig.Repair} {
		c := newCluster(t, "ab", times(2, ids{1, 2})...)
		c.set(healingconfig.Mode, mode)
		c.run(time.Minute)
		c.reassign(1, 2, 1)
		for _, s := range []*healing.Status{c.status(), StartingStatus(c.view())} {
			if s.PinnedCount != 1 || !slices.Equal(s.Pinned, []string{"orders-1"}) {
				t.Errorf("mode %s: %d pins: %v", mode, s.PinnedCount, s.Pinned)
			}
		}
	}
}

func TestStatusNamesAFailedDirectoryByItsPath(t *testing.T) {
	c := newCluster(t, "abb", ids{1, 2})
	c.run(time.Minute)
	c.commit(&record.BrokerRegistrationChangeRecord{BrokerID: 2, LogDirs: []record.UUID{dirOf(2, 1)}})
	c.run(time.Minute)
	if absences := c.status().Absences; len(absences) != 1 || absences[0].Dir != "/disk0" {
		t.Errorf("the absences are %+v", absences)
	}
	c.run(delay)
	if detail := c.status().Recent[0].Detail; !strings.Contains(detail, "/disk0 of broker 2") {
		t.Errorf("the detail is %q", detail)
	}
}
