package journal

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// replayBytes is the size of a read during replay.
const replayBytes = 1 << 20

// concurrentReadsMax limits the journals that are read concurrently. It is enough to keep the
// device busy.
const concurrentReadsMax = 16

// Summary is the result of a replay.
type Summary struct {
	// Run is the replayed run. Its number is 0 if the log directory has never been used.
	Run Run
	// Shards has one element for each shard that left a journal.
	Shards []ShardSummary
	// Served reports whether a node has served requests on these logs. The caller sets it before
	// passing the Summary to Begin, which stores it in the base file. If the new run crashes before it
	// writes its note file (see note.go), the next startup gets the stored value from Past.Served.
	Served bool
	// noted is the run number in the note, which may be from another copy of the directory.
	noted uint64
}

// NextNumber returns the number of the run that Begin starts. It is above the note's, so that a
// crash before the next note does not look like a missing journal.
func (s Summary) NextNumber() uint64 { return max(s.Run.Number, s.noted) + 1 }

// ShardSummary describes one shard's replayed journal.
type ShardSummary struct {
	Shard   int
	Frames  int64
	Entries int64
	Bytes   int64
	// Torn is set if the last frame is incomplete. The crash interrupted its commit, so it was never
	// acknowledged.
	Torn bool
}

// Past gives access to the journals of the previous run.
//
// A torn last frame is an interrupted commit, and simply ends the journal. A corrupt frame before
// valid ones, or a missing file, causes ErrCorrupt: acknowledged data is lost, and only an operator
// or another replica can restore it. A missing journal causes ErrMissing.
type Past struct {
	disk env.Disk
	base base
	// entryBuffer is reused by visitBase.
	entryBuffer []byte
	// note is non-nil if a run has left its note file behind.
	note *note
	// fromStates is set if base was read from the states file of a clean shutdown. There are then no
	// journals to replay.
	fromStates bool
	// rival is the result of Rival. If it is set, Find stores the journals' defect instead of failing.
	rival  *Past
	defect error
	// files is sorted by shard, then generation. Obsolete files have generation 0.
	files  []*oldFile
	shards []*shardJournal
	open   []env.File
}

