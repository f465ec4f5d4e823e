package tail

import (
	"errors"
	"fmt"
	"path/filepath"

	"odradek/connect"
)

const (
	unknownLine    = -1
	identityFormat = "%d:%d:%d:%d:%d:%d:%x:%x"
)

// key identifies a source partition. For a file that still exists, it is the same as in Kafka's
// file connector.
type key struct {
	path string
	// missing is non-zero if the content is no longer at path. It distinguishes this key from the key
	// of a new file at the same path.
	missing int64
}

// state is a source offset.
type state struct {
	position    int64
	line        int64  // the lines before position, or unknownLine
	origin      string // the path before rotation
	inode       uint64 // without the device number, which can change at a reboot
	modified    int64
	archiveSize int64 // the size of a compressed file, once it is fully read
	headLength  uint16
	head, tail  uint64
	hasData     bool // the file was not empty at the last scan
	unverified  bool // only position is known: an operator or Kafka's connector set it
}

func (k key) encode() map[string]any {
	if k.missing != 0 {
		return map[string]any{"filename": k.path, "missing": k.missing}
	}
	return map[string]any{"filename": k.path}
}

func (c *cursor) encodeOffset() connect.SourceOffset {
	offset := map[string]any{"position": c.position}
	if !c.unverified {
		offset["identity"] = fmt.Sprintf(identityFormat,
			c.position, c.line, c.inode, c.modified, c.archiveSize, c.headLength, c.head, c.tail)
	}
	if c.position == 0 && c.hasData {
		offset["unread"] = true
	}
	if c.origin != c.path {
		offset["origin"] = c.origin
	}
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
	c.hasData = position > 0 || o.Offset["unread"] == true
	identity, _ := o.Offset["identity"].(string)
	_, err := fmt.Sscanf(identity, identityFormat,
		&c.position, &c.line, &c.inode, &c.modified, &c.archiveSize, &c.headLength, &c.head, &c.tail)
	if err != nil || c.position != position {
		c.state = state{position: position, unverified: true}
	}
	if c.origin, ok = o.Offset["origin"].(string); !ok {
		c.origin = filepath.Clean(c.path)
	}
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

// restore creates the cursors. Offsets of files outside the pattern stay stored but are not used.
func (s *Source) restore(offsets []connect.SourceOffset) error {
	restored := map[key]*cursor{}
	for _, o := range offsets {
		c, err := decodeOffset(o)
		if err != nil {
			return fmt.Errorf("stored offset: %w; stop the connector and reset its offsets", err)
		}
		s.lastMissing = max(s.lastMissing, c.missing)
		path := filepath.Clean(c.path)
		if !s.matchesPattern(path) && !s.matchesPattern(c.origin) {
			continue
		}
		s.stored[c.key] = c.state
		c.path, c.changed = path, s.now()
		if other := restored[c.key]; other == nil {
			restored[c.key], s.cursors = c, append(s.cursors, c)
		} else if c.unverified { // an operator's offset for the same file takes precedence
			*other = *c
		}
	}
	return nil
}

// changedOffsets returns the offsets that have changed since the last call. A renamed file yields a
// deletion of its old key and an offset for its new key, which commit atomically. The argument read
// lists the cursors that were just read; unless a scan has run, no others can have changed.
func (s *Source) changedOffsets(read []*cursor) (changes []connect.SourceOffset) {
	if s.scanned {
		read = s.cursors
	}
	current := make(map[key]bool, len(read))
	for _, c := range read {
		current[c.key] = true
		if s.stored[c.key] != c.state {
			s.stored[c.key] = c.state
			changes = append(changes, c.encodeOffset())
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
