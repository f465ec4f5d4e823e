package disk

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/schedule"
	"odradek/sim/trace"
)

// Config is how a disk is built.
type Config struct {
	// Total is the disk's room in bytes.
	Total int64
	// Aside is what Preallocate and Reserve leave of it: see env.Disk.
	Aside int64
	// Sync, Through and Read are what the operations usually take at least.
	Sync, Through, Read time.Duration
}

// DefaultConfig is a fast SSD with room for a test.
func DefaultConfig() Config {
	return Config{
		Total: 4 << 30, Aside: 4 << 20, Sync: 150 * time.Microsecond,
		Through: 80 * time.Microsecond, Read: 60 * time.Microsecond,
	}
}

// perPage is what each page adds to an operation.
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

	root    *directory
	changes []change
	pages   pagePool
	numbers uint64
	// unclean are the files that a power loss would change.
	unclean []*inode
	// used and free are counted in pages; squeezed is how much is hidden from
	// programs while the disk is nearly full.
	used     int64
	squeezed int64
	// lacked is when what is kept aside was last found missing as hidden room came back.
	lacked kafka.Instant
	// descriptors is nil until it is asked for.
	descriptors *Descriptors
	inodes      inodes
	// slowUntil is what SlowUntil returns.
	slowUntil kafka.Instant

	mounts       []*Mount
	operations   []*operation
	writeBehinds []*writeBehind
	stallUntil   kafka.Instant
	writeDelay   time.Duration
	hang         *hang
	aim          *aim
	targets      []*target
	failing      []failing
	// broken and readable are set by Break.
	broken, readable bool
	// struck is what the crash that is about to come is counted as; see countCrash.
	struck  *uint64
	crashes int
	harm    Harm
	kinds   []*fileKind
	// kindsByName are the kinds of the names that were asked for.
	kindsByName map[string]*fileKind
	// FileKind, when set, names the kind of the file or directory that has a path, for
	// Reached. The empty path is the log directory itself.
	FileKind func(name string) string
	flipped  []FlippedBit
	// throughs counts the write-throughs that have ended well.
	throughs uint64
	// Spare, when set, reports whether a byte of a file must not flip: one that no
	// program could notice.
	Spare func(name string, content []byte, at kafka.Position) bool
	// crashed is when each crash was.
	crashed []kafka.Instant
}

// New makes an empty disk of a node.
func New(s *schedule.Scheduler, plan *fault.Plan, node int, name string, c Config,
	noise chance.Stream) *Disk {
	return &Disk{
		scheduler: s, plan: plan, node: node, name: name, config: c, noise: noise,
		root: &directory{}, kindsByName: map[string]*fileKind{},
	}
}

func (d *Disk) room(pages int) bool {
	return pages == 0 || (d.used+int64(pages))*pageSize <= d.config.Total-d.squeezed
}

// roomToSpare is room without what is kept aside.
func (d *Disk) roomToSpare(pages int) bool {
	return pages == 0 || d.room(pages+int(d.config.Aside/pageSize))
}

// free is the room left without what is kept aside.
func (d *Disk) free() int64 {
	return max(0, d.config.Total-d.squeezed-d.used*pageSize-d.config.Aside)
}

// full reports whether only little is left but for what is kept aside.
func (d *Disk) full() bool { return d.free() <= d.config.Aside/4 || d.inodes.out }

// losesReserve draws whether reserved room is not there, on a disk that has no other.
func (d *Disk) losesReserve(n *inode) (value uint64, lost bool) {
	if d.room(1) {
		return 0, false
	}
	if value, lost = d.plan.Draw(fault.DiskLostReserve, d.node); lost {
		d.plan.Fired(fault.DiskLostReserve)
		d.alarm(fault.DiskLostReserve, n)
	}
	return value, lost
}

// HasAside reports whether what is kept aside is there.
func (d *Disk) HasAside() bool {
	return d.config.Aside > 0 && d.room(int(d.config.Aside/pageSize)) && !d.inodes.lackReserve()
}

// HadAside reports whether what is kept aside is there, and was at all times since an instant.
func (d *Disk) HadAside(since kafka.Instant) bool { return d.HasAside() && d.lacked <= since }

