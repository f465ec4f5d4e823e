package main

import (
	"errors"
	"fmt"
	"go/scanner"
	"go/token"
	"slices"
	"strings"
)

// hunk is the lines of one hunk of a unified diff, each prefixed with ' ', '-' or '+'.
type hunk []string

// applyPatch applies a unified diff to the Go files that read returns, and returns the changed
// files by name.
//
// Unlike git apply, it locates a hunk by its code alone. Line numbers, comments, blank lines and
// alignment are ignored, so that editing a comment cannot break a planted bug. The code of each
// hunk must occur exactly once in its file.
func applyPatch(patch string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	patch = "\n" + strings.ReplaceAll(patch, "\r\n", "\n")
	for _, marker := range []string{"\n--- /dev/null", "\n+++ /dev/null", "\nrename from "} {
		if strings.Contains(patch, marker) {
			return nil, errors.New("a planted bug cannot create, delete or rename a file")
		}
	}
	files := map[string][]byte{}
	for _, section := range strings.Split(patch, "\n--- a/")[1:] {
		head, hunks := parseHunks(section)
		name, _, _ := strings.Cut(head, "\t") // a timestamp may follow the name
		source, err := read(name)
		if err != nil {
			return nil, err
		}
		lines := strings.SplitAfter(string(source), "\n")
		for i, h := range hunks {
			if lines, err = h.apply(lines); err != nil {
				return nil, fmt.Errorf("hunk %d of %s: %w", i+1, name, err)
			}
		}
		files[name] = []byte(strings.Join(lines, ""))
	}
	if len(files) == 0 {
		return nil, errors.New(`no line starts with "--- a/"`)
	}
	return files, nil
}

// parseHunks splits the part of a diff that follows "--- a/" into its first line and its hunks.
func parseHunks(section string) (head string, hunks []hunk) {
	head, body, _ := strings.Cut(section, "\n")
	for line := range strings.SplitSeq(body, "\n") {
		if strings.HasPrefix(line, "@@") {
			hunks = append(hunks, nil)
		} else if last := len(hunks) - 1; last >= 0 && strings.IndexAny(line, " -+") == 0 {
			hunks[last] = append(hunks[last], line)
		}
	}
	return head, hunks
}

// apply returns lines with the hunk applied.
func (h hunk) apply(lines []string) ([]string, error) {
	if !slices.ContainsFunc(h, func(l string) bool { return l[0] != ' ' && code(l[1:]) != "" }) {
		return nil, errors.New("it changes no code; remove it")
	}
	at, err := h.locate(lines)
	if err != nil {
		return nil, err
	}
	result := slices.Clone(lines[:at])
	for _, line := range h {
		if line[0] == '+' {
			result = append(result, line[1:]+"\n")
			continue
		}
		if code(line[1:]) == "" {
			continue
		}
		for ; code(lines[at]) == ""; at++ {
			result = append(result, lines[at])
		}
		if line[0] == ' ' {
			result = append(result, lines[at])
		}
		at++
	}
	return append(result, lines[at:]...), nil
}

// locate returns the index of the line that matches the hunk's first line of existing code.
func (h hunk) locate(lines []string) (int, error) {
	var want, have []string
	for _, line := range h {
		if c := code(line[1:]); line[0] != '+' && c != "" {
			want = append(want, c)
		}
	}
	var indexes, matches []int
	for i, line := range lines {
		if c := code(line); c != "" {
			have, indexes = append(have, c), append(indexes, i)
		}
	}
	for i := range have {
		if slices.Equal(have[i:min(i+len(want), len(have))], want) {
			matches = append(matches, indexes[i])
		}
	}
	switch len(matches) {
	case 0:
		return 0, errors.New("its code is not in the file")
	case 1:
		return matches[0], nil
	}
	return 0, fmt.Errorf("its code occurs %d times; add lines of context", len(matches))
}

// code returns the tokens of a line of Go, or "" if it is blank or only a comment.
func code(line string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(line)), []byte(line), nil, 0)
	var tokens strings.Builder
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		fmt.Fprintln(&tokens, kind, text)
	}
	return tokens.String()
}
