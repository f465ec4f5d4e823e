package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/base/units"
	"odradek/core/kafka"
)

// Unescape expands \n \t \r \0 \\ and \xHH, so that flags can specify any separator.
func Unescape(text string) (string, error) {
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			out.WriteByte(text[i])
			continue
		}
		i++
		if i == len(text) {
			return "", fmt.Errorf("%q ends with a backslash; use \\\\ for a literal backslash", text)
		}
		switch text[i] {
		case 'n':
			out.WriteByte('\n')
		case 't':
			out.WriteByte('\t')
		case 'r':
			out.WriteByte('\r')
		case '0':
			out.WriteByte(0)
		case '\\':
			out.WriteByte('\\')
		case 'x':
			if i+2 >= len(text) {
				return "", fmt.Errorf("%q: \\x requires two hexadecimal digits", text)
			}
			b, err := strconv.ParseUint(text[i+1:i+3], 16, 8)
			if err != nil {
				return "", fmt.Errorf("%q: \\x requires two hexadecimal digits", text)
			}
			out.WriteByte(byte(b))
			i += 2
		default:
			return "", fmt.Errorf("%q: unknown escape \\%c; valid escapes are \\n \\t \\r \\0 \\\\ \\xHH",
				text, text[i])
		}
	}
	return out.String(), nil
}

// ParseNodeID parses a non-negative node ID.
func ParseNodeID(text string) (kafka.BrokerID, error) {
	id, err := strconv.ParseInt(text, 10, 32)
	if err != nil || id < 0 {
		return 0, Usagef("invalid node ID %q; `odradek cluster describe` lists the IDs", text)
	}
	return kafka.BrokerID(id), nil
}

// ParseNodeIDs applies ParseNodeID to each argument.
func ParseNodeIDs(args []string) (ids []kafka.BrokerID, err error) {
	for _, one := range args {
		id, err := ParseNodeID(one)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// ParseRange parses FROM-TO or a single number.
func ParseRange(flag, text string) (first, last uint64, err error) {
	first, last, ok := units.ParseRange(text)
	if !ok {
		return 0, 0, Usagef("--%s: invalid range %q: use FROM-TO, such as 1-1000", flag, text)
	}
	return first, last, nil
}

// ParseEnums maps words to their spelling in known, ignoring case and word separators:
// preparing-rebalance becomes PreparingRebalance.
func ParseEnums(flag string, words, known []string) ([]string, error) {
	fold := func(word string) string {
		return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "").Replace(word))
	}
	var out []string
	for _, word := range words {
		i := slices.IndexFunc(known, func(k string) bool { return fold(k) == fold(word) })
		if i < 0 {
			return nil, Usagef("%s: invalid value %q; valid values: %s",
				flag, word, strings.Join(known, ", "))
		}
		out = append(out, known[i])
	}
	return out, nil
}

// WithTimeout applies the value of a timeout flag for which 0 means no limit.
func WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, timeout)
}

// ParsePairs splits key=value; the value may be empty and may contain =.
func ParsePairs(list []string) ([][2]string, error) {
	var out [][2]string
	for _, text := range list {
		key, value, ok := strings.Cut(text, "=")
		key = strings.TrimSpace(key)
		if !ok || key == "" {
			return nil, Usagef("invalid setting %q: expected NAME=VALUE, such as "+
				"retention.ms=3600000", text)
		}
		out = append(out, [2]string{key, value})
	}
	return out, nil
}

// ServeArguments converts the values of --set to arguments for odradek serve.
func ServeArguments(overrides []string) (arguments []string, err error) {
	pairs, err := ParsePairs(overrides)
	if err != nil {
		return nil, Usagef("--set: expected NAME=VALUE, for example num.partitions=4")
	}
	for _, pair := range pairs {
		arguments = append(arguments, "--"+pair[0], pair[1])
	}
	return arguments, nil
}
