package check

import (
	"strings"
	"testing"

	"odradek/core/kafka"
)

// scanned returns a scan of consecutive records.
func scanned(start kafka.Offset, hashes ...Hash) *Scan {
	s := &Scan{LogStart: start, End: start + kafka.Offset(len(hashes))}
	for i, hash := range hashes {
		s.Records = append(s.Records, Record{start + kafka.Offset(i), hash})
	}
	return s
}

func TestRemains(t *testing.T) {
	before := scanned(10, 1, 2, 3, 4)
	holed := scanned(10, 1, 2, 3)
	holed.Records = append(holed.Records[:1], holed.Records[2:]...)
	short := scanned(10, 1, 2, 3)
	short.Records = short.Records[:2]
	for name, c := range map[string]struct {
		after     *Scan
		retention bool
		want      string
	}{
		"all":                   {before, false, ""},
		"a lost end":            {scanned(10, 1, 2), false, ""},
		"nothing left":          {scanned(10), false, ""},
		"retention":             {scanned(12, 3, 4), true, ""},
		"retention beyond":      {scanned(20), true, ""},
		"unexplained log start": {scanned(12, 3, 4), false, "no records were deleted"},
		"log start moved back":  {scanned(9, 9, 1, 2), true, "back to 9 from 10"},
		"extra records":         {scanned(10, 1, 2, 3, 4, 5), false, "beyond its previous value"},
		"another record":        {scanned(10, 1, 7), false, "offset 11 has changed"},
		"a hole":                {holed, false, "offset 12 instead of 11"},
		"unread tail":           {short, false, "missing from offset 12"},
	} {
		got := Remains(before, c.after, c.retention)
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
