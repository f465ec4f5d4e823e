package replication

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// responseScanner finds the records in a Fetch response of fetchVersion while it is arriving.
type responseScanner struct {
	// found counts the partitions scanned so far. id and code belong to the last one, whose records
	// are body[from:to].
	found    int
	id       kafka.TopicPartition
	code     kafka.ErrorCode
	from, to int
	// topicsLeft and partitionsLeft count the elements after the current ones.
	topicsLeft, partitionsLeft int
}

// next advances to the next partition. It returns false, and changes nothing, if body ends before
// that partition's records begin, if there is none, or if the response is an error or malformed.
func (s *responseScanner) next(body []byte) bool {
	if s.to > len(body) {
		return false
	}
	n, c := *s, fields.Reader(body[s.to:])
	c.Compact = true
	if n.found == 0 {
		var throttleMs, sessionID int32
		fields.Int32(&c, &throttleMs)
		fields.Int16(&c, &n.code)
		fields.Int32(&c, &sessionID)
		if n.topicsLeft = compactLength(&c); n.code != kafka.None {
			return false
		}
	} else {
		c.Tags() // the tagged fields of the previous partition
	}
	for inTopic := n.found > 0; n.partitionsLeft == 0; inTopic = true {
		if inTopic {
			c.Tags()
		}
		if n.topicsLeft == 0 || c.Err() != nil {
			return false
		}
		fields.UUID(&c, &n.id.Topic)
		n.topicsLeft, n.partitionsLeft = n.topicsLeft-1, compactLength(&c)
	}
	fields.Int32(&c, &n.id.Partition)
	fields.Int16(&c, &n.code)
	for range 3 { // high watermark, last stable offset, log start offset
		fields.Int64(&c, new(int64))
	}
	aborted := compactLength(&c) // only consumers get aborted transactions
	fields.Int32(&c, new(int32)) // preferred read replica
	size := compactLength(&c)
	if c.Err() != nil || aborted > 0 {
		return false
	}
	n.from = len(body) - len(c.Bytes())
	n.to, n.found, n.partitionsLeft = n.from+size, n.found+1, n.partitionsLeft-1
	*s = n
	return true
}

// compactLength reads the length of a compact array or byte string. Null has length 0.
func compactLength(c *fields.Coder) int { return max(int(c.Uvarint())-1, 0) }
