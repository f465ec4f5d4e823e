package sink

import (
	"bytes"
	"iter"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/connect/data"
)

const (
	// modifierOffset is added to the length or precision in the modifier of a string or a numeric.
	modifierOffset = 4
	// precisionMax is the number of fractional digits that PostgreSQL's temporal types can store.
	precisionMax = 6
)

// misfit describes a value that a column cannot store exactly.
type misfit struct {
	// Loss names what would be lost.
	Loss string
	// Wider names a type that stores both this value and the column's earlier ones, if there is one.
	Wider string
	// Rejected means that the server reports an error, instead of changing the value silently.
	Rejected bool
}

// checkFit returns nil if a column of type t stores text, the encoded form of v, without loss. It
// leaves malformed text to the server, and also the fields of an interval: see RestrictsFields.
func checkFit(text []byte, v data.Value, t sqlType) *misfit {
	if t.Array {
		return checkArray(text, v, t)
	}
	switch t.Name {
	case "int2", "int4", "int8", "numeric", "money", "float4", "float8":
		return checkNumber(text, v, t)
	case "date", "time", "timetz", "timestamp", "timestamptz", "interval":
		return checkTime(text, v, t)
	case "varchar", "bpchar":
		if n := t.Modifier - modifierOffset; n >= 0 && len(text) > n && utf8.RuneCount(text) > n {
			return &misfit{"characters", t.Name, utf8.RuneCount(bytes.TrimRight(text, " ")) > n}
		}
	case "name":
		if len(text) > identifierBytesMax {
			return &misfit{Loss: "characters", Wider: "text"}
		}
	case "char":
		if octal := len(text) == 4 && text[0] == '\\'; len(text) > 1 && !octal {
			return &misfit{Loss: "characters", Wider: "text"}
		}
	case "bit", "varbit":
		if t.Modifier >= 0 && (len(text) > t.Modifier || t.Name == "bit" && len(text) < t.Modifier) {
			return &misfit{"the length", "varbit", true}
		}
	}
	return nil
}

func checkArray(text []byte, v data.Value, t sqlType) *misfit {
	if t.Array = false; t.Name == "text" {
		return nil
	}
	values, _ := v.Data.([]any)
	if v.Schema != nil {
		v.Schema = v.Schema.Value
	}
	for element := range arrayElements(text) {
		if len(values) > 0 {
			v.Data, values = values[0], values[1:]
		}
		if element == nil {
			continue
		}
		if m := checkFit(element, v, t); m != nil {
			return m
		}
	}
	return nil
}

// arrayElements yields the unquoted elements of an array's text, with nil for NULL.
// It reuses the slice.
func arrayElements(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		element, inQuotes, quoted := []byte{}, false, false
		for i := bytes.IndexByte(text, '{') + 1; i < len(text); i++ {
			switch c := text[i]; {
			case c == '\\' && i+1 < len(text):
				i++
				element = append(element, text[i])
			case c == '"':
				inQuotes, quoted = !inQuotes, true
			case inQuotes || c != '{' && c != '}' && c != ',':
				element = append(element, c)
			case quoted || len(element) > 0:
				value := element
				if !quoted && string(element) == "NULL" {
					value = nil
				}
				if element, quoted = element[:0], false; !yield(value) {
					return
				}
			}
		}
	}
}

func checkNumber(text []byte, v data.Value, t sqlType) *misfit {
	_, isString := v.Data.(string)
	if isString && len(text) > 1 && text[0] == '0' && isDigit(text[1]) {
		return &misfit{Loss: "the leading zeros of a string"}
	}
	switch t.Name {
	case "numeric", "money":
		return checkDecimal(text, t)
	case "float4", "float8":
		physical := data.TypeOf(v.Data)
		if physical == data.TypeFloat32 || physical == data.TypeFloat64 && t.Name == "float8" {
			return nil
		}
		return checkFloat(string(text), t)
	}
	n, whole := integer(v.Data)
	if !whole {
		var err error
		if n, err = strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err != nil {
			if _, _, valid := significand(string(text)); valid {
				return &misfit{"digits", "numeric", true}
			}
			return nil
		}
	}
	if t.Name == "int2" && n != int64(int16(n)) || t.Name == "int4" && n != int64(int32(n)) {
		return &misfit{"digits", "int8", true}
	}
	return nil
}

func checkDecimal(text []byte, t sqlType) *misfit {
	scale, fixed := t.scale()
	if !fixed {
		return nil
	}
	wholeMax := (t.Modifier-modifierOffset)>>16 - scale
	whole, fraction, _ := bytes.Cut(text, []byte("."))
	if len(whole) <= wholeMax && len(fraction) <= scale && !bytes.ContainsAny(text, "eE") {
		return nil // the usual case, without allocation
	}
	switch digits, point, _ := significand(string(text)); {
	case digits == "":
	case len(digits)-point > scale:
		return &misfit{Loss: "decimal places", Wider: "numeric"}
	case t.Name == "numeric" && point > wholeMax:
		return &misfit{"digits", "numeric", true}
	}
	return nil
}

