package playground

import (
	"context"
	"strings"

	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

// report is a self-contained page.
type report struct {
	Title string `json:"title"`
	HTML  string `json:"html"`
	// History is the file whose lines Porcupine's page cites.
	History string `json:"history,omitempty"`
}

func timelineReport(ctx context.Context, r request) (*report, error) {
	result, err := play(ctx, r, player.Options{Record: true})
	if err != nil {
		return nil, err
	}
	var html strings.Builder
	if err := result.WritePage(&html); err != nil {
		return nil, err
	}
	return &report{Title: "Timeline", HTML: html.String()}, nil
}

func historyReport(ctx context.Context, r request) (*report, error) {
	result, err := play(ctx, r, player.Options{})
	if err != nil {
		return nil, err
	}
	checked, err := checker.Check(ctx, result.History, checker.Options{})
	if err != nil {
		return nil, err
	}
	var html, file strings.Builder
	if err := checked.WritePage(&html); err != nil {
		return nil, err
	}
	if err := history.Write(&file, "playground", result.History); err != nil {
		return nil, err
	}
	return &report{Title: "History check", HTML: html.String(), History: file.String()}, nil
}

// verdict has the reasons why a scenario fails, if any.
type verdict struct {
	Failures []string `json:"failures"`
}

func grade(ctx context.Context, r request) (*verdict, error) {
	result, err := play(ctx, r, player.Options{})
	if result == nil {
		return nil, err
	}
	failures := append([]string{}, result.Failures()...)
	if result.Err != nil {
		failures = append(failures, result.Err.Error())
	}
	return &verdict{Failures: failures}, nil
}

// play runs the selected lines as a complete scenario, with its final reads.
func play(ctx context.Context, r request, options player.Options) (*player.Result, error) {
	o, err := newOutline(r)
	if err != nil {
		return nil, err
	}
	file, err := scenario.Parse(fileName, o.through(o.Line), nil)
	if err != nil {
		return nil, err
	}
	return player.Play(ctx, file, options)
}
