package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/sim"
	"odradek/sim/campaign"
)

// A story is the simulator's readable list of a run's main events. A page can embed the story of a
// seed, up to the end of fault injection:
//
//	<!-- story of seed 42 -->
//	```
//	2.5570s  broker-1  node.crash-in-io kill
//	```
//
// The block is compared with a run of the current code. Times may differ, because any change to the
// broker shifts them; the events and their order must match.

var storyMark = regexp.MustCompile(`^<!-- story of seed (\d+) -->$`)

const fence = "```"

// excerpt locates a story embedded in a Markdown file: it occupies lines[from:to].
type excerpt struct {
	seed     uint64
	from, to int
}

// excerpts returns the stories embedded in a file, and the file's lines. It records a problem for
// each marker that has no code block.
func (r *repository) excerpts(file string) ([]excerpt, []string, error) {
	lines, err := r.lines(file)
	if err != nil {
		return nil, nil, err
	}
	var all []excerpt
	for i, line := range lines {
		match := storyMark.FindStringSubmatch(line)
		if match == nil {
			continue
		}
		seed, err := strconv.ParseUint(match[1], 10, 64)
		end := -1
		if i+1 < len(lines) && lines[i+1] == fence {
			end = slices.Index(lines[i+2:], fence)
		}
		if err != nil || end < 0 {
			r.problem(file, i+1, "a story marker must be followed by a code block")
			continue
		}
		all = append(all, excerpt{seed, i + 2, i + 2 + end})
	}
	return all, lines, nil
}

// storyOf runs a seed and returns its story up to the end of fault injection.
func storyOf(seed uint64) []string {
	result := campaign.Do(sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true,
		Nodes: campaign.NodesOf(seed)})
	story := result.Report.Story
	for i, line := range story {
		if strings.HasPrefix(withoutTime(line), "world fault injection ends") {
			return story[:i+1]
		}
	}
	return story
}

// withoutTime removes the time from a line of a story.
func withoutTime(line string) string {
	fields := strings.Fields(line)
	return strings.Join(fields[min(1, len(fields)):], " ")
}

// checkStories reports the stories of a file that differ from a new run.
func (r *repository) checkStories(file string, story func(seed uint64) []string) error {
	all, lines, err := r.excerpts(file)
	if err != nil {
		return err
	}
	for _, e := range all {
		want := story(e.seed)
		got := lines[e.from:e.to]
		sameEvent := func(a, b string) bool { return withoutTime(a) == withoutTime(b) }
		if !slices.EqualFunc(got, want, sameEvent) {
			r.problem(file, e.from+1, "the story of seed %d is stale: run `go run ./dev/docs -stories` "+
				"and check that it still matches the surrounding text", e.seed)
		}
	}
	return nil
}

// writeStories regenerates the stories in all Markdown files.
func writeStories(root string, story func(seed uint64) []string) error {
	r, err := open(root)
	if err != nil {
		return err
	}
	for _, file := range r.markdown {
		all, lines, err := r.excerpts(file)
		if err != nil {
			return err
		}
		for _, e := range slices.Backward(all) {
			lines = slices.Replace(lines, e.from, e.to, story(e.seed)...)
		}
		if len(all) == 0 {
			continue
		}
		path := filepath.Join(root, filepath.FromSlash(file))
		if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			return fmt.Errorf("write the stories of %s: %w", file, err)
		}
	}
	return nil
}
