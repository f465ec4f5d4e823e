package manifest

import (
	"strconv"
	"testing"
)

func TestPackedStampKeepsEveryEnd(t *testing.T) {
	for _, count := range []int{plainEndsMax, plainEndsMax + 1, 500} {
		var stamp Stamp
		for i := range count {
			stamp = stamp.WithEnd(strconv.Itoa(i), ID{1}, 1<<(i%63))
		}
		stamp = stamp.Packed().WithInput(ID{2}, 7)
		for i := range count {
			end, sameID := stamp.End(strconv.Itoa(i), ID{1})
			_, otherID := stamp.End(strconv.Itoa(i), ID{9})
			if end != 1<<(i%63) || !sameID || otherID {
				t.Fatalf("end %d of %d is %d; the IDs match: %v, %v", i, count, end, sameID, otherID)
			}
		}
		if position := stamp.Position(); position != 7 {
			t.Errorf("after %d ends, the position is %d", count, position)
		}
		for length := range len(stamp) + 1 {
			if end, sameID := stamp[:length].End("unknown", ID{}); end != 0 || !sameID {
				t.Fatalf("%d bytes have the end %d for an unknown changelog", length, end)
			}
		}
	}
}
