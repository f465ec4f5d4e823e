package segment_test

import (
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
)

// trackedFile is tracked from Track until a test resets the field.
type trackedFile struct {
	env.File
	tracked bool
}

func (f *trackedFile) Track()        { f.tracked = true }
func (f *trackedFile) Tracked() bool { return f.tracked }

// The segment gets offset n, of 100 bytes, at second n. It is tracked after offset 2.
func TestWhichOffsetsNeedVerification(t *testing.T) {
	file := &trackedFile{}
	s := &segment.Segment{File: file}
	at := func(seconds int) kafka.Instant { return kafka.Instant(seconds * int(time.Second)) }
	for s.Next < 8 {
		s.Next, s.Size = s.Next+1, s.Size+100
		s.NoteAppend(s.Next-1, at(int(s.Next-1)), 300)
	}
	check := func(when string, seconds int, want string) {
		got := []byte("........")
		for offset := range s.Next {
			if s.NeedsVerification(offset, offset+1, at(seconds)) {
				got[offset] = 'v'
			}
		}
		if string(got) != want {
			t.Errorf("%s: got %s, want %s", when, got, want)
		}
	}
	check("tracked", 1000, "vvv.....")
	file.tracked = false
	check("after the last append", 7, "vvvvvv..")
	check("a second later", 8, "vvvvvvv.")
	check("two seconds later", 9, "vvvvvvvv")
	s.NoteCold()
	check("after a cache miss", 7, "vvvvvvvv")
	if s.NoteVerified(1, 2, at(10)) || !s.NoteVerified(2, 4, at(11)) || s.NoteVerified(1, 3, at(12)) {
		t.Error("only the second read continues an earlier one")
	}
	check("verified", 69, "v...vvvv")
	check("a minute later", 70, "vvvvvvvv")
	s.NoteCold()
	check("verified before a cache miss", 69, "vvvvvvvv")
	if !s.NoteVerified(4, 5, at(69)) {
		t.Error("a cache miss hides a sequential reader")
	}
}