// Squeeze hides all but some bytes of the free room, until Unsqueeze. What is kept aside
// stays.
func (d *Disk) Squeeze(left int64) {
	d.Unsqueeze() // after TakeAll this brings back what is kept aside
	d.squeezed = max(0, d.config.Total-d.used*pageSize-left-d.config.Aside)
}

// TakeAll hides all of the free room, until Unsqueeze, with what is kept aside.
func (d *Disk) TakeAll() { d.squeezed = max(0, d.config.Total-d.used*pageSize) }

// KeepFull is like TakeAll, and also takes all that is freed later, as a runaway program does.
func (d *Disk) KeepFull() { d.squeezed = d.config.Total }

// Unsqueeze gives the hidden room back.
func (d *Disk) Unsqueeze() {
	if d.squeezed > 0 && !d.HasAside() {
		d.lacked = d.scheduler.Now()
	}
	d.squeezed = 0
}

// StallUntil has no operation finish before an instant.
func (d *Disk) StallUntil(at kafka.Instant) { d.stallUntil = max(d.stallUntil, at) }

// stallTime is longer than any run.
const stallTime = 10_000 * time.Hour

// Stall has no operation finish until Resume or Heal.
func (d *Disk) Stall() { d.StallUntil(d.after(stallTime)) }

// Resume ends a stall.
func (d *Disk) Resume() {
	if d.stallUntil > d.scheduler.Now() {
		d.endStall()
	}
	d.stallUntil = 0
}

// DelayWrites adds a delay to each durable write and file sync, as a saturated device does. Zero
// ends that.
func (d *Disk) DelayWrites(delay time.Duration) { d.writeDelay = delay }

// Unclean reports whether a power loss now could lose anything.
func (d *Disk) Unclean() bool {
	return len(d.unclean) > 0 || len(d.changes) > 0 || len(d.operations) > 0
}

// Heal ends what is wrong with the device: no stall, all its room, every page
// readable.
func (d *Disk) Heal() {
	d.Thaw()
	d.Resume()
	d.Unsqueeze()
	d.UnlimitInodes()
	d.Descriptors().Unlimit()
	d.Repair()
	d.DropAims()
	d.eachFile(d.root, func(n *inode) {
		for i := range n.flags {
			n.flags[i] &^= bad
		}
	})
}

// endStall has what the stall holds up finish now.
func (d *Disk) endStall() {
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

// eachFile visits every file that programs see, in the order of the names.
func (d *Disk) eachFile(dir *directory, visit func(n *inode)) {
	for _, e := range dir.visible {
		if e.dir != nil {
			d.eachFile(e.dir, visit)
		} else {
			visit(e.file)
		}
	}
}

// alarm tells the story of a fault that fired.
func (d *Disk) alarm(kind fault.Kind, n *inode) {
	note := trace.Note{At: d.scheduler.Now(), Who: d.name, Kind: kind.String()}
	if n != nil {
		note.Subject = n.label
	}
	d.scheduler.Trace.Alarm(note)
}

func (d *Disk) soiled(n *inode) {
	if !n.unclean {
		n.unclean = true
		d.unclean = append(d.unclean, n)
	}
}

// FlippedBit is where a bit flipped.
type FlippedBit struct {
	// Name is the file's name at that time.
	Name     string
	Position kafka.Position
	// Through is the number of the write-through that wrote it, if that was the
	// last of its file; otherwise 0.
	Through uint64
}

// LastThrough tells of the last write-through to files whose names begin so: its
// number, 0 if there was none, and how long before the next crash it ended.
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

// FlippedBits are the bits that have flipped so far: what a checker expects a program
// to find, and nothing else.
func (d *Disk) FlippedBits() []FlippedBit { return d.flipped }

// drawStoredByte picks a byte of some files: one in three times of what was written
// through last, as that is where a program looks for the end of what it wrote.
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

// FlipBit flips a bit of a stored page that value picks. The page cache goes on
// showing the old bit until the page is evicted. It reports whether there was
// a page.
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
	n.flags[i] |= lying
	d.harm.Flips++
	d.flipped = append(d.flipped,
		FlippedBit{n.label, kafka.Position(at), n.lastThrough.covers(int64(at))})
	return true
}
