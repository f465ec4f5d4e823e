package task

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestOlderWorkersCanReadTheMetadata(t *testing.T) {
	s := stamp{topicID: [16]byte{1}}
	intent := fmt.Sprintf(`{"topicId":"%x"}`, s.topicID)
	if got := s.encode(intent); got != intent {
		t.Error(got)
	}
	var ends []int64
	if err := json.Unmarshal([]byte(s.encode("[3,5]")), &ends); fmt.Sprint(ends) != "[3 5]" {
		t.Error(ends, err)
	}
}

func TestLossMarkKeepsTheStampReadable(t *testing.T) {
	want := lossMark{losses: 1, partitions: 2, end: 3}
	for _, plain := range []string{"", "{}", stamp{topicID: [16]byte{1}}.encode("[3]")} {
		if got := (lossMark{}).insert(plain); got != plain {
			t.Errorf("without a loss, %q becomes %q", plain, got)
		}
		marked := want.insert(plain)
		if got, rest := cutMark(marked); got != want || rest != plain {
			t.Errorf("%q decodes to %v and %q", marked, got, rest)
		}
		before, _ := decodeStamp(plain)
		if after, _ := decodeStamp(marked); after != before {
			t.Errorf("the stamp %v becomes %v", before, after)
		}
	}
}

func FuzzStamp(f *testing.F) {
	f.Add("", int64(-1), false)
	f.Add("x y \n", int64(7), true)
	f.Fuzz(func(t *testing.T, metadata string, delivered int64, truncated bool) {
		decodeStamp(metadata)
		want := stamp{[16]byte{1}, delivered, truncated}
		encoded := want.encode(metadata)
		if got, rest := decodeStamp(encoded); encoded != metadata && (got != want || rest != metadata) {
			t.Errorf("%q decodes to %v and %q", encoded, got, rest)
		}
	})
}
