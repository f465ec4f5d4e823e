package safety

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

func TestRedirectedCommandPromptsOnTheTerminal(t *testing.T) {
	var screen, log strings.Builder
	terminal := struct {
		io.Reader
		io.Writer
	}{strings.NewReader("n\n"), &screen}
	g := New(&cobra.Command{},
		&cli.Console{In: strings.NewReader("y\n"), Err: &log, Terminal: terminal})
	if approved, _ := g.Approve(t.Context(), Impact{Effects: []string{"delete"}}); approved {
		t.Error("the change was approved although the user declined")
	}
	const preview = "this will delete\n"
	if screen.String() != preview+"Apply to the cluster? [y/N] " || log.String() != preview {
		t.Errorf("the terminal got %q, and stderr %q", screen.String(), log.String())
	}
}

func TestApprove(t *testing.T) {
	text := []string{"x"}
	effect, risk, objection := Impact{Effects: text}, Impact{Risks: text}, Impact{Objections: text}
	for _, c := range []struct {
		impact                  Impact
		flags, terminal, script string
	}{
		{Impact{}, "--execute", "applies", "applies"},
		{effect, "", "previews", "previews"},
		{effect, "--execute", "asks", "applies"},
		{effect, "--yes", "applies", "applies"},
		{effect, "--execute --yes --force --dry-run", "previews", "previews"},
		{Impact{Warnings: text}, "--execute", "asks", "applies"},
		{risk, "--execute --force", "asks", "fails"},
		{risk, "--yes", "applies", "applies"},
		{objection, "--yes", "fails", "fails"},
		{objection, "--dry-run", "fails", "fails"},
		{objection, "--execute --force", "asks", "applies"},
	} {
		for terminal, want := range map[bool]string{true: c.terminal, false: c.script} {
			command := &cobra.Command{}
			g := New(command, &cli.Console{In: strings.NewReader("y\n"), Err: &strings.Builder{},
				InTerminal: terminal, ErrTerminal: true}, Execute, Force(""))
			if err := command.ParseFlags(strings.Fields(c.flags)); err != nil {
				t.Fatal(err)
			}
			got := "previews"
			switch approved, err := g.Approve(t.Context(), c.impact); {
			case approved && g.Prompted():
				got = "asks"
			case approved:
				got = "applies"
			case err != nil:
				got = "fails"
			}
			if got != want {
				t.Errorf("%+v, terminal %t: the command %s", c, terminal, got)
			}
		}
	}
}
