package tail

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

const (
	unknownLine = -1
	// An offset may lack the field "seen", and older workers ignore it.
	identityFormat = "%d:%d:%d:%d:%d:%d:%x:%x"
	seenFormat     = "%d:%x:%d:%d:%d"
)

// key identifies a source partition. For a file that still exists, it is the same as in Kafka's
// file connector.
type key struct {
	path string
	// missing is non-zero if the content is no longer at path. It distinguishes this key from the key
	// of a new file at the same path.
	missing int64
}

// progress is how far a file has been read.
type progress struct {
	sent logfile.Mark
	line int64 // the lines before sent, or unknownLine
}

// state is a source offset.
type state struct {
	progress
	head    logfile.Mark // the end of the first line
	end     logfile.Mark // the end of the data at the last scan
	opening string

	origin      string // the path of the log
	target      string // where origin leads, if it has symbolic links
	order       int64  // ascends with the generations of a log
	history     int64  // generations without a cursor up to this modification time are not new
	copies      string // the copyID of each of the log's copies; set in its last cursor
	inode       uint64 // without the device number, which can change at a reboot
	base        uint64 // the inode of the pattern's base directory
	modified    int64
	archiveSize int64 // the size of a compressed file, once it is fully read

	repeats repetition

	hasData    bool // the file was not empty at the last scan
	padded     bool // the file ends with preallocated space
	unverified bool // only the position is known: an operator or Kafka's connector set it
	detached   bool // the file went missing together with its directory
	unreported bool // the file went missing, and the loss has yet to be reported
}

func (k key) encode() map[string]any {
	if k.missing != 0 {
		return map[string]any{"filename": k.path, "missing": k.missing}
	}
	return map[string]any{"filename": k.path}
}

func (c *cursor) encodeOffset() connect.SourceOffset {
	offset := map[string]any{"position": c.sent.Position}
	if !c.unverified {
		offset["identity"] = fmt.Sprintf(identityFormat, c.sent.Position, c.line, c.inode, c.modified,
			c.archiveSize, c.head.Position, c.head.Sum, c.sent.Sum)
		offset["seen"] = fmt.Sprintf(seenFormat, c.end.Position, c.end.Sum, c.order, c.history, c.base)
	}
	setIf := func(needed bool, name string, value any) {
		if needed {
			offset[name] = value
		}
	}
	setIf(c.opening != "", "opening", c.opening)
	setIf(c.origin != c.path, "origin", c.origin)
	setIf(c.copies != "", "copies", c.copies)
	setIf(c.repeats.original != "", "repeats", c.repeats.original)
	setIf(c.repeats.doubtful != 0, "doubtful", c.repeats.doubtful)
	setIf(c.repeats.lasting, "lasting", true)
	setIf(c.target != "", "target", c.target)
	setIf(c.sent.Position == 0 && c.hasData, "unread", true)
	setIf(c.padded, "preallocated", true)
	setIf(c.detached, "detached", true)
	setIf(c.unreported, "unreported", true)
	return connect.SourceOffset{Partition: c.key.encode(), Offset: offset}
}

func decodeOffset(o connect.SourceOffset) (*cursor, error) {
	c := &cursor{}
	if c.path, _ = o.Partition["filename"].(string); c.path == "" {
		return nil, errors.New(`a partition must be {"filename": PATH}`)
	}
	c.missing, _ = o.Partition["missing"].(int64)
	position, ok := o.Offset["position"].(int64)
	if !ok || position < 0 {
		return nil, fmt.Errorf(`the offset of %s must be {"position": BYTES}, at least 0`, c.path)
	}
	text := func(name string) string {
		value, _ := o.Offset[name].(string)
		return value
	}
	c.hasData, c.opening = position > 0 || o.Offset["unread"] == true, text("opening")
	c.padded = o.Offset["preallocated"] == true
	c.detached, c.unreported = o.Offset["detached"] == true, o.Offset["unreported"] == true
	_, err := fmt.Sscanf(text("identity"), identityFormat, &c.sent.Position, &c.line, &c.inode,
		&c.modified, &c.archiveSize, &c.head.Position, &c.head.Sum, &c.sent.Sum)
	if _, err := fmt.Sscanf(text("seen"), seenFormat, &c.end.Position, &c.end.Sum, &c.order,
		&c.history, &c.base); err != nil || c.end.Position < position {
		c.end = c.sent
	}
	c.repeats = repetition{original: text("repeats"), lasting: o.Offset["lasting"] == true}
	c.repeats.doubtful, _ = o.Offset["doubtful"].(int64)
	if c.repeats.original != "" {
		c.compared = c.end
	}
	if err != nil || c.sent.Position != position || c.head.Position < 0 {
		c.approved = true
		c.state = state{order: c.order, history: c.history, unverified: true}
		c.sent.Position = position
	}
	c.origin, c.target = cmp.Or(text("origin"), filepath.Clean(c.path)), text("target")
	c.copies = text("copies")
	return c, nil
}

// CheckOffsets validates offsets that an operator sets.
func CheckOffsets(_ connect.Config, offsets []connect.SourceOffset) error {
	for _, o := range offsets {
		if _, err := decodeOffset(o); err != nil && o.Offset != nil {
			return err
		}
	}
	return nil
}

// restore creates the logs and their cursors.
func (s *Source) restore(offsets []connect.SourceOffset) error {
	restored := map[key]*cursor{}
	for _, o := range offsets {
		c, err := decodeOffset(o)
		if err != nil {
			return fmt.Errorf("stored offset: %w; stop the connector and reset its offsets", err)
		}
		s.lastMissing, s.since = max(s.lastMissing, c.missing), max(s.since, c.modified)
		c.changed, c.left = s.now(), s.now()
		path := filepath.Clean(c.path)
		if !s.matchesPattern(path) && !s.matchesPattern(c.origin) {
			s.foreign[c] = true
			continue
		}
		s.stored[c.key] = c.state
		if c.path = path; !s.matchesPattern(c.origin) {
			c.origin, c.target = path, ""
		}
		if restored[c.key] == nil || c.unverified { // an operator's offset takes precedence
			restored[c.key] = c
		}
	}
	logs := map[string]*log{}
	for _, c := range restored {
		if logs[c.origin] == nil {
			logs[c.origin] = &log{origin: c.origin}
			s.logs = append(s.logs, logs[c.origin])
		}
		logs[c.origin].cursors = append(logs[c.origin].cursors, c)
	}
	for _, l := range s.logs {
		slices.SortFunc(l.cursors, func(a, b *cursor) int {
			return cmp.Or(cmp.Compare(a.order, b.order), cmp.Compare(a.modified, b.modified),
				cmp.Compare(b.path, a.path))
		})
	}
	return nil
}

// changedOffsets returns the offsets that have changed since the last call. A renamed file yields a
// deletion of its old key and an offset for its new key, which commit atomically. The argument read
// lists the logs that were just read; unless a scan has run, no others can have changed.
func (s *Source) changedOffsets(read []*log) (changes []connect.SourceOffset) {
	if s.scanned {
		read = s.logs
	}
	current := make(map[key]bool, len(read))
	for _, l := range read {
		for _, c := range l.cursors {
			current[c.key] = true
			if s.stored[c.key] != c.state {
				s.stored[c.key] = c.state
				changes = append(changes, c.encodeOffset())
			}
		}
	}
	if !s.scanned {
		return changes
	}
	s.scanned = false
	for k := range s.stored {
		if !current[k] {
			delete(s.stored, k)
			changes = append(changes, connect.SourceOffset{Partition: k.encode()})
		}
	}
	return changes
}
