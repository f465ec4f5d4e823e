package snapshot

import (
	"errors"
	"fmt"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// ErrMetadataLog is wrapped by metadata log errors that prevent startup.
var ErrMetadataLog = errors.New("cannot read the metadata log")

// ApplyBatch applies a batch's records to a delta.
func ApplyBatch(delta *image.Delta, b batch.Batch) error {
	apply := applyRecord
	if b.IsControl() {
		apply = applyControl
	}
	records := b.Records(batch.Limits{})
	for records.Next() {
		r := records.Record()
		if err := apply(delta, r); err != nil {
			if newer := controller.CheckFeatures(delta.Features()); newer != nil {
				err = fmt.Errorf("%w: %w", err, newer)
			}
			return fmt.Errorf("offset %d: %w", b.Offset(r), err)
		}
	}
	return records.Err()
}

// Proposal holds the metadata records of the snapshot that kafka-storage writes at offset 0.
type Proposal []batch.Batch

// ApplyBefore applies the proposal if the log depends on it. next is the log's next batch. Odradek
// 0.3 treated the proposal as metadata, and so began the log without bootstrap records.
func (p Proposal) ApplyBefore(delta *image.Delta, next batch.Batch) error {
	if len(p) == 0 || next.IsControl() || delta.InTransaction() {
		return nil
	}
	for name := range delta.Features() {
		if name == controller.MetadataVersionFeature {
			return nil
		}
	}
	if records := next.Records(batch.Limits{}); records.Next() {
		switch first, _ := record.Parse(records.Record().Value); first.(type) { // nil if invalid
		case *record.BeginTransactionRecord, *record.FeatureLevelRecord:
			return nil
		}
	}
	for _, b := range p {
		if err := ApplyBatch(delta, b); err != nil {
			return err
		}
	}
	return nil
}

func applyRecord(delta *image.Delta, r batch.Record) error {
	entry, err := record.Parse(r.Value)
	if err != nil {
		return err
	}
	return delta.Apply(entry)
}

func applyControl(delta *image.Delta, r batch.Record) error {
	control, err := record.ParseControl(r.Key, r.Value)
	if err == nil {
		delta.ApplyControl(control)
	}
	return err
}

// ApplyRecords returns the image that results from applying records to before.
func ApplyRecords(before *image.Image, level int16, records []record.Record,
	last image.Provenance) (*image.Image, error) {
	delta := before.Begin()
	for _, entry := range records {
		if err := delta.Apply(record.At(entry, level)); err != nil {
			return nil, err
		}
	}
	next, _, err := delta.Finish(last)
	return next, err
}

// MetadataLevel returns the metadata.version for encoding records. Before the first record, it is
// the level of a new cluster.
func MetadataLevel(img *image.Image) int16 {
	if level, ok := img.Feature(controller.MetadataVersionFeature); ok {
		return level
	}
	return controller.MetadataVersionMax
}
