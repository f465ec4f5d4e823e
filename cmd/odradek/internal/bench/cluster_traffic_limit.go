package bench

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"

	"odradek/core/batch"
)

const (
	// samplePartitionsMax is the number of partitions whose segments are inspected.
	samplePartitionsMax = 64
	// sampleRecords is about how many records the sampled batches have. They are 40 MiB of events.
	sampleRecords = 250_000
)

// batchSample describes the batches that a broker has stored.
type batchSample struct {
	// count, records and bytes are totals of all batches in the inspected partitions.
	count, records, bytes int64
	// batches has every stride-th of them, with batchRecords records in all.
	stride       int64
	batches      []batch.Batch
	batchRecords int64
}

// sampleBatches inspects the batches from the given offsets on, in the first node's segments. Call
// it after the measurement, because Odradek verifies a file that another process has opened.
func (l *trafficLoad) sampleBatches(starts []int64) (*batchSample, error) {
	partitions := min(l.row.partitions, samplePartitionsMax)
	records := sum(l.ends[:partitions]) - sum(starts[:partitions])
	s := &batchSample{stride: max(records/sampleRecords, 1)}
	for partition := range partitions {
		name := fmt.Sprint(l.row.topic().name, "-", partition)
		dir := filepath.Join(l.cluster.nodes[0].DataDir(), name)
		if err := s.addPartition(dir, starts[partition]); err != nil {
			return nil, err
		}
	}
	if s.records != records {
		return nil, fmt.Errorf("found %d of %d records in the segments of %s", s.records, records,
			l.row.topic().name)
	}
	return s, nil
}

func (s *batchSample) addPartition(dir string, start int64) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".log") {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		segment, err := os.Open(path)
		if err != nil {
			return err
		}
		if err := errors.Join(s.addSegment(segment, start), segment.Close()); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
	}
	return nil
}

// addSegment adds the batches of a segment whose offsets are at least start.
func (s *batchSample) addSegment(segment io.ReaderAt, start int64) error {
	header := make(batch.Batch, batch.HeaderSize)
	for position := int64(0); ; {
		_, err := segment.ReadAt(header, position)
		if err == io.EOF || err == nil && header.Magic() != batch.MagicV2 { // or preallocated space
			return nil
		}
		if err != nil {
			return err
		}
		size := batch.PrefixSize + int64(binary.BigEndian.Uint32(header[batch.PrefixSize-4:]))
		if int64(header.BaseOffset()) >= start {
			if err := s.addBatch(header, io.NewSectionReader(segment, position, size)); err != nil {
				return err
			}
		}
		position += size
	}
}

func (s *batchSample) addBatch(header batch.Batch, whole *io.SectionReader) error {
	records := int64(header.NextOffset() - header.BaseOffset())
	// Take the middle of each stride, because a turn's first batch is not typical.
	sampled := s.count%s.stride == s.stride/2
	s.count++
	s.records += records
	s.bytes += whole.Size()
	if !sampled {
		return nil
	}
	b := make(batch.Batch, whole.Size())
	_, err := io.ReadFull(whole, b)
	s.batches = append(s.batches, b)
	s.batchRecords += records
	return err
}

// limit returns the CPU seconds per record that the row's codec and cipher need for the sample. The
// leader decompresses each batch once, to validate it. The limit is NaN for an unknown cipher.
func (l *trafficLoad) limit(s *batchSample) (perRecord float64, _ error) {
	if l.row.codec != batch.Uncompressed {
		seconds, err := decompressionCost(s.batches)
		if err != nil {
			return 0, err
		}
		perRecord = seconds / float64(s.batchRecords)
	}
	if !l.row.tls {
		return perRecord, nil
	}
	seal, open, err := cipherCost(uint16(l.suite.Load()))
	if errors.Is(err, errors.ErrUnsupported) {
		return math.NaN(), nil
	}
	seals, opens := l.row.cipherPasses(len(l.cluster.nodes))
	perByte := float64(seals)*seal + float64(opens)*open
	return perRecord + perByte*float64(s.bytes)/float64(s.records), err
}
