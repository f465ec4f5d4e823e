package learn

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
)

func TestServe(t *testing.T) {
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	taken := clitest.SilentListener(t).Addr().String()
	for address, want := range map[string]string{
		"0":         "<nil> Playground: http://127.0.0.1:",
		"0.0.0.0:0": "not a loopback address",
		"localhost": "with a port",
		taken:       "address already in use",
	} {
		var out strings.Builder
		err := serve(interrupted, &cli.Console{Out: &out}, address)
		clitest.ExpectText(t, fmt.Sprintln(err, out.String()), want)
	}
}
