package file

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

const receiptFormat = "%s %d %d %d %d %x %x"

// A token is "TOPIC_ID/RANDOM/JOURNAL_ID". It may lack the last part.
var tokenTopicID = regexp.MustCompile(`^[0-9a-f]{32}/`)

// receipt is the offset metadata of a partition. It may consist of only the token.
type receipt struct {
	token          string
	first, written int64   // the offsets [first, written) have been appended with this token
	file           version // after the last of these appends
	path           uint64  // the checksum of the file's path
}

func (r receipt) encode() string {
	return fmt.Sprintf(receiptFormat,
		r.token, r.first, r.written, r.file.Sequence, r.file.End.Position, r.file.End.Sum, r.path)
}

func decodeReceipt(metadata string) (r receipt) {
	if _, err := fmt.Sscanf(metadata, receiptFormat, &r.token, &r.first, &r.written,
		&r.file.Sequence, &r.file.End.Position, &r.file.End.Sum, &r.path); err != nil ||
		r.file.End.Position < 0 {
		return receipt{token: metadata}
	}
	return r
}

// Resume implements connect.Resumer.
func (s *fileSink) Resume(ctx context.Context, offsets []connect.SinkOffset) error {
	file, err := s.openFile()
	if err != nil {
		return err
	}
	defer file.Close() // after Sync
	if err := s.readJournal(); err != nil {
		return err
	}
	if err := s.inherit(offsets); err != nil {
		return err
	}
	var newest receipt
	related, behind := false, false
	journaled := s.last.byPartition()
	for _, o := range offsets {
		r, j := decodeReceipt(o.Metadata), journaled[o.TopicPartition]
		related = related || s.last.issued(r, j)
		behind = behind || r.token == j.Token && j.Offset < r.written
		if r.file.Sequence > newest.file.Sequence {
			newest = r
		}
	}
	if s.last.ID == "" && related && !behind {
		// Version 0.3 wrote the journal last. It does not count appends.
		s.last.File.Sequence = newest.file.Sequence
	}
	if !related {
		err = s.checkOwner(file)
	}
	if err == nil {
		err = s.reconcile(ctx, file, newest, related)
	}
	if err != nil {
		return err
	}
	s.last.ID = cmp.Or(s.last.ID, rand.Text())
	s.last.Connector, s.last.Deployment = s.task.Connector, s.task.Deployment
	s.last.File.Sequence = max(s.last.File.Sequence, newest.file.Sequence)
	if err := s.chooseOffsets(offsets); err != nil {
		return err
	}
	return s.journal.finish(s.last)
}

// readJournal sets s.last, which has text if its append was interrupted.
func (s *fileSink) readJournal() (err error) {
	if s.last, err = s.journal.read(doneSlot); err != nil {
		return err
	}
	pending, err := s.journal.read(pendingSlot)
	if len(pending.text) > 0 && !slices.Equal(pending.Offsets, s.last.Offsets) {
		s.last = pending
	}
	return err
}

func (e entry) byPartition() map[connect.TopicPartition]progress {
	offsets := map[connect.TopicPartition]progress{}
	for _, p := range e.Offsets {
		p.Token = decodeReceipt(p.receipt()).token
		offsets[p.partition()] = p
	}
	return offsets
}

// issued reports whether r is from this journal, which has p for the same partition.
func (e entry) issued(r receipt, p progress) bool {
	return r.token != "" && r.token == p.Token || e.ID != "" && strings.HasSuffix(r.token, "/"+e.ID)
}

// checkOwner prevents a second connector from repeating the records of the first.
func (s *fileSink) checkOwner(file *os.File) error {
	e, t := s.last, s.task
	if e.Connector == "" || e.Connector == t.Connector &&
		(e.Deployment == t.Deployment || e.Deployment == "" || t.Deployment == "") {
		return nil
	}
	if info, err := file.Stat(); err != nil || info.Size() == 0 {
		return err
	}
	owner := "connector " + e.Connector
	if e.Connector == t.Connector {
		owner += " of another cluster or worker group"
	}
	return connect.Halt(fmt.Errorf("cannot append to %s: it was written by %s; set file to another "+
		"path or, to append to it anyway, delete %s and restart the connector",
		s.path, owner, journalPath(s.path)))
}

