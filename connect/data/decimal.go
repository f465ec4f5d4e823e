package data

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
)

const (
	// maxDecimalDigits bounds the work of ParseDecimal. It covers PostgreSQL's numeric.
	maxDecimalDigits = 150_000
	// maxPlainScale bounds the zeros that AppendDecimal writes.
	maxPlainScale = 1000
	// int64Digits is how many digits always fit in an int64.
	int64Digits = 18
)

// AppendDecimal appends a decimal as exact text, such as -12.50. It uses an
// exponent only for a scale that is negative or above 1000.
func AppendDecimal(dst, unscaled []byte, scale int) []byte {
	var buffer [24]byte
	digits := appendUnscaled(buffer[:0], unscaled)
	if digits[0] == '-' {
		dst, digits = append(dst, '-'), digits[1:]
	}
	switch whole := len(digits) - scale; {
	case scale == 0:
		return append(dst, digits...)
	case scale < 0 || scale > maxPlainScale:
		return fmt.Appendf(append(dst, digits...), "E%+d", -scale)
	case whole > 0:
		dst = append(append(dst, digits[:whole]...), '.')
		return append(dst, digits[whole:]...)
	default:
		dst = append(append(dst, "0."...), strings.Repeat("0", -whole)...)
		return append(dst, digits...)
	}
}

func appendUnscaled(dst, unscaled []byte) []byte {
	negative := len(unscaled) > 0 && unscaled[0] >= 0x80
	if len(unscaled) > 8 {
		n := new(big.Int).SetBytes(unscaled)
		if negative {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))))
		}
		return n.Append(dst, 10)
	}
	var n int64
	if negative {
		n = -1
	}
	for _, b := range unscaled {
		n = n<<8 | int64(b)
	}
	return strconv.AppendInt(dst, n, 10)
}

var errNotDecimal = errors.New("not a decimal number")

// ParseDecimal converts text such as -12.5 or 1E+3 to the shortest physical
// value of a decimal with the given scale. It fails rather than round.
func ParseDecimal(text string, scale int) ([]byte, error) {
	shift := int64(scale)
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent, err := strconv.ParseInt(text[i+1:], 10, 32)
		if err != nil {
			return nil, errNotDecimal
		}
		text, shift = text[:i], shift+exponent
	}
	text, negative := strings.CutPrefix(text, "-")
	whole, fraction, _ := strings.Cut(text, ".")
	all := whole + fraction
	if all == "" || strings.Trim(all, "0123456789") != "" {
		return nil, errNotDecimal
	}
	digits := strings.TrimRight(all, "0")
	shift += int64(len(all) - len(digits) - len(fraction))
	switch {
	case digits == "":
		return []byte{0}, nil
	case shift < 0:
		return nil, fmt.Errorf("the number has more decimal places than the scale %d", scale)
	case int64(len(digits))+shift > maxDecimalDigits:
		return nil, fmt.Errorf("the number has more than %d digits", maxDecimalDigits)
	}
	if len(digits)+int(shift) <= int64Digits {
		return smallUnscaled(digits, shift, negative), nil
	}
	var n big.Int
	n.SetString(digits+strings.Repeat("0", int(shift)), 10)
	if negative {
		n.Sub(&n, big.NewInt(1)) // in two's complement, -n is n-1 with all bits inverted
	}
	unscaled := n.FillBytes(make([]byte, n.BitLen()/8+1))
	if negative {
		for i := range unscaled {
			unscaled[i] = ^unscaled[i]
		}
	}
	return unscaled, nil
}

// smallUnscaled avoids the cost of big.Int for the most common decimals.
func smallUnscaled(digits string, zeros int64, negative bool) []byte {
	var n int64
	for i := range len(digits) {
		n = n*10 + int64(digits[i]-'0')
	}
	for range zeros {
		n *= 10
	}
	if negative {
		n = -n
	}
	size := bits.Len64(uint64(max(n, ^n)))/8 + 1
	return binary.BigEndian.AppendUint64(nil, uint64(n))[8-size:]
}