// Find locates each shard's journal from the previous run, and finds its end. It modifies nothing
// and may be called again. The caller must close the result.
func Find(t *task.Task, disk env.Disk) (*Past, error) {
	p := &Past{disk: disk}
	var err error
	if p.note, err = readNote(t, disk); err != nil {
		return nil, err
	}
	if err = p.findBase(t); err != nil {
		return nil, err
	}
	if err = p.findStates(t); err == nil && !p.fromStates {
		err = p.findShards(t)
	}
	if p.rival != nil && (errors.Is(err, ErrCorrupt) || errors.Is(err, ErrMissing)) {
		p.defect = err
		return p, nil
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// Stopped reports whether the previous run shut down cleanly. If so, everything that it
// acknowledged is durable in the logs' own files.
func (p *Past) Stopped() bool { return p.fromStates || (p.base.run.Number > 0 && p.note == nil) }

// Interrupted reports whether a run has written its note, but not its States.
func (p *Past) Interrupted() bool { return p.note != nil && !p.fromStates }

// Served reports whether an Odradek node has served requests on these logs. If not, no client has
// changed them since the node took over the directory.
func (p *Past) Served() bool {
	if p.fromStates {
		return true
	}
	if p.note != nil {
		return !p.note.unserved
	}
	return p.base.served
}

// Close closes the journal files.
func (p *Past) Close() {
	for _, f := range p.open {
		_ = f.Close() // read-only
	}
	p.open = nil
}

// Visit calls visit for the entries of the base file, then for each shard's entries in append
// order. A log stays on one shard for a whole run, so its entries arrive in order. Visit stops at
// the first error from visit.
func (p *Past) Visit(t *task.Task, visit func(Entry) error) (Summary, error) {
	return p.visit(t, visit, func(visitOne func(t *task.Task, i int)) {
		for i := range p.shards {
			visitOne(t, i)
		}
	})
}

// Survey is like Visit, but reads the journals concurrently, so the entries of different shards may
// interleave. visit must not block.
func (p *Past) Survey(t *task.Task, visit func(Entry) error) (Summary, error) {
	return p.visit(t, visit, func(visitOne func(t *task.Task, i int)) {
		task.Each(t, "read a journal", len(p.shards), concurrentReadsMax, visitOne)
	})
}

func (p *Past) visit(
	t *task.Task, visit func(Entry) error, all func(visitOne func(t *task.Task, i int)),
) (Summary, error) {
	summary := Summary{Run: p.base.run}
	if p.note != nil {
		summary.noted = p.note.run
	}
	if p.defect != nil {
		return summary, p.defect
	}
	if err := p.visitBase(t, visit); err != nil {
		return summary, err
	}
	each := make([]ShardSummary, len(p.shards))
	errs := make([]error, len(p.shards))
	failed := false
	all(func(t *task.Task, i int) {
		if !failed {
			each[i], errs[i] = p.visitShard(t, p.shards[i], visit)
			failed = errs[i] != nil
		}
	})
	for i, one := range each {
		if errs[i] != nil {
			return summary, p.shards[i].wrapError(errs[i])
		}
		if one.Frames > 0 || one.Torn {
			summary.Shards = append(summary.Shards, one)
		}
	}
	return summary, nil
}

// oldFile is a journal file found at startup.
type oldFile struct {
	name  string
	shard uint32
	// number is the number in the file name.
	number uint32
	file   env.File
	window *window
	// generation is 0 if the file does not begin with a frame of the run being replayed.
	generation uint64
	first      Sequence
}

// list opens all journal files and reads their first headers.
func (p *Past) list(t *task.Task) error {
	entries, err := p.disk.List(directory)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, entry := range entries {
		shard, n, ok := parseFileName(entry.Name)
		if !ok {
			continue
		}
		f := &oldFile{name: fileName(shard, n), shard: shard, number: uint32(n)}
		if f.file, err = p.disk.Open(f.name); err != nil {
			return err
		}
		p.open = append(p.open, f.file)
		if err := p.readFirstHeader(t, f); err != nil {
			return err
		}
		p.files = append(p.files, f)
	}
	slices.SortStableFunc(p.files, func(a, b *oldFile) int {
		return cmp.Or(cmp.Compare(a.shard, b.shard), cmp.Compare(a.generation, b.generation))
	})
	return nil
}

// readFirstHeader determines a file's generation and first sequence.
func (p *Past) readFirstHeader(t *task.Task, f *oldFile) error {
	if f.file.Size() < env.BlockSize {
		return nil // its creation was interrupted
	}
	block := make([]byte, env.BlockSize) // read only one block: most files are not needed
	if _, err := f.file.ReadAt(t, block, 0); err != nil {
		return err
	}
	if p.base.run.Number == 0 && isFrame(block) {
		return fmt.Errorf("%w: %s exists, but %s is missing", ErrCorrupt, f.name, baseName)
	}
	h, ok := parseFrameHeader(block, p.base.run.Salt)
	if ok && h.run == p.base.run.Number && h.shard == f.shard {
		f.generation, f.first = h.generation, h.sequence
	}
	return nil
}

// shardJournal is one shard's journal. Its files are ordered from the oldest needed one to the one
// with the last complete frame.
type shardJournal struct {
	shard  uint32
	files  []*oldFile
	torn   bool
	window window
	// inDoubt is the first entry that is Entry.InDoubt, or 0.
	inDoubt Sequence
}

func (s *shardJournal) wrapError(err error) error {
	return fmt.Errorf("replay the journal of shard %d: %w", s.shard, err)
}

// findShards groups the files by shard, and finds the start and end of each journal.
func (p *Past) findShards(t *task.Task) error {
	if err := p.list(t); err != nil {
		return err
	}
	if err := p.checkNote(); err != nil {
		return err
	}
	for rest := p.files; len(rest) > 0; {
		s := &shardJournal{shard: rest[0].shard}
		n := slices.IndexFunc(rest, func(f *oldFile) bool { return f.shard != s.shard })
		if n < 0 {
			n = len(rest)
		}
		s.files = rest[:n]
		for _, f := range s.files {
			f.window = &s.window
		}
		p.shards, rest = append(p.shards, s), rest[n:]
	}
	errs := make([]error, len(p.shards))
	task.Each(t, "find a journal's end", len(errs), concurrentReadsMax, func(t *task.Task, i int) {
		errs[i] = p.findChain(t, p.shards[i])
	})
	for i, err := range errs {
		if err != nil {
			return p.shards[i].wrapError(err)
		}
	}
	return nil
}

// findChain finds the journal's last frame, verifies that no newer frame exists, and reduces
// s.files to the files that the last frame records as needed.
func (p *Past) findChain(t *task.Task, s *shardJournal) error {
	chain, others, end, err := p.findEnd(t, s.files)
	if err != nil {
		return err
	}
	s.torn = end.torn
	// The next frame is written only after a commit has finished, so a torn frame proves that the
	// commit before it finished. Without a torn frame, the segment syncs of the last commit may not
	// have finished.
	if !end.torn {
		s.inDoubt = end.overlapped
	}
	if others, err = end.mayHoldMore(chain, others); err != nil {
		return err
	}
	if err := p.checkOthers(t, others, end); err != nil {
		return err
	}
	for len(chain) > 0 && chain[0].generation < end.oldest {
		chain = chain[1:]
	}
	s.files = chain
	for i, f := range chain {
		if f.generation != end.oldest+uint64(i) {
			return f.misplaced(end.oldest+uint64(i), f.first)
		}
	}
	if len(chain) == 0 {
		return nil
	}
	// After a kill, the last frame may be only in a cache. Recovery is about to act on it, for example
	// by replacing segments, so a power loss must not take it back.
	return chain[len(chain)-1].file.Sync(t)
}

// mayHoldMore returns the files that could hold frames newer than the last one found. A file is
// never written before the previous file's end frame names it, so this is usually the named file or
// none. chain and others are the results of findEnd.
func (s *scanned) mayHoldMore(chain, others []*oldFile) ([]*oldFile, error) {
	if len(chain) == 0 || s.ended && s.nextFile == 0 {
		return others, nil
	}
	if s.nextFile == 0 {
		return nil, nil
	}
	last := chain[len(chain)-1]
	// Search chain too: the named file may be a recycled one that still starts with old frames.
	for _, f := range slices.Concat(others, chain) {
		if f.number != s.nextFile {
			continue
		}
		if f.file.Size() < env.BlockSize { // files are preallocated before an end frame names them
			return nil, fmt.Errorf("%w: %s continues in %s, which has only %d bytes", ErrCorrupt,
				last.name, f.name, f.file.Size())
		}
		return []*oldFile{f}, nil
	}
	return nil, fmt.Errorf("%w: %s continues in %s, which is missing",
		ErrCorrupt, last.name, fileName(last.shard, int(s.nextFile)))
}

// misplaced returns the error for a file with an unexpected generation or first sequence.
func (f *oldFile) misplaced(generation uint64, first Sequence) error {
	return fmt.Errorf("%w: a file before %s is missing or corrupt: generation %d starts at entry"+
		" %d, want generation %d at entry %d",
		ErrCorrupt, f.name, f.generation, f.first, generation, first)
}

// visitShard visits the entries of one shard's journal.
func (p *Past) visitShard(
	t *task.Task, s *shardJournal, visit func(Entry) error,
) (ShardSummary, error) {
	summary := ShardSummary{Shard: int(s.shard), Torn: s.torn}
	next := Sequence(0)
	for i, f := range s.files {
		if i > 0 && f.first != next {
			return summary, f.misplaced(f.generation, next)
		}
		scanned, err := p.scan(t, f, func(e Entry) error {
			e.InDoubt = s.inDoubt > 0 && e.Sequence >= s.inDoubt
			return visit(e)
		})
		if err != nil {
			return summary, err
		}
		next = scanned.next
		summary.Frames += scanned.frames
		summary.Entries += scanned.entries
		summary.Bytes += scanned.position
	}
	return summary, nil
}

// findEnd finds and scans the newest file with a complete frame. chain holds the files up to and
// including it, and others holds the files without a complete first frame.
func (p *Past) findEnd(
	t *task.Task, files []*oldFile,
) (chain, others []*oldFile, end scanned, err error) {
	known := slices.IndexFunc(files, func(f *oldFile) bool { return f.generation > 0 })
	if known < 0 {
		return nil, files, end, nil
	}
	chain, others = files[known:], slices.Clone(files[:known])
	torn := false
	for len(chain) > 0 {
		f := chain[len(chain)-1]
		end, err = p.scan(t, f, nil)
		if err != nil {
			return nil, nil, end, err
		}
		if end.frames > 0 {
			err := p.checkTail(t, f, end)
			end.torn, end.ended = end.torn || torn, end.ended || torn
			return chain, others, end, err
		}
		// The first commit to a new file was torn.
		torn = true
		others = append(others, f)
		chain = chain[:len(chain)-1]
	}
	return chain, others, scanned{torn: torn}, nil
}

// scanned is the result of scanning a file's frames.
type scanned struct {
	frames   int64
	entries  int64
	position int64
	// next is the sequence of the entry after the last.
	next   Sequence
	oldest uint64
	// torn is set if an incomplete frame starts at position. ended is set if the file has an end frame
	// or is full.
	torn, ended bool
	// nextFile is the file number in the end frame, or 0 if there is no end frame.
	nextFile uint32
	// overlapped is the first sequence of the last frame if that frame was written during its segment
	// syncs, and otherwise 0. scan sets it only if visit is nil.
	overlapped Sequence
}

// scan reads a file's frames from the start, up to the end frame or the first invalid frame.
func (p *Past) scan(
	t *task.Task, f *oldFile, visit func(Entry) error,
) (end scanned, err error) {
	end.next = f.first
	for end.position+env.BlockSize <= f.file.Size() {
		block, err := f.read(t, end.position, env.BlockSize)
		if err != nil {
			return end, err
		}
		h, ok := p.header(block, f)
		if !ok || h.sequence != end.next {
			return end, nil
		}
		if h.size() > f.file.Size()-end.position {
			return end, fmt.Errorf("%w: %s at %d: frame extends past the end of the file",
				ErrCorrupt, f.name, end.position)
		}
		bytes, err := f.read(t, end.position, int(h.size()))
		if err != nil {
			return end, err
		}
		payload := bytes[frameHeaderSize : frameHeaderSize+int(h.length)]
		if crc32.Checksum(payload, castagnoli()) != h.payloadCRC {
			end.torn = true
			return end, nil
		}
		end.overlapped = 0
		if visit != nil {
			err := visitEntries(payload, h.entries, h.sequence, int(h.shard), visit)
			if err != nil {
				return end, err
			}
		} else if kindsIn(payload).overlapsSyncs() {
			end.overlapped = h.sequence
		}
		end.position += h.size()
		end.frames++
		end.entries += int64(h.entries)
		end.next = h.sequence + Sequence(h.entries)
		end.oldest = h.oldest
		if end.nextFile = h.next; h.next > 0 {
			end.ended = true
			return end, nil
		}
	}
	end.ended = true
	return end, nil
}

// header parses a frame header, and reports whether it matches f's run, shard and generation.
func (p *Past) header(block []byte, f *oldFile) (frameHeader, bool) {
	h, ok := parseFrameHeader(block, p.base.run.Salt)
	return h, ok && h.run == p.base.run.Number && h.shard == f.shard && h.generation == f.generation
}

// checkTail verifies that f has no newer frame after the position where the scan ended. Only the
// last commit can be torn, so a newer frame means that the frame at that position was durable and
// is now corrupt.
func (p *Past) checkTail(t *task.Task, f *oldFile, end scanned) error {
	if end.ended {
		return nil
	}
	for at := end.position + env.BlockSize; at < f.file.Size(); at += env.BlockSize {
		block, err := f.read(t, at, env.BlockSize)
		if err != nil {
			return err
		}
		if h, ok := p.header(block, f); ok && h.sequence > end.next {
			return fmt.Errorf("%w: %s at %d: corrupt frame is followed by entry %d at %d",
				ErrCorrupt, f.name, end.position, h.sequence, at)
		}
	}
	return nil
}

// checkOthers searches files in full for frames newer than end. Such a frame means that the first
// frame of its file was durable and is now corrupt.
func (p *Past) checkOthers(t *task.Task, files []*oldFile, end scanned) error {
	for _, f := range files {
		for at := int64(env.BlockSize); at < f.file.Size(); at += env.BlockSize {
			block, err := f.read(t, at, env.BlockSize)
			if err != nil {
				return err
			}
			h, ok := parseFrameHeader(block, p.base.run.Salt)
			if ok && h.run == p.base.run.Number && h.shard == f.shard && h.sequence > end.next {
				return fmt.Errorf("%w: %s starts with a corrupt frame, followed by entry %d",
					ErrCorrupt, f.name, h.sequence)
			}
		}
	}
	return nil
}

// window caches the last read from a shard's files.
type window struct {
	of    *oldFile
	at    int64
	bytes []byte
	buf   []byte
}

// read returns n bytes of a file, valid until the next read of the shard's files.
func (f *oldFile) read(t *task.Task, at int64, n int) ([]byte, error) {
	w := f.window
	if w.of == f && at >= w.at && at+int64(n) <= w.at+int64(len(w.bytes)) {
		return w.bytes[at-w.at:][:n], nil
	}
	size := min(int64(max(n, replayBytes)), f.file.Size()-at)
	if capacity := max(size, int64(n)); int64(cap(w.buf)) < capacity {
		w.buf = make([]byte, capacity+capacity/4) // the next State may be a little larger
	}
	buf := w.buf[:size]
	w.of = nil
	got, err := f.file.ReadAt(t, buf, kafka.Position(at))
	if err != nil {
		return nil, err
	}
	clear(buf[got:])
	w.of, w.at, w.bytes = f, at, buf
	return buf[:n], nil
}

// visitEntries calls visit for each entry in payload.
func visitEntries(
	payload []byte, count uint32, first Sequence, shard int, visit func(Entry) error,
) error {
	for i := range count {
		e, rest, ok := nextEntry(payload)
		if !ok {
			return fmt.Errorf("%w: entry %d of %d extends past the end of its frame", ErrCorrupt, i, count)
		}
		e.Shard = shard
		if first > 0 {
			e.Sequence = first + Sequence(i)
		}
		if err := visit(e); err != nil {
			return err
		}
		payload = rest
	}
	return nil
}
