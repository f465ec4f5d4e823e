package reach

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// ReasonsFile lists why branches are rare. Its path is relative to the module root.
const ReasonsFile = "sim/coverage/rare-paths.txt"

// Rule gives a reason for the branches of a file or function.
type Rule struct {
	// Line is the rule's line in ReasonsFile, and Text that line.
	Line   int
	Text   string
	Reason string
	status Status
	file   string
	// functions holds patterns for path.Match. An empty list matches every function.
	functions []string
}

// parseReasons parses the text of ReasonsFile. An unindented line is "STATUS: REASON", and each
// indented line below it is a rule: a file, optionally followed by functions. A # starts a comment
// line.
func parseReasons(text string) (rules []Rule, err error) {
	var status, reason string
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0 || strings.HasPrefix(fields[0], "#"):
		case strings.HasPrefix(line, fields[0]):
			status, reason, _ = strings.Cut(strings.TrimSpace(line), ": ")
			if reason == "" || Status(status) != Unreachable && Status(status) != NotYet {
				return nil, fmt.Errorf(`%s:%d: a reason must follow "%s: " or "%s: "`, ReasonsFile, i+1,
					Unreachable, NotYet)
			}
		case reason == "":
			return nil, fmt.Errorf("%s:%d: the rule has no reason above it", ReasonsFile, i+1)
		default:
			for _, pattern := range fields {
				if _, err := path.Match(pattern, ""); err != nil {
					return nil, fmt.Errorf("%s:%d: %q: %w", ReasonsFile, i+1, pattern, err)
				}
			}
			rules = append(rules, Rule{Line: i + 1, Text: strings.Join(fields, " "), Reason: reason,
				status: Status(status), file: fields[0], functions: fields[1:]})
		}
	}
	return rules, nil
}

func (r *Rule) covers(b *Branch) bool {
	return matches(r.file, b.File) && (len(r.functions) == 0 ||
		slices.ContainsFunc(r.functions, func(p string) bool { return matches(p, b.Function) }))
}

// matches is path.Match for a pattern that parseReasons has validated.
func matches(pattern, name string) bool {
	ok, err := path.Match(pattern, name)
	return ok && err == nil
}
