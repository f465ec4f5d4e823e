package peer

import "testing"

func TestBufferIsReusedOnlyWhenFree(t *testing.T) {
	var b responseBuffer
	first := b.copyOf([]byte("first"))
	second := b.copyOf([]byte("other"))
	b.free = true
	third := b.copyOf([]byte("third"))
	b.copyOf([]byte("forth"))
	if string(first) != "first" || string(third) != "third" {
		t.Errorf("responses in use were overwritten: %q and %q", first, third)
	}
	if &second[0] != &third[0] {
		t.Error("the free response buffer was not reused")
	}
}

func TestLargeBufferIsReleasedAfterManySmallResponses(t *testing.T) {
	var b responseBuffer
	long := b.copyOf(make([]byte, 1<<20))
	for count := 1; count <= oversizedMax+1; count++ {
		b.free = true
		if kept := &b.copyOf([]byte{1})[0] == &long[0]; kept != (count <= oversizedMax) {
			t.Fatalf("small response %d uses the large buffer: %v", count, kept)
		}
	}
}
