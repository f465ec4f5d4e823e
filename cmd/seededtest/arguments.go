package main

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// franzTag makes franz-go behave as it does in tests on the standard runtime.
const franzTag = "synctests"

// goflagsWord matches an entry of GOFLAGS, which may be quoted as a whole.
var goflagsWord = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)

// buildFlags are the user's flags that affect this command.
type buildFlags struct {
	tags string
	race bool
}

// testArguments returns the arguments for `go test`, except for -overlay.
func testArguments(goflags string, args []string) ([]string, error) {
	var defaults []string
	for _, m := range goflagsWord.FindAllStringSubmatch(goflags, -1) {
		defaults = append(defaults, m[1]+m[2]+m[3])
	}
	var flags buildFlags
	if _, err := flags.parse(defaults); err != nil {
		return nil, err
	}
	args, err := flags.parse(args)
	if err != nil {
		return nil, err
	}
	if flags.race {
		return nil, errors.New("the seeded runtime does not support -race; use `go test -race`")
	}
	tags := strings.Fields(strings.ReplaceAll(flags.tags, ",", " "))
	if !slices.Contains(tags, franzTag) {
		tags = append(tags, franzTag)
	}
	// A parallel test could hold a mutex that a bubble needs, such as that of package log.
	return append([]string{"-tags=" + strings.Join(tags, ","), "-parallel=1"}, args...), nil
}

// parse reads the flags in args, and returns args without -tags.
func (f *buildFlags) parse(args []string) (rest []string, err error) {
	for i := 0; i < len(args); i++ {
		name, value, hasValue := strings.Cut(args[i], "=")
		switch name {
		case "-args", "--args", "--":
			return append(rest, args[i:]...), nil
		case "-overlay", "--overlay":
			return nil, errors.New("-overlay cannot be combined with the seeded runtime's own overlay")
		case "-C", "--C":
			return nil, errors.New("-C is not supported; use `go run -C DIR odradek/cmd/seededtest`")
		case "-race", "--race":
			enabled, _ := strconv.ParseBool(value) // go test rejects an invalid value
			f.race = enabled || !hasValue
		case "-tags", "--tags":
			if !hasValue {
				i++
				if i == len(args) {
					return nil, errors.New("-tags needs a value")
				}
				value = args[i]
			}
			f.tags = value
			continue
		}
		rest = append(rest, args[i])
	}
	return rest, nil
}
