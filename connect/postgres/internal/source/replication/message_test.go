package replication

import (
	"slices"
	"strings"
	"testing"
)

var header = "w" + strings.Repeat("\x00", 24)

const update = "U\x00\x00\x00\x07" + "K\x00\x02t\x00\x00\x00\x01an" + "N\x00\x02t\x00\x00\x00\x00u"

func TestParseUpdate(t *testing.T) {
	var m Message
	err := m.parse([]byte(header + update))
	if err != nil || !slices.Equal(m.Tables, []uint32{7}) ||
		!slices.Equal(m.Old, []Cell{{Text, "a"}, {Null, ""}}) ||
		!slices.Equal(m.New, []Cell{{Text, ""}, {Unchanged, ""}}) {
		t.Errorf("got %+v, %v", m, err)
	}
	if m.parse([]byte(header+update[:len(update)-1])) == nil {
		t.Error("accepted a truncated row")
	}
}

// FuzzParse checks that no count in a message causes more allocation than its size justifies.
func FuzzParse(f *testing.F) {
	for _, body := range []string{
		update, "T\xff\xff\xff\xff\x00", "R1234s\x00t\x00d\xff\xff", "M", "B"} {
		f.Add([]byte(header + body))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		var m Message
		_ = m.parse(payload)
		if n := len(m.Tables) + len(m.Old) + len(m.New) + len(m.Columns); n > len(payload) {
			t.Errorf("%d elements from %d bytes", n, len(payload))
		}
	})
}
