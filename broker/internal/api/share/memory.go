package share

// Sessions and loaded share partitions are charged to the application that created them.

// Estimates of memory, without group IDs. A partition keeps two lists of its ranges, and two
// buffers for writing them.
const (
	sessionBytes   = 512
	entryBytes     = 288
	partitionBytes = 1024
	rangeBytes     = 192
)

const (
	// Every state read or write has a task. Sessions of more than narrowEntries partitions together
	// start at most readsMax reads at a time, and each at most confirmationsMax empty writes.
	narrowEntries    = 16
	readsMax         = 256
	confirmationsMax = 256
	// keptRowsMax is the largest response whose buffers a Handler keeps.
	keptRowsMax = 1024
)

// chargeSession counts the session's current size. It returns false if the session has grown beyond
// the budget.
func (h *Handler) chargeSession(s *shareSession) bool {
	if s.ended {
		return true
	}
	bytes := int64(sessionBytes + len(s.key.group) + len(s.entries)*entryBytes)
	if growth := bytes - s.charge.Bytes(); growth > 0 {
		// Sessions are useless without partitions, so they leave half of the memory to those.
		owner := s.charge.Owner
		if !h.sessionMemory.Admits(owner, 2*growth+h.sessionMemory.Held(owner)) {
			return false
		}
	}
	h.sessionMemory.Set(&s.charge, bytes)
	return true
}

// chargeRanges counts the partition with a number of ranges. Its buffers never shrink.
func (p *partition) chargeRanges(ranges int64) {
	bytes := int64(partitionBytes+len(p.key.Group)) + ranges*rangeBytes
	p.handler.partitionMemory.Set(&p.charge, max(bytes, p.charge.Bytes()))
}

// requestReadInTurn is like requestRead, but the read may wait for those of other partitions.
func (p *partition) requestReadInTurn(number uint64) {
	p.wantRead(number)
	if p.storing || p.gated {
		return
	}
	start := func() {
		p.gated = false
		if p.storing {
			p.pass.Release()
		}
		p.startStoring()
	}
	p.gated = true
	if p.handler.readGate.Enter(&p.pass, p.charge.Owner, 1, start) {
		start()
	}
}
