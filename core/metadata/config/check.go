package config

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// check is a constraint on a value beyond its type. The zero value allows everything. It is data
// rather than a function so that the reference pages can print it.
type check struct {
	kind checkKind
	limits
	// allowed lists the valid values of a string or list item.
	allowed []string
	// For the kind betweenOr, the field "or" is one additional valid number outside [low, high].
	or int64
}

// limits is an inclusive range.
type limits struct{ low, high int64 }

type checkKind int8

const (
	anything checkKind = iota
	atLeast
	between
	betweenOr
	oneOf
	oneOfAnyCase
	itemsOneOf
	itemsOneOfNotEmpty
	throttledReplicas
	notEmpty
	offsetReset
	brokerIDs
	topicPrefixes
)

func least(low int64) check { return check{kind: atLeast, limits: limits{low: low}} }

func within(l limits) check { return check{kind: between, limits: l} }

func withinOr(l limits, or int64) check { return check{kind: betweenOr, limits: l, or: or} }

func either(allowed ...string) check { return check{kind: oneOf, allowed: allowed} }

// eitherAnyCase is like either, but case-insensitive.
func eitherAnyCase(allowed ...string) check { return check{kind: oneOfAnyCase, allowed: allowed} }

func listOf(allowed ...string) check { return check{kind: itemsOneOf, allowed: allowed} }

func someOf(allowed ...string) check { return check{kind: itemsOneOfNotEmpty, allowed: allowed} }

// test validates a canonical value. Its errors are of type *InvalidValue.
func (c check) test(name string, kind Type, canonical string) error {
	if kind == List {
		return c.testList(name, splitList(canonical))
	}
	if problem := c.problem(canonical); problem != "" {
		return &InvalidValue{Name: name, Value: canonical, Problem: problem}
	}
	return nil
}

func (c check) problem(canonical string) string {
	switch c.kind {
	case atLeast:
		return c.tooSmall(canonical)
	case between:
		if small := c.tooSmall(canonical); small != "" {
			return small
		}
		if compareNumber(canonical, c.high) > 0 {
			return fmt.Sprintf("Value must be no more than %d", c.high)
		}
	case betweenOr:
		outside := compareNumber(canonical, c.low) < 0 || compareNumber(canonical, c.high) > 0
		if outside && compareNumber(canonical, c.or) != 0 {
			return fmt.Sprintf("Value must be between %d and %d or equal to %d", c.low, c.high, c.or)
		}
	case oneOf:
		if !slices.Contains(c.allowed, canonical) {
			return "String must be one of: " + strings.Join(c.allowed, ", ")
		}
	case oneOfAnyCase:
		if !slices.ContainsFunc(c.allowed,
			func(text string) bool { return strings.EqualFold(text, canonical) }) {
			return "String must be one of (case insensitive): " + strings.Join(c.allowed, ", ")
		}
	case offsetReset:
		if _, ok := parseOffsetReset(canonical); !ok {
			return "Invalid value `" + canonical + "` for configuration " + GroupShareAutoOffsetReset +
				". The value must be either 'earliest', 'latest' or of the format" +
				" 'by_duration:<PnDTnHnMn.nS>'."
		}
	case notEmpty:
		if canonical == "" {
			return "String must be non-empty"
		}
	}
	return ""
}

func (c check) tooSmall(canonical string) string {
	if compareNumber(canonical, c.low) < 0 {
		return fmt.Sprintf("Value must be at least %d", c.low)
	}
	return ""
}

// compareNumber compares a canonical integer or decimal with an integer.
func compareNumber(canonical string, with int64) int {
	if number, err := strconv.ParseInt(canonical, 10, 64); err == nil {
		return big.NewInt(number).Cmp(big.NewInt(with))
	}
	number, ok := parseDecimal(canonical)
	if !ok {
		return 0
	}
	return number.Cmp(new(big.Rat).SetInt64(with))
}

func (c check) testList(name string, items []string) error {
	if c.kind == throttledReplicas {
		return testThrottledReplicas(name, items)
	}
	if slices.Contains(items, "") {
		return &InvalidValue{Whole: true,
			Problem: fmt.Sprintf("Configuration '%s' values must not be empty.", name)}
	}
	switch c.kind {
	case brokerIDs:
		return testBrokerIDs(name, items)
	case topicPrefixes:
		return testTopicPrefixes(name, items)
	}
	valid := "any non-empty value"
	if c.kind == itemsOneOfNotEmpty {
		valid = "[" + strings.Join(c.allowed, ", ") + "]"
	}
	if (c.kind == notEmpty || c.kind == itemsOneOfNotEmpty) && len(items) == 0 {
		return &InvalidValue{Whole: true, Problem: fmt.Sprintf(
			"Configuration '%s' must not be empty. Valid values include: %s", name, valid)}
	}
	if c.kind != itemsOneOf && c.kind != itemsOneOfNotEmpty {
		return nil
	}
	for _, item := range items {
		if !slices.Contains(c.allowed, item) {
			return &InvalidValue{Name: name, Value: item,
				Problem: "String must be one of: " + strings.Join(c.allowed, ", ")}
		}
	}
	return nil
}

// testThrottledReplicas accepts "*" or a list of partition:broker. Like Kafka, it accepts empty
// items.
func testThrottledReplicas(name string, items []string) error {
	if slices.Equal(items, []string{"*"}) {
		return nil
	}
	for _, item := range items {
		partition, broker, found := strings.Cut(item, ":")
		if item != "" && !(found && isDigits(partition) && isDigits(broker)) {
			return &InvalidValue{Name: name, Value: "[" + strings.Join(items, ", ") + "]",
				Problem: name + " must be the literal '*' or a list of replicas in the following" +
					" format: [partitionId]:[brokerId],[partitionId]:[brokerId],..."}
		}
	}
	return nil
}

func isDigits(text string) bool {
	return text != "" && strings.Trim(text, "0123456789") == ""
}
