package gctune

import "testing"

func TestHeadroomShrinksAsTheHeapGrows(t *testing.T) {
	const memory = 1536 << 20
	for _, c := range []struct {
		liveMiB, limitMiB int64
		percent           int
	}{{0, 512, 400}, {32, 512, 400}, {128, 512, 100}, {256, 512, 50}, {600, 766, 30}} {
		percent, limit := growthPercent(c.liveMiB<<20, headroomBytes), softLimit(memory, c.liveMiB<<20)
		if percent != c.percent || limit != c.limitMiB<<20 {
			t.Errorf("got %d%% and %d MiB, want %+v", percent, limit>>20, c)
		}
	}
}
