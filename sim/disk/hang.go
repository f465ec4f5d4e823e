package disk

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// abandonAfter is how long a shard waits for a hung call before it abandons the call and continues.
const abandonAfter = 5 * time.Millisecond

// hang is the state of a file system that does not respond.
type hang struct {
	pick chance.Stream
	// spared is the number of further calls that complete normally before calls start to hang.
	spared uint64
	device bool
	calls  []*hungCall
	// reads is set if cached reads hang too, as on NFS. blocked has the lanes that are stuck in one.
	reads   bool
	blocked []*schedule.Lane
}

// hungCall is a call that hangs, and for which the shard has stopped waiting.
type hungCall struct {
	mount *Mount
	// call is nil if the call has already taken effect. returned runs when the call completes.
	call, returned func()
}

// Hang makes synchronous disk calls hang until Thaw or the end of the process. It affects only
// calls made through Mount.Run. spared is the number of calls that still complete normally first.
// value seeds the random choices: in half of the cases the device stalls too. If value%4 is 3,
// the file system has no non-blocking reads, so a ReadNow that bypasses Mount.Run blocks its shard.
func (d *Disk) Hang(value, spared uint64) {
	d.recordWhile(fault.DiskStall, systemHangs, true)
	if d.hang != nil {
		return
	}
	pick := chance.New(value, "hang")
	d.hang = &hang{spared: spared, device: pick.OneIn(2), pick: pick, reads: value%4 == 3}
	d.disturbWhile(disturbance.DiskSlow, &d.hang, true)
}

// Hung reports whether a call has been abandoned since Hang.
func (d *Disk) Hung() bool { return d.hang != nil && len(d.hang.calls) > 0 }

// Hung implements env.Disk. It returns false, because only a diskguard.Disk abandons calls.
func (m *Mount) Hung() bool { return false }

// HungAfter reports whether a call has been abandoned after an instant.
func (d *Disk) HungAfter(at kafka.Instant) bool { return d.abandonedAt > at }

// Thaw undoes Hang.
func (d *Disk) Thaw() {
	d.recordWhile(fault.DiskStall, systemHangs, false)
	h := d.hang
	if h == nil {
		return
	}
	d.hang = nil
	d.disturbWhile(disturbance.DiskSlow, &d.hang, false)
	if h.device && len(h.calls) > 0 {
		d.Resume()
	}
	for _, lane := range h.blocked {
		lane.Resume()
	}
	for _, c := range h.calls {
		if !c.mount.lane.Gone() {
			c.mount.lane.Post(c)
		}
	}
}

// Run implements diskguard.Runner. An abandoned call takes effect either at once or at Thaw.
func (m *Mount) Run(call, returned func()) bool {
	m.guarded = true
	d, h := m.disk, m.disk.hang
	if h == nil || m.lane.Gone() {
		call()
		return true
	}
	if h.spared > 0 {
		h.spared--
		m.runGuarded(call)
		return true
	}
	c := &hungCall{mount: m, call: call, returned: returned}
	h.calls = append(h.calls, c)
	d.abandonedAt = d.after(abandonAfter)
	m.lane.Busy(d.abandonedAt)
	if h.device {
		d.setStall(d.after(stallTime))
	}
	if h.pick.OneIn(3) {
		c.call = nil
		m.runGuarded(call)
	}
	return false
}

func (m *Mount) runGuarded(call func()) {
	m.inRun = true
	call()
	m.inRun = false
}

// ReadsBlock reports to diskguard whether ReadNow may hang.
func (f *file) ReadsBlock() bool {
	h := f.mount.disk.hang
	return h != nil && h.reads && f.mount.guarded
}

// blockInRead stalls the lane until Thaw, if a read hangs that cannot be abandoned.
func (f *file) blockInRead() {
	if m := f.mount; f.ReadsBlock() && !m.inRun {
		m.lane.Stall()
		m.disk.hang.blocked = append(m.disk.hang.blocked, m.lane)
	}
}

// Deliver completes the call.
func (c *hungCall) Deliver() {
	if c.call != nil {
		c.mount.runGuarded(c.call)
	}
	c.returned()
}
