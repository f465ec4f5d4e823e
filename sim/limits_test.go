package sim

import (
	"testing"

	"odradek/core/env/envtest"
	"odradek/sim/disk"
)

func (s *simulated) TakeDescriptors(left int) (restore func()) {
	table := s.node.disk.Descriptors()
	table.Limit(table.Open() + left)
	return table.Unlimit
}

func (s *simulated) TakeInodes() (restore func()) {
	s.node.disk.LimitInodes(0, disk.ReserveInodes, false)
	return s.node.disk.UnlimitInodes
}

func TestExhaustionContract(t *testing.T) {
	h := &harness{}
	directory := h.Directory(t)
	h.Run(t, directory, envtest.Exhaustion(t, directory.(*simulated)))
}
