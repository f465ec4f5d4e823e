package safety

import (
	"os"
	"os/exec"
	"testing"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

func TestClosedStderrDoesNotPreventTheChange(t *testing.T) {
	if os.Getenv("STDERR_CLOSED") != "" {
		guard := New(&cobra.Command{}, &cli.Console{Err: os.Stderr})
		if approved, err := guard.Approve(t.Context(), Impact{Effects: []string{"delete"}}); !approved {
			t.Fatal(err)
		}
		return
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	defer writer.Close()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	child.Env, child.Stderr = append(os.Environ(), "STDERR_CLOSED=1"), writer
	if output, err := child.Output(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}
