package faultspec

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/kafka"
)

// parseCode reads Kafka's name of an error code, in any case, or any number but 0.
func parseCode(text string) (kafka.ErrorCode, error) {
	if number, err := strconv.ParseInt(text, 10, 16); err == nil && number != 0 {
		return kafka.ErrorCode(number), nil
	}
	nearest := ""
	best := len(text)/3 + 1
	for code := kafka.ErrUnknownServerError; hasName(code); code++ {
		distance := readable.EditDistance(strings.ToUpper(text), code.String())
		switch {
		case code == kafka.None:
		case distance == 0:
			return code, nil
		case distance < best:
			nearest, best = code.String(), distance
		}
	}
	if nearest != "" {
		return 0, fmt.Errorf("unknown error code %q; did you mean %s?", text, nearest)
	}
	return 0, fmt.Errorf("unknown error code %q; use Kafka's name, such as NOT_ENOUGH_REPLICAS, or "+
		"its number", text)
}

func formatCode(code kafka.ErrorCode) string {
	if hasName(code) {
		return code.String()
	}
	return strconv.Itoa(int(code))
}

func hasName(code kafka.ErrorCode) bool { return !strings.HasPrefix(code.String(), "ERROR_") }
