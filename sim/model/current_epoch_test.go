package model

import (
	"testing"

	"odradek/core/kafka"
)

// After two restarts, a marker from epoch 1 does not rule out that the current epoch is 2.
func TestAcceptedEpochRevealsANewTerm(t *testing.T) {
	l := Log{End: 3, Later: []Term{{Start: 2, Least: 1, Most: 1}}, IsEpochUnconfirmed: true}
	if code := l.checkEpoch(2, kafka.None); code != kafka.None {
		t.Errorf("epoch 2 gets %v", code)
	}
	if code := l.checkEpoch(1, kafka.None); code != kafka.ErrFencedLeaderEpoch {
		t.Errorf("epoch 1 then gets %v", code)
	}
	if code := l.checkEpoch(3, kafka.None); code != kafka.ErrUnknownLeaderEpoch {
		t.Errorf("epoch 3 then gets %v", code)
	}
}
