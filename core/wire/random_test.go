package wire

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/sim/requestfuzz"
)

// fillRandom recursively sets every field of a kmsg struct, except Version, to a random value.
// Slices are short, so that shrunk failures are readable.
func fillRandom(t *rapid.T, message any) {
	filler := requestfuzz.Filler{
		Scalar:  func(_ string, value reflect.Value) { fillScalar(t, value) },
		Present: func(string) bool { return rapid.Bool().Draw(t, "present") },
		List: func(string) requestfuzz.List {
			lengths := []int{requestfuzz.Absent, 0, 1, 1, 2, 3}
			return requestfuzz.List{Length: rapid.SampledFrom(lengths).Draw(t, "length")}
		},
		Tags: func(value reflect.Value) {
			tags := value.Addr().Interface().(*kmsg.Tags)
			for range rapid.SampledFrom([]int{0, 0, 0, 0, 0, 1, 2}).Draw(t, "tags") {
				tags.Set(rapid.Uint32Range(100, 1<<20).Draw(t, "tag"), randomBytes(t))
			}
		},
	}
	filler.Fill(message)
}

func fillScalar(t *rapid.T, value reflect.Value) {
	switch value.Kind() {
	case reflect.Bool:
		value.SetBool(rapid.Bool().Draw(t, "bool"))
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		value.SetInt(randomInt(t, value.Type().Bits()))
	case reflect.Uint16:
		value.SetUint(uint64(rapid.Uint16().Draw(t, "uint16")))
	case reflect.Float64:
		value.SetFloat(float64(rapid.Int16().Draw(t, "float")))
	case reflect.String:
		value.SetString(randomText(t))
	case reflect.Array:
		for i := range value.Len() {
			value.Index(i).SetUint(uint64(rapid.Byte().Draw(t, "byte")))
		}
	case reflect.Slice:
		value.SetBytes(randomBytes(t))
	default:
		t.Fatalf("cannot fill a %v", value.Type())
	}
}

func randomInt(t *rapid.T, bits int) int64 {
	edge := int64(1)<<(bits-1) - 1
	return rapid.OneOf(
		rapid.SampledFrom([]int64{-1, 0, 1, edge, -edge - 1}),
		rapid.Int64Range(-edge-1, edge),
	).Draw(t, "int")
}

// randomBytes generates bytes that are sometimes long enough to need a 2-byte compact length.
func randomBytes(t *rapid.T) []byte {
	length := rapid.SampledFrom([]int{0, 1, 3, 8, 126, 127, 128, 300}).Draw(t, "size")
	bytes := make([]byte, length)
	for i := range bytes {
		bytes[i] = byte('a' + i%26)
	}
	return bytes
}

// randomText generates a string that is sometimes invalid UTF-8.
func randomText(t *rapid.T) string {
	text := randomBytes(t)
	if len(text) > 0 && rapid.SampledFrom([]bool{false, false, false, true}).Draw(t, "latin1") {
		text[len(text)/2] = 0xe9
	}
	return string(text)
}

// decodeTexts recursively applies decodeText to every string in a kmsg struct, and returns the
// struct.
func decodeTexts[T any](message T) T {
	for _, text := range requestfuzz.Strings(message) {
		text.SetString(string(decodeText([]byte(text.String()))))
	}
	return message
}

// withoutTags recursively removes unknown tags from a kmsg struct, because this package's encoders
// cannot send them.
func withoutTags(value reflect.Value) {
	switch value.Kind() {
	case reflect.Struct:
		if value.Type() == reflect.TypeFor[kmsg.Tags]() {
			value.SetZero()
			return
		}
		for i := range value.NumField() {
			withoutTags(value.Field(i))
		}
	case reflect.Slice:
		for i := range value.Len() {
			withoutTags(value.Index(i))
		}
	}
}
