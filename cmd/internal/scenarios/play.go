package scenarios

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/jepsen/history"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

// play is one invocation.
type play struct {
	console       *cli.Console
	program       Program
	seed          uint64
	overrides     []string
	html, history string
	asJSON        *bool
}

func (p *play) run(ctx context.Context, path string) error {
	file, err := p.read(ctx, path)
	if errors.Is(err, cli.ErrInterrupted) {
		return err
	}
	if err != nil {
		return &cli.StatusError{Status: cli.ExitUsage, Err: err}
	}
	err = cli.CheckOutputs([]cli.OutputFile{{Flag: "the scenario", Path: path}},
		cli.OutputFile{Flag: "--html", Path: p.html}, cli.OutputFile{Flag: "--history", Path: p.history})
	if err != nil {
		return err
	}
	out := bufio.NewWriter(p.console.Out)
	options := player.Options{Seed: p.seed, Record: p.html != ""}
	if !*p.asJSON {
		options.Narrate = func(line player.Line) {
			fmt.Fprintln(out, line)
			_ = out.Flush() // the last Flush returns the same error
		}
	}
	result, _ := player.Play(ctx, file, options) // the result has the error too
	printErr := errors.Join(p.print(out, result), out.Flush())
	if err := p.writeFiles(result); err != nil {
		return err
	}
	if result.Outcome != player.Passed {
		return playVerdict(result)
	}
	return printErr
}

func (p *play) read(ctx context.Context, path string) (*scenario.File, error) {
	text, name, err := cli.ReadTextContext(ctx, p.console.In, path, scenario.FileBytesMax)
	if err != nil {
		return nil, err
	}
	file, err := scenario.Parse(name, text, p.overrides, p.program.Variants...)
	if err != nil {
		return nil, err
	}
	isStep := func(s *scenario.Statement) bool { return !s.IsDeclaration() }
	if !slices.ContainsFunc(file.Statements, isStep) {
		return nil, fmt.Errorf("%s has no steps; `%s play --help` shows an example",
			name, p.program.Command)
	}
	return file, nil
}

func (p *play) print(out io.Writer, result *player.Result) error {
	if *p.asJSON {
		return printPlayJSON(out, result)
	}
	fmt.Fprintln(out)
	for _, note := range result.Notes {
		fmt.Fprintln(out, "note:", note)
	}
	if len(result.Violated) > 0 {
		fmt.Fprintln(out, "note: the variant violates", strings.Join(result.Violated, ", "))
	}
	_, err := fmt.Fprintln(out, result.Summary())
	return err
}

func printPlayJSON(out io.Writer, result *player.Result) error {
	object := struct {
		*player.Result
		Error string `json:"error,omitempty"`
	}{Result: result}
	if result.Err != nil {
		object.Error = result.Err.Error()
	}
	text, err := cli.EncodeJSON(object)
	if err == nil {
		_, err = fmt.Fprintln(out, strings.TrimSpace(text))
	}
	return err
}

func (p *play) writeFiles(result *player.Result) error {
	if p.html != "" {
		if err := cli.WriteOutput(p.html, result.WritePage); err != nil {
			return err
		}
	}
	if p.history == "" {
		return nil
	}
	source := fmt.Sprintf("%s play %s --seed %d", p.program.Command, result.Name, result.Seed)
	for _, override := range result.Overrides {
		source += " --set " + override
	}
	return cli.WriteOutput(p.history, func(w io.Writer) error {
		return history.Write(w, source, result.History)
	})
}

// playVerdict returns the error, and so the exit status, of a run that has not passed.
func playVerdict(result *player.Result) error {
	switch result.Outcome {
	case player.Interrupted:
		return cli.ErrInterrupted
	case player.Invalid:
		return &cli.StatusError{Status: cli.ExitUsage, Err: result.Err}
	case player.Bug:
		failure := result.Report.Failure
		return &cli.StatusError{Status: cli.ExitBrokerBug, Err: &cli.Error{
			Message: strings.TrimSpace(fmt.Sprintf("%s: rule %s is violated by %v\n%s",
				result.Name, failure.Rule, failure, failure.Detail)),
			Hint: "this is a bug in Odradek; please report it with the scenario and the seed",
		}}
	}
	return errors.New(strings.Join(result.Failures(), "\n"))
}
