package config

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"odradek/core/assert"
)

// InvalidValue is the error for an invalid setting value. Its message matches Kafka's.
type InvalidValue struct {
	// Name is the setting, and Value the rejected value.
	Name  string
	Value string
	// Problem describes what is wrong and what is expected.
	Problem string
	// Whole is set if Problem is the entire message.
	Whole bool
}

// Error returns the message for the user.
func (e *InvalidValue) Error() string {
	if e.Whole {
		return e.Problem
	}
	return fmt.Sprintf("Invalid value %s for configuration %s: %s", e.Value, e.Name, e.Problem)
}

// Canonical validates a value and returns its canonical form: trimmed, with booleans in lower case,
// numbers without a plus sign and lists without duplicates. The error is an *InvalidValue.
func (d *Definition) Canonical(value string) (string, error) {
	trimmed := strings.TrimFunc(value, isJavaSpace)
	canonical, problem := d.parse(trimmed)
	if problem != "" {
		return "", &InvalidValue{Name: d.Name, Value: value, Problem: problem}
	}
	if err := d.check.test(d.Name, d.Type, canonical); err != nil {
		return "", err
	}
	return canonical, nil
}

// CheckDynamic validates a new dynamic value of a node setting. Unlike Canonical, it rejects
// duplicate list items, because Kafka 4.4 ignores a stored value that has them.
func (d *Definition) CheckDynamic(value string) error {
	canonical, err := d.Canonical(value)
	if err == nil && d.Type == List &&
		len(splitList(canonical)) < len(splitList(strings.TrimFunc(value, isJavaSpace))) {
		return &InvalidValue{Whole: true,
			Problem: "Configuration '" + d.Name + "' values must not be duplicated."}
	}
	return err
}

// isJavaSpace reports whether Java's String.trim removes r.
func isJavaSpace(r rune) bool { return r <= ' ' }

// parse parses a value as the setting's type. problem is empty on success.
func (d *Definition) parse(trimmed string) (canonical, problem string) {
	switch d.Type {
	case Boolean:
		lower := strings.ToLower(trimmed)
		if lower != "true" && lower != "false" {
			return "", "Expected value to be either true or false"
		}
		return lower, ""
	case Short, Int, Long:
		number, err := strconv.ParseInt(trimmed, 10, d.Type.bits())
		if err != nil {
			return "", "Not a number of type " + d.Type.String()
		}
		return strconv.FormatInt(number, 10), ""
	case Double:
		number, ok := parseDecimal(trimmed)
		if !ok {
			return "", "Not a number of type DOUBLE"
		}
		return formatDecimal(number), ""
	case List:
		items := splitList(trimmed)
		if d.check.kind != throttledReplicas { // Kafka keeps duplicates only in throttled replica lists
			items = dedupe(items)
		}
		return strings.Join(items, ","), ""
	}
	return trimmed, ""
}

// bits returns the width of an integer type.
func (t Type) bits() int {
	switch t {
	case Short:
		return 16
	case Int:
		return 32
	}
	return 64
}

// splitList splits a list at commas and trims the items. The empty string is the empty list.
func splitList(text string) []string {
	if text == "" {
		return nil
	}
	items := strings.Split(text, ",")
	for i, item := range items {
		items[i] = strings.TrimSpace(item)
	}
	return items
}

// ChangedItems splits the value of an APPEND or SUBTRACT operation. Like Java's String.split, which
// Kafka uses, it keeps spaces and drops trailing empty items.
func ChangedItems(text string) []string {
	items := strings.Split(text, ",")
	for len(items) > 0 && text != "" && items[len(items)-1] == "" {
		items = items[:len(items)-1]
	}
	return items
}

// dedupe removes duplicates. It keeps empty items, which validation rejects later. Source: Kafka,
// ConfigDef, since KIP-1161.
func dedupe(items []string) []string {
	var once []string
	for _, item := range items {
		if item == "" || !slices.Contains(once, item) {
			once = append(once, item)
		}
	}
	return once
}

// decimalBytesMax limits the length of a decimal, including its exponent. It is enough to represent
// any double.
const decimalBytesMax = 24

// parseDecimal parses a decimal exactly, because the deterministic core may not use floating point.
func parseDecimal(text string) (*big.Rat, bool) {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(text), "e")
	digits := strings.TrimLeft(mantissa, "+-")
	plain := len(mantissa)-len(digits) <= 1 && strings.ContainsAny(digits, "0123456789") &&
		strings.Trim(digits, ".0123456789") == ""
	if !plain || len(text) > decimalBytesMax || len(exponent) > 4 {
		return nil, false
	}
	return new(big.Rat).SetString(text)
}

// formatDecimal formats a number with 1 to 9 decimal places, as needed. As in Java, it uses an
// exponent from 10^7 on.
func formatDecimal(number *big.Rat) string {
	text := strings.TrimRight(number.FloatString(9), "0")
	sign := ""
	if strings.HasPrefix(text, "-") {
		sign, text = "-", text[1:]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	if len(whole) > wholeDigitsMax {
		digits := strings.TrimRight(whole+fraction, "0")
		fraction = digits[1:min(len(digits), doubleDigits)]
		return fmt.Sprintf("%s%s.%sE%d", sign, whole[:1], orZero(fraction), len(whole)-1)
	}
	return sign + whole + "." + orZero(fraction)
}

const (
	// wholeDigitsMax is the most integer digits written without an exponent.
	wholeDigitsMax = 7
	// doubleDigits is the number of significant digits that identify a double.
	doubleDigits = 17
)

func orZero(digits string) string {
	if digits == "" {
		return "0"
	}
	return digits
}

// Ratio is a number between 0 and 1, in millionths.
type Ratio int64

// ratioOf parses a canonical decimal and clamps it to [0, 1].
func ratioOf(canonical string) Ratio {
	return Ratio(min(max(scaleDecimal(canonical, 1_000_000), 0), 1_000_000))
}

// scaleDecimal multiplies a canonical decimal by factor and truncates the result, saturating at the
// limits of int64.
func scaleDecimal(canonical string, factor int64) int64 {
	// Fast path: most values, such as 0.5, need no big numbers.
	whole, fraction, _ := strings.Cut(canonical, ".")
	if digits, err := strconv.ParseInt(whole+fraction, 10, 32); err == nil && factor <= math.MaxInt32 {
		scaled := digits * factor
		for range len(fraction) {
			scaled /= 10
		}
		return scaled
	}
	number, ok := parseDecimal(canonical)
	assert.That(ok, "a canonical decimal parses")
	scaled := new(big.Int).Mul(number.Num(), big.NewInt(factor))
	scaled.Quo(scaled, number.Denom())
	if scaled.IsInt64() {
		return scaled.Int64()
	}
	if scaled.Sign() < 0 {
		return math.MinInt64
	}
	return math.MaxInt64
}
