package snapshot

import (
	"cmp"
	"fmt"
	"iter"
	"reflect"
	"slices"

	"odradek/core/metadata/image"
)

// CheckReload returns the image that a node would load from a snapshot of img. It fails if the two
// differ, or if an index of img is wrong. The active controller calls it in simulated runs.
//
// The checks read images only through their accessors, and never compare their records: a field
// that the records omit would be missing on both sides. See docs/internals/simulation.md.
func CheckReload(img *image.Image) (*image.Image, error) {
	at := img.Provenance()
	contents := slices.Concat(Batches(img, RecordsPerBatch)...)
	loaded, err := Parse(contents, ID{End: at.LastOffset + 1, Epoch: at.LeaderEpoch})
	if err != nil {
		return nil, err
	}
	return loaded, cmp.Or(CompareImages(img, loaded), checkTopicIndexes(img), checkAccessIndexes(img))
}

// CompareImages returns the first difference between two images, apart from their provenance.
func CompareImages(live, loaded *image.Image) error {
	type contents struct {
		Features, Brokers, Controllers, Quorum, Topics, Configs, Access, NextProducerID, Usage any
	}
	read := func(img *image.Image) contents {
		c := contents{
			Brokers:        slices.Collect(img.Brokers()),
			Controllers:    slices.Collect(img.Controllers()),
			Quorum:         img.Quorum(),
			Topics:         slices.Collect(img.Topics()),
			NextProducerID: img.NextProducerID(),
			Usage:          img.Usage(),
		}
		if !live.SharesSettings(loaded) {
			c.Features = pairs(img.Features())
			c.Configs = pairs(img.Configs())
		}
		if !live.SharesAccess(loaded) {
			c.Access = slices.Collect(img.Access())
		}
		return c
	}
	return same("after a reload, image", read(live), read(loaded))
}

func pairs[K, V any](all iter.Seq2[K, V]) (list [][2]any) {
	for key, value := range all {
		list = append(list, [2]any{key, value})
	}
	return list
}

// same is a deep comparison for which nil and empty slices are equal.
func same(what string, want, got any) error {
	if path := difference(reflect.ValueOf(want), reflect.ValueOf(got)); path != "" {
		return fmt.Errorf("%s%s", what, path)
	}
	return nil
}

func difference(want, got reflect.Value) string {
	switch kind := want.Kind(); {
	case kind != got.Kind():
	case kind == reflect.Invalid:
		return ""
	case want.Type() != got.Type():
	case kind == reflect.Pointer && want.Equal(got):
		return ""
	case kind == reflect.Pointer, kind == reflect.Interface:
		return difference(want.Elem(), got.Elem())
	case kind == reflect.Struct:
		for i := range want.NumField() {
			if path := difference(want.Field(i), got.Field(i)); path != "" {
				return "." + want.Type().Field(i).Name + path
			}
		}
		return ""
	case kind == reflect.Slice, kind == reflect.Array:
		if want.Len() != got.Len() {
			return fmt.Sprintf(" has %d elements instead of %d", got.Len(), want.Len())
		}
		for i := range want.Len() {
			if path := difference(want.Index(i), got.Index(i)); path != "" {
				return fmt.Sprintf("[%d]%s", i, path)
			}
		}
		return ""
	case want.Equal(got), !want.Equal(want) && !got.Equal(got): // NaN differs from itself
		return ""
	}
	return fmt.Sprintf(" is %v instead of %v", got, want)
}