// reconcile makes s.last describe the file. newest is the group's receipt of the last append,
// and related is whether the group's offsets come from this journal.
func (s *fileSink) reconcile(
	ctx context.Context, file *os.File, newest receipt, related bool,
) error {
	committed := newest.file
	hasCommitted, size, err := committed.compare(ctx, file)
	if err != nil {
		return err
	}
	lost := s.last.ID == "" && len(s.last.Offsets) == 0
	outdated := (lost || related) && s.last.File.Sequence < committed.Sequence
	if !lost && !related && !hasCommitted {
		s.task.Logger.Warn("the last committed records were appended to another file with this path, "+
			"as on another machine or under a mount point", "file", s.path)
	}
	switch {
	case outdated && hasCommitted && size == committed.End.Position:
		s.last = entry{File: committed} // the group's offsets are exact
		return nil
	case outdated && lost && !hasCommitted && newest.path != s.pathSum():
		s.task.Logger.Warn("the path has changed; continuing at the committed offsets", "file", s.path)
	case outdated && size > s.last.File.End.Position+int64(len(s.last.text)):
		return s.halt("its journal is lost or older than the file, and the file does not end with " +
			"the last committed record")
	case outdated && size == 0 && (lost || s.last.File.End.Position > 0):
		s.last = entry{File: committed}
	case len(s.last.text) > 0:
		return s.recover(ctx, file, s.last)
	}
	if ok, err := s.follow(ctx, file); err != nil {
		return err
	} else if !ok {
		return s.halt("it lacks the last records that were appended, as after a restore or an edit")
	}
	if size > 0 || committed.Sequence == 0 { // otherwise the file may still be put back
		s.last.File, err = versionOf(ctx, file, size, s.last.File.Sequence)
	}
	return err
}

func (s *fileSink) pathSum() uint64 { return logfile.Checksum([]byte(s.path)) }

// chooseOffsets continues each partition after its last record in the file.
func (s *fileSink) chooseOffsets(offsets []connect.SinkOffset) error {
	var rewound []connect.SinkOffset
	journaled, repeats := s.last.byPartition(), false
	for i := range offsets {
		o := &offsets[i]
		topicID, j := tokenPrefix(o.TopicID), journaled[o.TopicPartition]
		p := &partition{receipt: decodeReceipt(o.Metadata)}
		s.partitions[o.TopicPartition] = p
		id := tokenTopicID.FindString(p.token)
		if id != topicID && strings.Trim(id, "0/") != "" && o.TopicID != [16]byte{} {
			o.Offset = connect.NoOffset // the topic was recreated
		}
		switch {
		case id != topicID || !s.last.issued(p.receipt, j):
			repeats = repeats || strings.HasPrefix(j.Token, topicID) && o.Offset < j.Offset
			p.receipt = receipt{token: topicID + rand.Text() + "/" + s.last.ID}
		case j.Token == p.token && j.Offset >= p.written:
			o.Offset, p.written, p.registered = max(o.Offset, j.Offset), j.Offset, true
			p.witness = j.Witness
			if p.timestamp = j.Timestamp; j.Timestamp != 0 {
				o.LastOffset, o.LastTime = j.Offset-1, time.UnixMilli(j.Timestamp)
			}
		case p.written > p.first: // the file was restored together with its journal
			if p.written = p.first; j.Token == p.token {
				p.written = j.Offset
			}
			p.file, p.registered = s.last.File, true
			o.Offset, o.Metadata = p.written, p.encode()
			rewound = append(rewound, *o)
		}
		p.next, p.file, p.path, p.metadata = p.written, s.last.File, s.pathSum(), o.Metadata
	}
	if repeats && s.last.File.End.Position > 0 {
		s.task.Logger.Warn("the offsets were rewound, reset or have expired; appending records that "+
			"were written before", "file", s.path)
	}
	if len(rewound) == 0 {
		return nil
	}
	s.task.Logger.Warn("file was restored; appending the missing records", "file", s.path)
	return s.task.Commit(rewound)
}
