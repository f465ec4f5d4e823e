package task

import (
	"errors"
	"hash/crc32"
	"math/bits"

	"odradek/client/gateway"
)

// A producer that repeats its work after a restore can write a sink's last record again exactly,
// after others that differ. A witness therefore also has a digest of the records before it, which
// the session compares by reading them again.

// A digest covers at least windowOffsets or windowBytes, and less than twice as much, give or take
// a record.
const (
	windowOffsets = 1000
	windowBytes   = 128 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// anchor is the value of digest.Sum before an offset.
type anchor struct {
	Offset int64
	Sum    uint32
}

// digest is a running checksum of records. It can be verified from any of its anchors.
type digest struct {
	// Start is the offset at which Sum was 0. The log has had every offset since, so two digests of
	// one history agree if they have the same Start.
	Start  int64
	Sum    uint32
	Anchor anchor
}

func digestFrom(offset int64) digest {
	return digest{Start: offset, Anchor: anchor{Offset: offset}}
}

// nextAnchor replaces a digest's anchor once it is a window old. It is not stored.
type nextAnchor struct {
	anchor
	bytes int // of the records since
}

// add extends the digest by the records that are within the offsets [from, to).
func (d *digest) add(records []gateway.Record, from, to int64, next *nextAnchor) {
	for i := range records {
		r := &records[i]
		if r.Offset < from || r.Offset >= to {
			continue
		}
		if r.Offset-next.Offset >= windowOffsets || next.bytes >= windowBytes {
			d.Anchor = next.anchor
			*next = nextAnchor{anchor: anchor{r.Offset, d.Sum}}
		}
		sum := d.Sum
		next.bytes += len(r.Key) + len(r.Value)
		sum = crc32.Update(sum, castagnoli, r.Key)
		sum = crc32.Update(sum, castagnoli, r.Value)
		for _, h := range r.Headers {
			next.bytes += len(h.Value)
			sum = crc32.Update(sum, castagnoli, h.Value)
		}
		const odd = 0x9e3779b97f4a7c15
		place := (uint64(r.Offset)*odd + uint64(r.Timestamp)) * odd
		d.Sum = bits.RotateLeft32(sum, 1) + uint32(place>>32)
	}
}

// widen makes the digest of a target's witness cover all records since the group's offset. A
// restore of the brokers' disks takes that offset back too, so the log can differ only after it.
func (c *continuity) widen(group witness, groupOffset int64) {
	wide := anchor{Offset: c.Digest.Start}
	if c.Digest.Start < groupOffset {
		if group.Next == 0 || group.Digest.Start != c.Digest.Start {
			return
		}
		wide = anchor{group.Next, group.Digest.Sum}
	}
	if groupOffset >= 0 && wide.Offset < c.Digest.Anchor.Offset {
		c.narrow = new(c.Digest.Anchor)
		c.Digest.Anchor = wide
	}
}

// startSumming reads the records of p's digest again.
func (s *sinkSession) startSumming(p gateway.TopicPartition) {
	c := s.continuities[p]
	c.again = c.Digest
	c.again.Sum = c.Digest.Anchor.Sum
	s.assign(p, summing, c.Digest.Anchor.Offset)
}

// sum adds b to the digest that is being read again. If that is then complete and equal, b is made
// to start at the last record.
func (s *sinkSession) sum(b *gateway.Batch) (complete bool, err error) {
	c := s.continuities[b.TopicPartition]
	if b.GapEnd > c.offset {
		s.abandonSum(b.TopicPartition)
		return false, nil
	}
	c.again.add(b.Records, c.offset, c.Next, &c.nextAnchor)
	c.offset = b.Next
	c.stalls = 0
	if b.Next <= c.Last {
		return false, nil
	}
	if c.again.Sum != c.Digest.Sum {
		return false, errDiverged
	}
	c.Digest = c.again
	c.narrow = nil
	for len(b.Records) > 0 && b.Records[0].Offset < c.Last {
		b.Records = b.Records[1:]
	}
	c.phase = seeking
	c.offset = c.Last
	return true, nil
}

// screenSumError reports whether an error only keeps the digest from being compared.
func (s *sinkSession) screenSumError(b gateway.Batch) bool {
	unreadable := errors.Is(b.Err, gateway.ErrInvalid) || errors.Is(b.Err, errUnreadable)
	if unreadable {
		s.Task.Logger.Warn("cannot reread the records before the last consumed one; checking fewer, "+
			"which may not reveal a restore of the brokers' disks",
			"partition", b.TopicPartition, "offset", s.continuities[b.TopicPartition].offset)
	} else if !errors.Is(b.Err, gateway.ErrOffsetOutOfRange) {
		return false
	}
	s.abandonSum(b.TopicPartition)
	return true
}

// abandonSum settles for fewer records, because the log no longer has all those of the digest.
func (s *sinkSession) abandonSum(p gateway.TopicPartition) {
	c := s.continuities[p]
	c.Digest.Anchor = anchor{c.Next, c.Digest.Sum}
	if c.narrow != nil {
		c.Digest.Anchor = *c.narrow
		c.narrow = nil
	}
	s.read(p)
}
