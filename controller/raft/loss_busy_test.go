package raft

import "testing"

// A voter recovers a log of unknown length although the leader has new records for every Fetch.
func TestALostLogRecoversUnderContinuousWrites(t *testing.T) {
	for _, vote := range []bool{false, true} {
		w := newWorld(3, 0, 1)
		w.quiet = true
		w.prepare("timeout 1")
		m := w.machine(2)
		m.corrupt(m.unknownEnd(vote))
		for steps := 0; m.lost() != (Loss{}) && steps < 500; steps++ {
			if leader := w.machine(1); leader.log.End() == m.log.End() {
				leader.propose("x")
			}
			w.runOnce(w.now.Plus(testTiming.Retry))
			w.checkState()
		}
		if w.violation != "" || m.lost() != (Loss{}) {
			t.Errorf("%s; the loss is %+v\n%v", w.violation, m.lost(), w)
		}
	}
}
