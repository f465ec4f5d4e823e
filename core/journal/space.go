package journal

import "odradek/core/env"

// A journal's files hold recent entries, and one State for each log that has written in this run.
// Before the oldest file is released, the States in it are appended again at the end of the
// journal. A round is one such rewrite of every State. That frees space only if the files hold much
// more than the States, so the number of files grows with the States. Let S be the space reserved
// for all States, including padding and growth:
//	[used: States, S] [used: recent entries] [current] [ready: S and some slack]
//	<-- one round rewrites at most S -->               <-- never rejected -->
//   - Files are normally released only when more than usedMax are full, and usedMax files hold at
//     least S. So each round of rewriting follows at least as many bytes of new entries, and an
//     idle journal stops writing after one round.
//   - When only the States remain, at most usedMax files are full. The rest of filesMax is enough
//     for Ready to accept an entry, so a round always ends with free space.

// freeBytes returns a lower bound on the bytes of frames that fit in the current and ready files.
// It assumes that each file wastes a tail that is too small for a frame of the given size, or for a
// full commit.
func (j *Journal) freeBytes(size int64) int64 {
	wasted := max(size, int64(j.options.CommitBytes))
	free := max(0, j.current.left()-wasted)
	for _, f := range j.ready {
		free += max(0, f.left()-wasted)
	}
	return free
}

// rollFreesSpace reports whether the largest entry that was rejected for lack of space
// (j.rejectedBytes) would fit if the current file were released early. The other files would then
// hold only the rewritten States and the frames that record the roll and the release.
func (j *Journal) rollFreesSpace() bool {
	wasted := max(j.rejectedBytes, int64(j.options.CommitBytes)) + env.BlockSize
	free := max(0, j.options.FileBytes-j.writers.stateReserve-2*env.BlockSize-wasted) +
		int64(len(j.ready))*max(0, j.options.FileBytes-wasted)
	return len(j.ready) > 0 && free >= j.rejectedBytes+j.reserve()
}

// mustRoll reports whether only releasing the current file can unblock appends: everything is
// committed, no file is full, and the disk has no space for another.
func (j *Journal) mustRoll() bool {
	return j.noSpace && len(j.used) == 0 && j.rejectedBytes > 0 && j.stagedBytes == 0 &&
		j.freeBytes(j.rejectedBytes) < j.rejectedBytes+j.reserve() && j.rollFreesSpace()
}

// stateReserve returns the space to reserve for a log's next State, given the size of its last one.
// It allows for the State to double in size and to need a frame of its own. A State larger than a
// regular commit gets extra space, because it may not fit in the rest of a file, which is then
// wasted.
func (j *Journal) stateReserve(dataBytes int) int64 {
	const headers = frameHeaderSize + entryHeaderSize
	if padded(headers+dataBytes) <= j.options.CommitBytes {
		return int64(padded(headers + 2*dataBytes))
	}
	return int64(padded(headers + 3*dataBytes))
}

// reserve returns the space that must stay free so that every log can append a State when a file is
// released.
func (j *Journal) reserve() int64 {
	return j.writers.stateReserve + int64(j.options.CommitBytes)
}

// freeBytesWanted returns the free space below which appends are rejected, or soon will be.
func (j *Journal) freeBytesWanted() int64 {
	slack := 2 * int64(j.options.CommitBytes)
	return j.rejectedBytes + j.reserve() + slack
}

// lowOnSpace reports whether appends are rejected for lack of file space, or soon will be.
func (j *Journal) lowOnSpace() bool {
	return j.freeBytes(j.rejectedBytes) < j.stagedBytes+j.freeBytesWanted()
}

// filesFor returns the number of files that is guaranteed to hold the given bytes of frames.
func (j *Journal) filesFor(bytes int64) int {
	each := j.options.FileBytes - env.BlockSize - max(j.rejectedBytes, int64(j.options.CommitBytes))
	return int((bytes + each - 1) / each)
}

func (j *Journal) filesTotal() int { return 1 + len(j.used) + len(j.ready) }

// usedMax returns the number of full files to keep before releasing the oldest: as many as the
// States may fill, and at least spreadFiles. Keeping one delays each release, so that background
// writeback has already flushed most of the segment data that the release must sync.
func (j *Journal) usedMax() int { return max(j.spreadFiles(), j.filesFor(j.writers.stateReserve)) }

// filesMax returns the current limit on the number of files.
func (j *Journal) filesMax() int {
	return max(j.options.FilesMax, 1+j.usedMax()+j.filesFor(j.freeBytesWanted()))
}

// mustRelease reports whether the oldest used file should be released.
func (j *Journal) mustRelease() bool {
	return len(j.used) > j.usedMax() ||
		len(j.used) > 0 && (j.lowOnSpace() || j.used[0].generation <= j.corruptUpTo)
}

// mustGrow reports whether to create another file instead of waiting for a release.
func (j *Journal) mustGrow() bool {
	low := j.lowOnSpace()
	switch {
	case j.noSpace || len(j.ready) > 0 && !low || j.filesTotal() >= j.filesMax():
		return false
	case len(j.used) > j.usedMax():
		// Wait until the current file is 3/4 full: a pending release may supply a file before then.
		return j.current.left() < j.current.size/4
	case low || j.mustLeaveCurrent():
		return true
	}
	return j.current.left() < j.current.size/2
}
