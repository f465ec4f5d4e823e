package textsum

import (
	"bytes"
	"testing"
)

func sealed() []byte { return Seal([]byte("id=17\nsum=" + Placeholder + "\nversion=1\n")) }

func TestEveryFlippedBitIsCorrected(t *testing.T) {
	for bit := range 8 * len(sealed()) {
		flipped := sealed()
		flipped[bit/8] ^= 1 << (bit % 8)
		if got, status := Verify(flipped); status != Corrected || !bytes.Equal(got, sealed()) {
			t.Fatalf("%q: got %q, status %d", flipped, got, status)
		}
	}
}

func TestVerifyLeavesOtherTextsUnchanged(t *testing.T) {
	for _, c := range []struct {
		text []byte
		want Status
	}{
		{sealed(), Intact},
		{nil, Absent},
		{[]byte("id=17\nversion=1\n"), Absent},
		{bytes.Replace(sealed(), []byte("17"), []byte("14"), 1), Mismatch},
		{append(sealed(), "more=1\n"...), Mismatch},
		{sealed()[:len(sealed())-3], Mismatch},
	} {
		if got, status := Verify(c.text); status != c.want || !bytes.Equal(got, c.text) {
			t.Errorf("%q: got %q, status %d, want %d", c.text, got, status, c.want)
		}
	}
}
