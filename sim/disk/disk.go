package disk

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
	"odradek/sim/trace"
)

// Config describes a disk.
type Config struct {
	// Total is the capacity in bytes.
	Total int64
	// Reserve is the emergency reserve, which Preallocate and Reserve cannot use; see env.Disk.
	Reserve int64
	// Sync, Through and Read are the base latencies of a sync, a write-through and an uncached read.
	Sync, Through, Read time.Duration
}

// DefaultConfig returns a fast SSD that is large enough for tests.
func DefaultConfig() Config {
	return Config{
		Total: 4 << 30, Reserve: 4 << 20, Sync: 150 * time.Microsecond,
		Through: 80 * time.Microsecond, Read: 60 * time.Microsecond,
	}
}

// perPage is the additional latency per page.
const perPage = 2 * time.Microsecond

// Disk is a device with one log directory. It outlives the processes of its
// node.
type Disk struct {
	scheduler *schedule.Scheduler
	plan      *fault.Plan
	node      int
	name      string
	config    Config
	noise     chance.Stream
	// steady is set by FixLatency, and losesAll during LoseUnsynced.
	steady, losesAll bool
	flusher          flusher

	root    *directory
	changes []change
	// changeCount counts all directory changes so far.
	changeCount uint64
	// borrowed are the pages of another disk; see Borrow.
	borrowed []borrowedPage
	pages    pagePool
	numbers  uint64
	// unclean are the files that a power loss would change.
	unclean []*inode
	// used counts the allocated pages. squeezed is the number of bytes hidden from programs to
	// simulate a full disk.
	used     int64
	squeezed int64
	// foreign counts the pages of used that Occupy has taken.
	foreign int64
	// reserveRestoredAt is when the reserve last became available again.
	reserveRestoredAt kafka.Instant
	// descriptors is created on first use.
	descriptors *Descriptors
	inodes      inodes
	// slowUntil is when the last artificially slowed operation completes; see SlowUntil.
	slowUntil kafka.Instant

	mounts        []*Mount
	operations    []*operation
	writeBehinds  []*writeBehind
	stallUntil    kafka.Instant
	senders       []blockedSender
	writeDelay    time.Duration
	hang          *hang
	abandonedAt   kafka.Instant
	countedCrash  *countedCrash
	targets       []*target
	pendingErrors []pendingError
	// callSites counts the operations of each call site. It is nil before FailAtCallSites.
	callSites map[callSite]int
	// broken and readable are set by Break.
	broken, readable bool
	// crashCounter is the counter that the imminent crash increments; see countCrash.
	crashCounter *uint64
	crashes      int
	powerLosses  int
	harm         Harm
	kinds        []*fileKind
	// kindsByName caches kindOf.
	kindsByName map[string]*fileKind
	// Path, when set, tells the disk from the other disks of its node in the story.
	Path string
	// FileKind, when set, classifies a path for Reached. The empty path is the log directory itself.
	FileKind func(name string) string
	flipped  []FlippedBit
	// corrupted lists the replicas whose files were damaged; see replicaOf.
	corrupted []string
	// throughs counts the successful write-throughs.
	throughs uint64
	// Spare, when set, reports whether a byte is exempt from bit flips because no program could detect
	// a flip in it.
	Spare func(name string, content []byte, at kafka.Position) bool
	// SilentFault, when set, is called for each write that reaches the device. It returns
	// fault.DiskLostWrite or fault.DiskMisdirectedWrite with a random number, which is 0 for no fault.
	SilentFault func(name string) (fault.Kind, uint64)
	badBlocks   []BadBlock
	// OnStep, when set, is called at each Step of a running program.
	OnStep func(Step)
	// intended has what was written to each file that has had a bad block.
	intended map[*inode][]byte
	// crashed holds the time of each crash.
	crashed []kafka.Instant
	// detached is set by SetDetached.
	detached bool
}

// New creates an empty disk for a node.
func New(s *schedule.Scheduler, plan *fault.Plan, node int, name string, c Config,
	noise chance.Stream) *Disk {
	return &Disk{
		scheduler: s, plan: plan, node: node, name: name, config: c, noise: noise,
		root: &directory{}, kindsByName: map[string]*fileKind{},
	}
}

func (d *Disk) fits(pages int) bool {
	return pages == 0 || (d.used+int64(pages))*pageSize <= d.config.Total-d.squeezed
}

// fitsOutsideReserve is like fits, but does not use the reserve.
func (d *Disk) fitsOutsideReserve(pages int) bool {
	return pages == 0 || d.fits(pages+int(d.config.Reserve/pageSize))
}

// free returns the free bytes, excluding the reserve.
func (d *Disk) free() int64 {
	return max(0, d.config.Total-d.squeezed-d.used*pageSize-d.config.Reserve)
}

