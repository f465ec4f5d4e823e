package log

import (
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
)

// A process may have some thousand files open, and a broker a hundred thousand partitions, to most
// of which nothing comes for a while. So a shard closes files that are at rest when it has too many
// open: who needs one opens it again, by its name. Those used last stay, as in any clock cache:
//
//	segments | a | b | c | d | ... |       the hand goes round, and closes who was not used since
//	               ^ hand                  it came by last
//
// That is done at the end of a turn, so what was read in it is open for all of it.

// openFiles are the files of a shard's segments, on its disk.
type openFiles struct {
	env.Disk
	// most is how many are to be open; 0 is any number, and then they are not listed.
	most     int
	segments []*segment
	hand     int
	// looks is how many files the hand may still pass.
	looks int
	// scanBytes is how much of a segment is read at a time by those who read all of it.
	scanBytes int
	scratch   []byte
	root      rootSync
}

// looksPerOpen is how many files the hand passes for one that was opened. It comes by twice before
// it closes one, so that is enough to keep up.
const looksPerOpen = 4

// add takes in a segment whose file was opened.
func (f *openFiles) add(s *segment) {
	if f.most == 0 {
		return
	}
	s.place = len(f.segments)
	f.segments = append(f.segments, s)
	f.looks += looksPerOpen
}

// remove forgets a segment whose file is closed.
func (f *openFiles) remove(s *segment) {
	if f.most == 0 {
		return
	}
	assert.That(f.segments[s.place] == s, "an open segment's list index is correct")
	last := len(f.segments) - 1
	f.segments[s.place], f.segments[last].place = f.segments[last], s.place
	f.segments[last] = nil
	f.segments = f.segments[:last]
}

func (f *openFiles) tooMany() bool { return f.most > 0 && len(f.segments) > f.most }

func (f *openFiles) hasRoom() bool { return f.most == 0 || len(f.segments) < f.most }

// closeSome closes files at rest if there are too many open.
func (f *openFiles) closeSome() {
	for ; f.looks > 0 && f.tooMany(); f.looks-- {
		if f.hand >= len(f.segments) {
			f.hand = 0
		}
		if s := f.segments[f.hand]; s.used || !s.rest() {
			s.used = false
			f.hand++
		}
	}
	f.looks = min(f.looks, len(f.segments))
}

// rest closes the log file if nobody would miss it, and reports whether it did.
func (s *segment) rest() bool {
	if s.kept || s.retired || s.readers > 0 || s.waiting > 0 || s.synced < s.size {
		return false
	}
	if s.isSent(0) {
		return false // a log that is cut has to know
	}
	s.written = s.size
	s.offsets.dropCache()
	s.times.dropCache()
	s.aborted.dropCache()
	_ = s.closeFile() // all of it is durable
	return true
}

// closeFile closes the log file if it is open.
func (s *segment) closeFile() error {
	if s.file == nil {
		return nil
	}
	file := s.file
	s.file = nil
	s.disk.remove(s)
	return file.Close()
}

// LimitFiles has the home keep no more files of segments open than it has to, beyond so many. It is
// called before there are logs.
func (h *Home) LimitFiles(most int) {
	if h.files.most = most; most > 0 {
		h.dirty.kept = min(h.dirty.kept, most)
	}
}

// isSent reports whether a connection has something to send of the log file, behind a position.
func (s *segment) isSent(position kafka.Position) bool {
	file, ok := s.file.(env.PinnedFile)
	return ok && file.PinnedBehind(position)
}
