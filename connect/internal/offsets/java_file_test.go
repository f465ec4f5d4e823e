package offsets

import (
	"fmt"
	"os"
	"testing"
)

// javaFile was written by Kafka 4.3's FileOffsetBackingStore. The connectors "in" and "other" each
// have an offset for shard 0, and null for shard 1.
func javaFile(t testing.TB) []byte {
	contents, err := os.ReadFile("testdata/standalone.offsets")
	if err != nil {
		t.Fatal(err)
	}
	return contents
}

func TestParseJavaFile(t *testing.T) {
	contents := javaFile(t)
	got := fmt.Sprint(ParseJavaFile(contents, "other"))
	if got != "[{map[shard:0] map[next:5]}] <nil>" {
		t.Errorf("got %s", got)
	}
	for size := 1; size < len(contents); size++ {
		if _, err := ParseJavaFile(contents[:size], "in"); err == nil {
			t.Errorf("accepted the first %d bytes", size)
		}
	}
}

func FuzzParseJavaFile(f *testing.F) {
	f.Add(javaFile(f))
	f.Fuzz(func(t *testing.T, contents []byte) {
		all, _ := ParseJavaFile(contents, "in")
		for _, offset := range all {
			if _, _, err := (&Snapshot{partitions: 1}).Encode(offset); err != nil {
				t.Errorf("%v cannot be stored: %v", offset, err)
			}
		}
	})
}
