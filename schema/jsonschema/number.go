package jsonschema

import (
	"cmp"
	"fmt"
	"math/big"
	"strconv"
	"strings"
)

const (
	// numberMax bounds the length of a number, and its exponent in a document, because arithmetic on
	// it is exact.
	numberMax = 1000
	// zerosMax bounds the trailing zeros of a canonical number. More become an exponent.
	zerosMax = 20
)

// number is the value digits × 10^exponent.
type number struct {
	sign     string // "-" or empty
	digits   string // without leading zeros, so zero has none
	exponent int64
}

// exponentOf splits a JSON number at its E. The exponent saturates.
func exponentOf(literal string) (mantissa string, exponent int64) {
	i := strings.IndexAny(literal, "Ee")
	if i < 0 {
		return literal, 0
	}
	exponent, _ = strconv.ParseInt(literal[i+1:], 10, 48)
	return literal[:i], exponent
}

func parseNumber(literal string) number {
	mantissa, exponent := exponentOf(literal)
	whole, fraction, _ := strings.Cut(mantissa, ".")
	n := number{
		digits:   strings.TrimLeft(whole+fraction, "-0"),
		exponent: exponent - int64(len(fraction)),
	}
	if literal[0] == '-' && n.digits != "" {
		n.sign = "-"
	}
	return n
}

// canonical returns the same form for all equal numbers. Only a fraction has a negative exponent.
func (n number) canonical() number {
	if n.digits == "" {
		return number{}
	}
	digits := strings.TrimRight(n.digits, "0")
	exponent := n.exponent + int64(len(n.digits)-len(digits))
	if exponent > 0 && exponent <= zerosMax {
		return number{n.sign, digits + strings.Repeat("0", int(exponent)), 0}
	}
	return number{n.sign, digits, exponent}
}

// String prints the number as Java's BigDecimal does, and thus as Confluent's registry stores it.
func (n number) String() string {
	digits := cmp.Or(n.digits, "0")
	point := int64(len(digits)) + n.exponent
	switch {
	case n.exponent == 0:
		return n.sign + digits
	case n.exponent < 0 && point > 0:
		return n.sign + digits[:point] + "." + digits[point:]
	case n.exponent < 0 && point > -6:
		return n.sign + "0." + strings.Repeat("0", int(-point)) + digits
	}
	mantissa := strings.TrimSuffix(digits[:1]+"."+digits[1:], ".")
	return fmt.Sprintf("%s%sE%+d", n.sign, mantissa, point-1)
}

// rational returns the value of a JSON number. It limits the exponent to a range beyond which no
// number of a document can tell the difference.
func rational(literal string) *big.Rat {
	const limit = 8 * numberMax
	mantissa, exponent := exponentOf(literal)
	if limited := min(max(exponent, -limit), limit); limited != exponent {
		literal = fmt.Sprintf("%se%d", mantissa, limited)
	}
	value, _ := new(big.Rat).SetString(literal) // it is well-formed
	return value
}

// wordsOf returns the size of some numbers, which can be nil, in 64-bit words.
func wordsOf(values ...*big.Rat) (words int) {
	for _, value := range values {
		if value != nil {
			words += 1 + (value.Num().BitLen()+value.Denom().BitLen())/64
		}
	}
	return words
}
