package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// The generated files, relative to the root of the checkout.
const (
	resultsFile = "docs/reference/headline.json"
	chartFile   = "docs/reference/headline.svg"
	pageFile    = "docs/reference/measurements.md"
)

// results holds the latest result of each name in benchmarks.
type results map[string]result

// result is the output of a benchmark, and how it was obtained.
type result struct {
	// Note is set only by hand, for figures that this program did not measure.
	Note    string    `json:"note,omitempty"`
	Date    time.Time `json:"date,omitzero"`
	Command string    `json:"command"`
	setup
	Rows []row `json:"rows"`
}

// setup describes the machine and the versions of the brokers.
type setup struct {
	Machine string `json:"machine"`
	Odradek string `json:"odradek,omitempty"`
	Kafka   string `json:"kafka"`
}

// row is one line of the output of `odradek bench --json`.
type row map[string]any

// has reports whether the row has all the given fields, with equal values.
func (r row) has(fields row) bool {
	for name, value := range fields {
		if r[name] != value {
			return false
		}
	}
	return true
}

func loadResults(root string) (results, error) {
	all := results{}
	data, err := os.ReadFile(filepath.Join(root, resultsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &all); err != nil {
		return nil, fmt.Errorf("read %s: %w", resultsFile, err)
	}
	return all, nil
}

func (all results) save(root string) error {
	data, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	return replaceFile(filepath.Join(root, resultsFile), string(data)+"\n")
}

// render returns the contents of the page and the chart, by file name.
func (all results) render(root string) (map[string]string, error) {
	lines, err := linesOf(all)
	if err != nil {
		return nil, err
	}
	old, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		return nil, err
	}
	page, err := replaceTable(string(old), table(lines))
	return map[string]string{pageFile: page, chartFile: chart(lines)}, err
}

// publish rewrites the page and the chart.
func (all results) publish(root string) error {
	files, err := all.render(root)
	if err != nil {
		return err
	}
	for name, text := range files {
		if err := replaceFile(filepath.Join(root, name), text); err != nil {
			return err
		}
	}
	return nil
}

// replaceFile writes a file so that an interruption leaves either the old or the new contents.
func replaceFile(path, text string) error {
	if err := os.WriteFile(path+".tmp", []byte(text), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}
