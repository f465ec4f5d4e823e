package shape

import "strings"

// glob is a path.Match pattern limited to literals, stars and at most one slash. Patterns are
// matched against every created or renamed file, and path.Match is too slow for that.
type glob struct {
	// directory and base are the pattern's parts before and after the slash, each split at its stars.
	// directory is nil if the pattern has no slash.
	directory, base []string
}

// globOf splits a pattern at its stars.
func globOf(pattern string) glob {
	directory, base, nested := strings.Cut(pattern, "/")
	if !nested {
		return glob{base: strings.Split(pattern, "*")}
	}
	return glob{strings.Split(directory, "*"), strings.Split(base, "*")}
}

func (g *glob) matches(path string) bool {
	directory, base, nested := strings.Cut(path, "/")
	if !nested {
		return g.directory == nil && hasInOrder(path, g.base)
	}
	return g.directory != nil && !strings.Contains(base, "/") && hasInOrder(base, g.base) &&
		hasInOrder(directory, g.directory)
}

// hasInOrder reports whether a name begins with the first part, ends with the last one, and has the
// others in between, in order.
func hasInOrder(name string, parts []string) bool {
	first, last := parts[0], parts[len(parts)-1]
	if len(parts) == 1 {
		return name == first
	}
	if len(name) < len(first)+len(last) || name[:len(first)] != first ||
		name[len(name)-len(last):] != last {
		return false
	}
	name = name[len(first) : len(name)-len(last)]
	for _, part := range parts[1 : len(parts)-1] {
		at := strings.Index(name, part)
		if at < 0 {
			return false
		}
		name = name[at+len(part):]
	}
	return true
}
