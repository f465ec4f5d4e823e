package learn

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/lab/course"
	"odradek/sim/seedrun"
)

// To grade a code lab, the tests of one package are compiled with the student's function in place
// of the real one, and run. The substitution is an overlay (codelab_overlay.go), so the checkout
// never changes.
//
// The tests are limited in time, memory and output (codelab_run.go), which ends a mistake such as
// an endless loop. That is no sandbox: the student's code runs with the user's permissions.

// With a correct answer, a lab's first test takes milliseconds, and its package about a second.
const (
	firstTestTimeout = 5 * time.Second
	packageTimeout   = time.Minute
)

// labAnswer is a student's Go file.
type labAnswer struct{ Path, Text string }

// gradeLab checks an answer in the checkout that contains dir. An error means that it could not be
// graded; a wrong answer is reported in the feedback.
func gradeLab(ctx context.Context, dir string, lab course.Lab,
	answer labAnswer) (course.Feedback, error) {
	root, err := findCheckout(ctx, dir)
	if err != nil {
		return course.Feedback{}, err
	}
	scratch, err := os.MkdirTemp("", "odradek-lab-")
	if err != nil {
		return course.Feedback{}, err
	}
	defer os.RemoveAll(scratch)
	g := grading{
		tool:   seedrun.GoTool{Root: root, Scratch: scratch},
		lab:    lab,
		answer: answer,
		dir:    path.Dir(lab.Source),
		binary: filepath.Join(scratch, "tests.exe"),
	}
	return g.run(ctx)
}

// findCheckout returns the root of the Odradek module that contains dir.
func findCheckout(ctx context.Context, dir string) (string, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return "", &cli.Error{Message: "go command not found; a code lab has to be compiled",
			Hint: "install Go from https://go.dev/dl and add it to PATH", Cause: err}
	}
	out, err := seedrun.GoTool{Root: dir}.Run(ctx, "list", "-m", "-f", "{{.Path}}\n{{.Dir}}")
	if err != nil {
		return "", clierr.Wrap("find the source checkout", err)
	}
	module, root, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	if module != "odradek" {
		return "", &cli.Error{Message: "a code lab needs an Odradek source checkout",
			Hint: "run the command in a clone of the repository, or name one with --checkout"}
	}
	return root, nil
}

// grading is the state of a gradeLab call.
type grading struct {
	tool   seedrun.GoTool
	lab    course.Lab
	answer labAnswer
	// dir is the package's directory, relative to the checkout. binary is its compiled tests.
	dir, binary string
}

// run stops at the first stage that fails, because later failures would only be its consequences.
func (g grading) run(ctx context.Context) (course.Feedback, error) {
	stages := []struct {
		text string
		run  func(context.Context) (problem string, err error)
	}{
		{"the file compiles", g.compile},
		{g.lab.FirstTest + " passes", g.testFunction},
		{"all quick tests of " + g.dir + " pass", g.testPackage},
	}
	var feedback course.Feedback
	for _, stage := range stages {
		problem, err := stage.run(ctx)
		if ctx.Err() != nil {
			return course.Feedback{}, cli.ErrInterrupted
		}
		if err != nil {
			return course.Feedback{}, err
		}
		feedback.Passed = problem == ""
		finding := course.Finding{Passed: feedback.Passed, Text: stage.text, Detail: problem}
		feedback.Findings = append(feedback.Findings, finding)
		if !feedback.Passed {
			break
		}
	}
	return feedback, nil
}

func (g grading) compile(ctx context.Context) (problem string, err error) {
	wanted, err := parseStub(g.lab.Start)
	if err != nil {
		return "", err
	}
	if err := wanted.checkDeclared(g.answer); err != nil {
		return err.Error(), nil
	}
	overlay, err := g.writeOverlay(wanted)
	if err != nil {
		return "", err
	}
	failure := g.build(ctx, overlay)
	if failure == nil {
		return "", nil
	}
	if err := g.build(ctx, ""); err != nil {
		return "", fmt.Errorf("%s does not compile even without your file: %w", g.dir, err)
	}
	return g.excerpt(strings.TrimPrefix(failure.Error(), "go test failed: ")), nil
}

func (g grading) build(ctx context.Context, overlay string) error {
	_, err := g.tool.Run(ctx, "test", "-c", "-vet=off", "-overlay="+overlay, "-o", g.binary,
		"./"+g.dir)
	return err
}

func (g grading) testFunction(ctx context.Context) (problem string, err error) {
	return g.test(ctx, "^"+g.lab.FirstTest+"$", firstTestTimeout)
}

func (g grading) testPackage(ctx context.Context) (problem string, err error) {
	return g.test(ctx, ".", packageTimeout)
}

// errMismatch is the error for a checkout that lacks a part of the lab.
func errMismatch(missing string) error {
	return &cli.Error{Message: "the checkout has no " + missing,
		Hint: "check out the version from which this program was built"}
}
