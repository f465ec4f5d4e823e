package cmdline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/kafka"
)

// Unescape reads \n \t \r \0 \\ and \xHH, so that separators can be typed.
func Unescape(text string) (string, error) {
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			out.WriteByte(text[i])
			continue
		}
		i++
		if i == len(text) {
			return "", fmt.Errorf("%q ends in a lone backslash: write \\\\ for one", text)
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
				return "", fmt.Errorf("%q: \\x wants two hexadecimal digits", text)
			}
			b, err := strconv.ParseUint(text[i+1:i+3], 16, 8)
			if err != nil {
				return "", fmt.Errorf("%q: \\x wants two hexadecimal digits", text)
			}
			out.WriteByte(byte(b))
			i += 2
		default:
			return "", fmt.Errorf("%q: there is no \\%c; there are \\n \\t \\r \\0 \\\\ \\xHH",
				text, text[i])
		}
	}
	return out.String(), nil
}

// ParseNodeID reads the number of a node.
func ParseNodeID(text string) (kafka.BrokerID, error) {
	id, err := strconv.ParseInt(text, 10, 32)
	if err != nil || id < 0 {
		return 0, clierr.Usagef("%q is no node: write its number, as `odradek cluster describe` shows it", text)
	}
	return kafka.BrokerID(id), nil
}

// ParseNodeIDs reads the numbers of nodes.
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

// ParseEnums finds the words among those that are known, however they are written:
// preparing-rebalance is PreparingRebalance.
func ParseEnums(flag string, words, known []string) ([]string, error) {
	fold := func(word string) string {
		return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "").Replace(word))
	}
	var out []string
	for _, word := range words {
		i := slices.IndexFunc(known, func(k string) bool { return fold(k) == fold(word) })
		if i < 0 {
			return nil, clierr.Usagef("%s: there is no %q; there are %s", flag, word, strings.Join(known, ", "))
		}
		out = append(out, known[i])
	}
	return out, nil
}