// Space returns the free bytes, excluding the reserve, and the capacity.
func (d *Disk) Space() (free, total int64) { return d.free(), d.config.Total }

// Resize sets the capacity in bytes.
func (d *Disk) Resize(total int64) { d.config.Total = total }

// Occupy resizes the files of other programs, so that the given number of bytes is in use now.
// That includes the reserve. Unlike Squeeze it is not a fault, and outlasts Heal.
func (d *Disk) Occupy(bytes int64) {
	d.used -= d.foreign
	d.foreign = max(0, (bytes-d.config.Reserve)/pageSize-d.used)
	d.used += d.foreign
}

// Full reports whether the disk is out of inodes or has little free space beyond the reserve.
func (d *Disk) Full() bool { return d.free() <= d.config.Reserve/4 || d.inodes.out }

// losesReserve decides whether a write fails although the file had already allocated space for it
// (fault.DiskLostReserve). That happens only on a completely full disk.
func (d *Disk) losesReserve(n *inode) (value uint64, lost bool) {
	if d.fits(1) {
		return 0, false
	}
	if value, lost = d.plan.Draw(fault.DiskLostReserve, d.node); lost {
		d.plan.Fired(fault.DiskLostReserve)
		d.alarm(fault.DiskLostReserve, n)
	}
	return value, lost
}

// HasReserve reports whether the emergency reserve (Config.Reserve) is available.
func (d *Disk) HasReserve() bool {
	return d.config.Reserve > 0 && d.fits(int(d.config.Reserve/pageSize)) && !d.inodes.lackReserve()
}

// HadReserve reports whether the reserve has been available continuously since an instant.
func (d *Disk) HadReserve(since kafka.Instant) bool {
	return d.HasReserve() && d.reserveRestoredAt <= since
}

// Squeeze reduces the free space to at most left bytes, not counting the reserve, until Unsqueeze.
func (d *Disk) Squeeze(left int64) {
	d.recordWhile(fault.DiskFull, noSpace, true)
	d.unsqueeze() // if TakeAll hid the reserve, record that it is available again
	d.setSqueezed(max(0, d.config.Total-d.used*pageSize-left-d.config.Reserve))
}

// TakeAll hides all free space, including the reserve, until Unsqueeze.
func (d *Disk) TakeAll() {
	d.recordWhile(fault.DiskFull, noSpace, true)
	d.setSqueezed(max(0, d.config.Total-d.used*pageSize))
}

// KeepFull is like TakeAll, but also hides any space that is freed later, as if a runaway program
// kept filling the disk.
func (d *Disk) KeepFull() {
	d.recordWhile(fault.DiskFull, noSpace, true)
	d.setSqueezed(d.config.Total)
}

// Unsqueeze restores the hidden space.
func (d *Disk) Unsqueeze() {
	d.recordWhile(fault.DiskFull, noSpace, false)
	d.unsqueeze()
}

func (d *Disk) unsqueeze() {
	if d.squeezed > 0 && !d.HasReserve() {
		d.reserveRestoredAt = d.scheduler.Now()
	}
	d.setSqueezed(0)
}

// StallUntil prevents operations from completing before an instant.
func (d *Disk) StallUntil(at kafka.Instant) {
	d.record(fault.DiskStall, "for %v", at.Since(d.scheduler.Now()))
	d.setStall(max(d.stallUntil, at))
}

// stallTime is longer than any run.
const stallTime = 10_000 * time.Hour

// Stall prevents operations from completing until Resume or Heal.
func (d *Disk) Stall() {
	d.recordWhile(fault.DiskStall, deviceStalls, true)
	d.setStall(d.after(stallTime))
}

// Resume ends a stall.
func (d *Disk) Resume() {
	d.recordWhile(fault.DiskStall, deviceStalls, false)
	if d.stallUntil > d.scheduler.Now() {
		d.endStall()
	}
	d.setStall(0)
}

// DelayWrites adds a delay to each durable write and file sync, as a saturated device does. Zero
// removes the delay, except from the operations in flight.
func (d *Disk) DelayWrites(delay time.Duration) {
	d.recordWhile(fault.DiskSlowOperation, writesSlow, delay > 0)
	if d.writeDelay > 0 {
		d.disturb(disturbance.DiskSlow, d.writeDelay)
	}
	d.writeDelay = delay
	d.disturbWhile(disturbance.DiskSlow, &d.writeDelay, delay > 0)
}

// Heal ends all device faults: it resumes I/O, restores the free space and makes every page
// readable.
func (d *Disk) Heal() { d.HealExcept() }

