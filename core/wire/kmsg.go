package wire

import (
	"fmt"
	"reflect"
	"strings"

	"odradek/core/assert"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ParseKmsg decodes a request of any supported API except Produce and Fetch, which have their own
// parsers. Byte fields alias body. Strings are copies, and valid UTF-8 (see DecodeText). Like
// Kafka, it ignores trailing bytes.
//
// On ErrMalformed or ErrTooLarge the caller closes the connection.
func ParseKmsg(key, version int16, body []byte) (kmsg.Request, error) {
	return ParseKmsgWithin(key, version, body, KmsgElementsMax)
}

// ParseKmsgWithin is like ParseKmsg, but with the given limit on array elements.
func ParseKmsgWithin(key, version int16, body []byte, elements int) (kmsg.Request, error) {
	api := lookup(key)
	assert.That(api.Serves(version), "the request version is supported")
	body, err := shapes[key].walk(version, api.Flexible(version), body, elements)
	if err != nil {
		return nil, fmt.Errorf("%s v%d: %w", api.Name, version, err)
	}
	request := requests[key]()
	request.SetVersion(version)
	if err := readKmsg(request, body); err != nil {
		return nil, fmt.Errorf("%s v%d: %w: %v", api.Name, version, ErrMalformed, err)
	}
	return request, nil
}

// EmptyRequest returns a request with default values and no version set, or nil if ParseKmsg does
// not support the API.
func EmptyRequest(key int16) kmsg.Request {
	if key < 0 || int(key) >= len(requests) || requests[key] == nil {
		return nil
	}
	request := requests[key]()
	request.(interface{ Default() }).Default()
	return request
}

// readKmsg decodes a request and converts a panic into an error. No such panic is known, but a
// client must never be able to crash the broker.
func readKmsg(request kmsg.Request, body []byte) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the decoder panicked: %v", cause)
		}
	}()
	return request.ReadFrom(body)
}

// AppendKmsgResponse appends a complete response frame in the given version. An error message may
// quote client input, and is truncated to TextBytesMax. If any other string is longer, the response
// cannot be encoded: the result is nil, and the caller closes the connection.
func AppendKmsgResponse(
	dst []byte, response kmsg.Response, version int16, correlationID int32,
) []byte {
	start := len(dst)
	dst = BeginFrame(dst)
	dst = AppendResponseHeader(dst, response.Key(), version, correlationID)
	response.SetVersion(version)
	frame := response.AppendTo(dst)
	if frame == nil {
		truncateMessages(reflect.ValueOf(response))
		if frame = response.AppendTo(dst); frame == nil {
			return nil
		}
	}
	EndFrame(frame, start, 0)
	return frame
}

// truncateMessages limits the error messages in a response, at any depth, to TextBytesMax.
func truncateMessages(v reflect.Value) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() == reflect.Struct; i++ {
			truncateMessages(v.Index(i))
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			isMessage := strings.HasSuffix(field.Name, "ErrorMessage")
			if text := reflect.Indirect(value); !isMessage {
				truncateMessages(value)
			} else if text.Kind() == reflect.String && text.Len() > TextBytesMax {
				text.SetString(string(DecodeText([]byte(text.String()))))
			}
		}
	}
}
