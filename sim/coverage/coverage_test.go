package coverage_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/sim/coverage"
)

const file = `package p

func open(name string) error {
	if name == "" {
		return errEmpty
	}
	if real() { //sim:unreached a simulated world has no kernel
		if name == "x" {
			return nil
		}
		tell()
	}
	//sim:unreached somebody has thought so
	if name == "y" {
		return nil
	}
	if name == "z" {
		// What comes next cannot be.
		assert.Unreachable("nobody is called z")
	}
	return nil
}
`

// profile is the coverage of file after calls of open("y") and open("w").
const profile = `mode: set
m/p/open.go:3.30,4.16 1 1
m/p/open.go:4.16,6.3 1 0
m/p/open.go:7.2,7.12 1 1
m/p/open.go:7.12,8.18 1 0
m/p/open.go:8.18,10.4 1 0
m/p/open.go:11.3,11.9 1 0
m/p/open.go:14.2,14.17 1 1
m/p/open.go:14.17,16.3 1 1
m/p/open.go:17.2,17.17 1 1
m/p/open.go:17.17,20.3 1 0
m/p/open.go:21.2,21.12 1 1
`

func TestReport(t *testing.T) {
	blocks, err := coverage.ReadProfile(strings.NewReader(profile), "m")
	if err != nil {
		t.Fatal(err)
	}
	r, err := coverage.New(blocks, func(name string) (string, error) {
		if name != "p/open.go" {
			return "", errors.New("no such file")
		}
		return file, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprintf("%+v\n%+v\n%+v", r.Packages, r.Gaps, r.Stale)
	want := `[{Name:p Statements:10 Reached:6 Explained:3}]
[{File:p/open.go From:5 To:6 Statements:1 Code:return errEmpty Reason:} ` +
		`{File:p/open.go From:8 To:11 Statements:3 Code:if name == "x" { ` +
		`Reason:a simulated world has no kernel}]
[{File:p/open.go Line:13 Reason:somebody has thought so}]`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestNoProfile(t *testing.T) {
	for _, text := range []string{"hello", "m/p/open.go:3.30", "other/open.go:3.30,4.16 1 1"} {
		_, err := coverage.ReadProfile(strings.NewReader(text), "m")
		if !errors.Is(err, coverage.ErrProfile) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
