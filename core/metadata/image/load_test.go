package image_test

import (
	"iter"

	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// load builds an image from a snapshot's records.
func load(records iter.Seq[record.Record], provenance image.Provenance) (*image.Image, error) {
	delta := image.Empty().Begin()
	for entry := range records {
		if err := delta.Apply(entry); err != nil {
			return nil, err
		}
	}
	loaded, _, err := delta.Finish(provenance)
	return loaded, err
}
