package task

import (
	"fmt"
	"testing"
)

func TestMetadataWithTheTopicIDIsNotStamped(t *testing.T) {
	s := stamp{topicID: [16]byte{1}}
	intent := fmt.Sprintf(`{"topicId":"%x"}`, s.topicID)
	if got := s.encode(intent); got != intent {
		t.Error(got)
	}
}

func FuzzStamp(f *testing.F) {
	f.Add("", int64(-1), false)
	f.Add("odradek1 01 2 true x y", int64(7), true)
	f.Fuzz(func(t *testing.T, metadata string, delivered int64, truncated bool) {
		decodeStamp(metadata)
		want := stamp{[16]byte{1}, delivered, truncated}
		encoded := want.encode(metadata)
		if got, rest := decodeStamp(encoded); encoded != metadata && (got != want || rest != metadata) {
			t.Errorf("%q decodes to %v and %q", encoded, got, rest)
		}
	})
}