// HealExcept is like Heal, but files with the given extensions keep their unreadable pages.
func (d *Disk) HealExcept(extensions ...string) {
	d.Thaw()
	d.Resume()
	d.Unsqueeze()
	d.UnlimitInodes()
	d.Descriptors().Unlimit()
	d.Repair()
	d.DropAims()
	d.eachFile(d.root, func(n *inode) {
		if slices.Contains(extensions, path.Ext(n.label)) {
			return
		}
		for i := range n.flags {
			n.flags[i] &^= bad
		}
	})
}

// endStall completes the stalled operations now.
func (d *Disk) endStall() {
	d.releaseSenders()
	d.scheduler.Hasten(func(actor schedule.Actor) bool {
		switch one := actor.(type) {
		case *operation:
			return one.mount != nil && one.mount.disk == d
		case *writeBehind:
			return one.file.disk == d
		}
		return false
	})
	now := d.scheduler.Now()
	d.eachFile(d.root, func(n *inode) { n.lastWrite = min(n.lastWrite, now) })
}

// eachFile visits every visible file in name order.
func (d *Disk) eachFile(dir *directory, visit func(n *inode)) {
	for _, e := range dir.visible {
		if e.dir != nil {
			d.eachFile(e.dir, visit)
		} else {
			visit(e.file)
		}
	}
}

// alarm adds a fault that took effect to the run's event log.
func (d *Disk) alarm(kind fault.Kind, n *inode) {
	note := trace.Note{At: d.scheduler.Now(), Who: d.name, Kind: kind.String()}
	if n != nil {
		note.Subject = n.label
	}
	d.scheduler.Trace.Alarm(note)
}

func (d *Disk) markUnclean(n *inode) {
	if !n.unclean {
		n.unclean = true
		n.dirtySince = d.scheduler.Now()
		d.unclean = append(d.unclean, n)
	}
}

// FlippedBit is the location of a flipped bit.
type FlippedBit struct {
	// Name is the file's name at that time.
	Name     string
	Position kafka.Position
	// Through is the sequence number of the file's last write-through if that write covered this byte,
	// and otherwise 0.
	Through uint64
}

// LastThrough describes the last write-through to a file with the given name prefix. It returns the
// write's sequence number, or 0 if there was none, and the time from its completion to the next
// crash, or to now if there has been no crash since.
func (d *Disk) LastThrough(prefix string) (number uint64, before time.Duration) {
	var last through
	d.eachFile(d.root, func(n *inode) {
		if strings.HasPrefix(n.label, prefix) && n.lastThrough.number > last.number {
			last = n.lastThrough
		}
	})
	for _, crash := range d.crashed {
		if crash >= last.ended {
			return last.number, crash.Since(last.ended)
		}
	}
	return last.number, d.scheduler.Now().Since(last.ended)
}

// FlippedBits returns the bits flipped so far. A checker expects that any corruption that a program
// reports is at one of these locations.
func (d *Disk) FlippedBits() []FlippedBit { return d.flipped }

// drawStoredByte picks a byte in one of the files. One time in three it picks from the latest
// write-through, because that is where recovery searches for the end of the data.
func drawStoredByte(files []*inode, pick *chance.Stream) (n *inode, at uint64) {
	newest := slices.MaxFunc(files, func(a, b *inode) int {
		return cmp.Compare(a.lastThrough.number, b.lastThrough.number)
	})
	if last := newest.lastThrough; last.number > 0 && pick.OneIn(3) {
		return newest, uint64(last.from) + pick.Below(uint64(last.to-last.from))
	}
	n = files[pick.Below(uint64(len(files)))]
	return n, pick.Below(uint64(n.durableSize))
}

// FlipBit flips a bit in a durable page. value seeds the choice of the bit. The page cache shows
// the old bit until the page is evicted. FlipBit reports whether it flipped a bit.
func (d *Disk) FlipBit(value uint64) bool {
	var files []*inode
	d.eachFile(d.root, func(n *inode) {
		if n.durableSize > 0 {
			files = append(files, n)
		}
	})
	if len(files) == 0 {
		return false
	}
	pick := chance.New(value, "rot")
	n, at := drawStoredByte(files, &pick)
	i := int(at / pageSize)
	if n.platter[i] == nil || n.flags[i]&dirty != 0 {
		return false
	}
	if d.Spare != nil && d.Spare(n.label, n.stored(), kafka.Position(at)) {
		return false
	}
	g := d.pages.copyOf(n.platter[i])
	g.data[at%pageSize] ^= 1 << pick.Below(8)
	d.pages.drop(n.platter[i])
	n.platter[i] = g
	n.flags[i] |= diverged
	d.record(fault.DiskBitRot, "a bit flips in %s, byte %d", n.label, at)
	d.harm.Flips++
	d.noteCorruption(n.label)
	n.wrong = append(n.wrong, wrongByte{int64(at), g.data[at%pageSize]})
	d.flipped = append(d.flipped,
		FlippedBit{n.label, kafka.Position(at), n.lastThrough.covers(int64(at))})
	return true
}
