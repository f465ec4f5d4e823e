package avro

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// digitsMax bounds the decimals that appear as numbers. Converting one takes superlinear time.
const digitsMax = 1000

// bits returns the width of a numeric type.
func (t *Type) bits() int {
	if t.Kind == Int || t.Kind == Float {
		return 32
	}
	return 64
}

// number is the exact value of a JSON number: digits times ten to the exponent.
type number struct {
	sign     string
	digits   string // without leading or trailing zeros, so empty for zero
	exponent int64
}

func parseNumber(text string) (n number) {
	if text[0] == '-' {
		n.sign, text = "-", text[1:]
	}
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		n.exponent, _ = strconv.ParseInt(text[i+1:], 10, 48) // the nearest value if out of range
		text = text[:i]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	all := strings.TrimLeft(whole+fraction, "0")
	if n.digits = strings.TrimRight(all, "0"); n.digits == "" {
		return number{}
	}
	n.exponent += int64(len(all) - len(n.digits) - len(fraction))
	return n
}

// scaled returns n times ten to the scale, if that is an integer of at most precision digits.
func (n number) scaled(precision, scale int) (string, bool) {
	if n.digits == "" {
		return "0", true
	}
	zeros := n.exponent + int64(scale)
	if zeros < 0 || int64(len(n.digits))+zeros > int64(precision) {
		return "", false
	}
	return n.sign + n.digits + strings.Repeat("0", int(zeros)), true
}

// parseInteger accepts every spelling of an integer, such as 1.0 and 1e3.
func parseInteger(t *Type, text string) (int64, error) {
	if n, err := strconv.ParseInt(text, 10, t.bits()); err == nil {
		return n, nil
	}
	plain, _ := parseNumber(text).scaled(19, 0)
	n, err := strconv.ParseInt(plain, 10, t.bits())
	if err != nil {
		return 0, fmt.Errorf("%.40s is not a %d-bit integer", text, t.bits())
	}
	return n, nil
}

// parseFloat fails if the nearest value of the type differs in one of the written digits.
func parseFloat(t *Type, text string) (float64, error) {
	f, err := strconv.ParseFloat(text, t.bits())
	if err != nil {
		return 0, fmt.Errorf("%.40s is out of the range of %s", text, t.Kind)
	}
	n, nearest := parseNumber(text), strconv.FormatFloat(f, 'g', -1, t.bits())
	if n != parseNumber(nearest) &&
		n != parseNumber(strconv.FormatFloat(f, 'e', min(len(n.digits), digitsMax)-1, 64)) {
		return 0, fmt.Errorf("%.40s would lose precision; the nearest %s is %s", text, t.Kind, nearest)
	}
	return f, nil
}

func appendFloat(dst []byte, f float64, bits int) []byte {
	if name := nonFinite(f); name != "" {
		return appendJavaString(dst, name)
	}
	if size := math.Abs(f); size != 0 && (size < 1e-6 || size >= 1e21) {
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, bits)
}

// decimalText returns the number for a decimal's bytes, unless they are empty or exceed the type.
func decimalText(t *Type, data []byte) (string, bool) {
	if len(data) == 0 || len(data) > digitsMax || t.Scale > digitsMax {
		return "", false
	}
	n, sign := new(big.Int).SetBytes(data), ""
	if data[0] >= 0x80 {
		n, sign = n.Sub(new(big.Int).Lsh(big.NewInt(1), uint(8*len(data))), n), "-"
	}
	digits := n.String()
	if len(digits) > min(t.Precision, digitsMax) {
		return "", false
	}
	if t.Scale == 0 {
		return sign + digits, true
	}
	digits = strings.Repeat("0", max(t.Scale+1-len(digits), 0)) + digits
	point := len(digits) - t.Scale
	return sign + digits[:point] + "." + digits[point:], true
}

// decimalBytes is the inverse of decimalText.
func decimalBytes(t *Type, text string) ([]byte, error) {
	unscaled, ok := parseNumber(text).scaled(min(t.Precision, digitsMax), t.Scale)
	if !ok || t.Size > digitsMax {
		return nil, fmt.Errorf("%.40s does not fit in a decimal with precision %d and scale %d",
			text, min(t.Precision, digitsMax), t.Scale)
	}
	n, _ := new(big.Int).SetString(unscaled, 10)
	negative := n.Sign() < 0
	if negative {
		n.Not(n)
	}
	data := n.FillBytes(make([]byte, max(n.BitLen()/8+1, t.Size)))
	if negative {
		for i := range data {
			data[i] = ^data[i]
		}
	}
	return data, nil
}