// fitsAsFloat reports whether a decimal column would remove only the error of floating-point
// arithmetic from v, as from 0.1 + 0.2. Like the server's cast, it takes 15 digits as significant.
func fitsAsFloat(text []byte, v data.Value, t sqlType) bool {
	const reliableDigits = 15
	switch v.Data.(type) {
	case float64, data.Number:
	default:
		return false
	}
	f, err := strconv.ParseFloat(string(text), 64)
	_, point, _ := significand(string(text))
	scale, _ := t.scale()
	return err == nil && (t.Name == "numeric" || t.Name == "money") &&
		point+scale < reliableDigits && checkFloat(string(text), sqlType{Name: "float8"}) == nil &&
		checkDecimal(strconv.AppendFloat(nil, f, 'e', reliableDigits-1, 64), t) == nil
}

func checkFloat(text string, t sqlType) *misfit {
	const float8Digits = 17
	digits, _, _ := significand(text)
	survives := func(bits, precision int) bool {
		f, _ := strconv.ParseFloat(strings.TrimSpace(text), bits) // an overflow has no digits
		stored, _, _ := significand(strconv.FormatFloat(f, 'e', precision, bits))
		return stored == digits
	}
	switch {
	case digits == "" || t.Name == "float4" && survives(32, -1):
	case !survives(64, -1) && !survives(64, float8Digits-1):
		return &misfit{Loss: "digits", Wider: "numeric"}
	case t.Name == "float4":
		return &misfit{Loss: "digits", Wider: "float8"}
	}
	return nil
}

// significand returns the significant digits of a number whose magnitude is 0.digits × 10^point.
func significand(text string) (digits string, point int, valid bool) {
	text = strings.TrimLeft(strings.TrimSpace(text), "+-")
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		exponent, err := strconv.ParseInt(text[i+1:], 10, 24)
		if text, point = text[:i], int(exponent); err != nil {
			return "", 0, false
		}
	}
	whole, fraction, _ := strings.Cut(text, ".")
	if digits = whole + fraction; digits == "" || strings.Trim(digits, "0123456789") != "" {
		return "", 0, false
	}
	digits = strings.TrimLeft(digits, "0")
	return strings.TrimRight(digits, "0"), point + len(digits) - len(fraction), true
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func checkTime(text []byte, v data.Value, t sqlType) *misfit {
	if t.Modifier < 0 && logicalTypeOf(v.Schema).name == t.Name &&
		(t.Name == "timestamptz" || data.TypeOf(v.Data) != data.TypeString) &&
		decimalPlaces(text) <= precisionMax {
		return nil // the usual case
	}
	date, clock, zone := splitTime(text)
	if t.Name == "interval" {
		clock = text
	}
	_, isInteger := integer(v.Data)
	switch places := decimalPlaces(clock); {
	case isInteger && t.countsMilliseconds() && logicalTypeOf(v.Schema).name == "" &&
		(bytes.IndexByte(date, '-') > len("9999")):
		return &misfit{Loss: "the meaning of an integer that is too large for milliseconds"}
	case places > precisionMax:
		return &misfit{Loss: "fractions of a microsecond"}
	case t.Name == "date" && bytes.ContainsAny(clock, "123456789"):
		if len(zone) > 0 && logicalTypeOf(v.Schema).name != "timestamp" {
			return &misfit{Loss: "the time of day", Wider: "timestamptz"}
		}
		return &misfit{Loss: "the time of day", Wider: "timestamp"}
	case (t.Name == "time" || t.Name == "timetz") && len(date) > 0:
		return &misfit{Loss: "the date"}
	case (t.Name == "date" || t.Name == "time" || t.Name == "timestamp") && !isUTC(zone):
		return &misfit{Loss: "the time zone"} // no wider type: the zone of earlier values is unknown
	case t.Modifier >= 0 && places > t.Modifier&0xffff:
		return &misfit{Loss: "fractions of a second", Wider: t.Name}
	}
	return nil
}

// splitTime splits text around its time of day. All parts are empty if it has none.
func splitTime(text []byte) (date, clock, zone []byte) {
	start := bytes.IndexByte(text, ':')
	if t := bytes.IndexByte(text, 'T'); t > 0 && isDigit(text[t-1]) {
		start = t + 1 // ISO 8601's basic format has no colon
	}
	if start < 0 {
		return nil, nil, nil
	}
	for start > 0 && isDigit(text[start-1]) {
		start--
	}
	end := start
	for end < len(text) && (isDigit(text[end]) || text[end] == ':' || text[end] == '.') {
		end++
	}
	zone = bytes.TrimSpace(bytes.TrimSuffix(text[end:], []byte("BC")))
	return bytes.Trim(text[:start], " T-"), text[start:end], zone
}

func isUTC(zone []byte) bool {
	switch strings.ToUpper(string(bytes.Trim(zone, "+-0: "))) {
	case "", "Z", "UTC", "GMT", "AM", "PM":
		return true
	}
	return false
}

// decimalPlaces counts the digits after the last decimal point, without trailing zeros.
func decimalPlaces(text []byte) (places int) {
	point := bytes.LastIndexByte(text, '.')
	for i := point + 1; point >= 0 && i < len(text) && isDigit(text[i]); i++ {
		if text[i] != '0' {
			places = i - point
		}
	}
	return places
}
