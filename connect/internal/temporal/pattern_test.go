package temporal

import (
	"testing"
	"time"
)

func TestJodaLetters(t *testing.T) {
	p, err := CompileJoda("YYYY xxxx-'W'ww-e kk K'")
	got := p.Format(time.Date(2021, time.January, 3, 0, 0, 0, 0, time.UTC))
	if err != nil || got != "2021 2020-W53-7 24 0" {
		t.Errorf("got %s, %v", got, err)
	}
}
