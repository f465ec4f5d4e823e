package snapshot

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/core/batch"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// An unknown record is explained by the feature level that introduced it.
func TestUnknownRecordNamesTheFeatureLevel(t *testing.T) {
	for feature, want := range map[record.FeatureLevelRecord]string{
		{Name: "metadata.version", Level: 99}: "metadata.version=99, but this version of Odradek " +
			"supports only levels 7 to 33; run a newer Odradek",
		{Name: "share.version", Level: 9}: "`odradek features downgrade share.version=2 --yes`",
		{Name: "new.version", Level: 1}:   "does not have that feature",
	} {
		b := batch.NewBuilder()
		b.Append(1, nil, record.Append(nil, &feature))
		b.Append(1, nil, []byte{1, 99, 0, 0})
		err := ApplyBatch(image.Empty().Begin(), b.Build())
		if !errors.Is(err, record.ErrUnknownRecord) || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
