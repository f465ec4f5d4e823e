package sim

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// reasonsFile lists why branches are rare. Its path is relative to the module root.
const reasonsFile = "sim/coverage/rare-paths.txt"

// reachRule gives a reason for the branches of a file or function.
type reachRule struct {
	// Line is the rule's line in reasonsFile, and Text that line.
	Line   int
	Text   string
	Reason string
	status reachStatus
	file   string
	// functions holds patterns for path.Match. An empty list matches every function.
	functions []string
}

// parseReasons parses the text of reasonsFile. An unindented line is "STATUS: REASON", and each
// indented line below it is a rule: a file, optionally followed by functions. A # starts a comment
// line.
func parseReasons(text string) (rules []reachRule, err error) {
	var status, reason string
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0 || strings.HasPrefix(fields[0], "#"):
		case strings.HasPrefix(line, fields[0]):
			status, reason, _ = strings.Cut(strings.TrimSpace(line), ": ")
			known := reachStatus(status) == statusUnreachable || reachStatus(status) == statusNotYet
			if reason == "" || !known {
				return nil, fmt.Errorf(`%s:%d: a reason must follow "%s: " or "%s: "`, reasonsFile, i+1,
					statusUnreachable, statusNotYet)
			}
		case reason == "":
			return nil, fmt.Errorf("%s:%d: the rule has no reason above it", reasonsFile, i+1)
		default:
			for _, pattern := range fields {
				if _, err := path.Match(pattern, ""); err != nil {
					return nil, fmt.Errorf("%s:%d: %q: %w", reasonsFile, i+1, pattern, err)
				}
			}
			rules = append(rules, reachRule{Line: i + 1, Text: strings.Join(fields, " "), Reason: reason,
				status: reachStatus(status), file: fields[0], functions: fields[1:]})
		}
	}
	return rules, nil
}

func (r *reachRule) covers(b *codeBranch) bool {
	return matches(r.file, b.File) && (len(r.functions) == 0 ||
		slices.ContainsFunc(r.functions, func(p string) bool { return matches(p, b.Function) }))
}

// matches is path.Match for a pattern that parseReasons has validated.
func matches(pattern, name string) bool {
	ok, err := path.Match(pattern, name)
	return ok && err == nil
}
