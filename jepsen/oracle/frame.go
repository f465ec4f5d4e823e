package oracle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// clientID is the default client ID in request headers.
const clientID = "oracle"

// frame is a request that can still be edited before it is encoded.
//
//	length int32 | key int16, version int16, correlationId int32, clientId string [, tags] | body
type frame struct {
	key, version int16
	correlation  int32
	client       *string
	flexible     bool
	tags         []byte
	body         []byte

	length       *int64 // if set, overrides the length prefix
	replyAs      int16  // the version in which to decode the response
	expectReply  bool
	omittedBytes int64
	request      string // the text of the `post` statement that sent the frame, if any
}

// newFrame builds a frame from the statement's body and edits. Normally it is an error for the body
// to set a field that the version lacks. If the statement has several versions or has edits, such a
// field is silently omitted instead.
func newFrame(s *statement, version int16, scope *scope, correlation int32) (*frame, error) {
	request := kmsg.RequestForKey(s.key)
	defaults, ok := request.(interface{ Default() })
	if !ok {
		return nil, fmt.Errorf("unknown API key %d", s.key)
	}
	defaults.Default()
	request.SetVersion(version)
	value, err := s.body.eval(scope)
	if err != nil {
		return nil, err
	}
	fields, ok := value.(*object)
	if !ok {
		return nil, errors.New("a body must have the form {Field: value, ...}")
	}
	if err := bindStruct(reflect.ValueOf(request).Elem(), fields); err != nil {
		return nil, err
	}
	if !s.multiVersion && len(s.edits) == 0 {
		if err := checkOnWire(presenceOf(request), fields, ""); err != nil {
			return nil, fmt.Errorf("version %d: %w", version, err)
		}
	}
	name := clientID
	out := &frame{key: s.key, version: version, correlation: correlation, client: &name,
		flexible: request.IsFlexible(), tags: []byte{0}, replyAs: version, expectReply: true}
	if produce, ok := request.(*kmsg.ProduceRequest); ok && produce.Acks == 0 {
		out.expectReply = false
	}
	if out.body = request.AppendTo([]byte{}); out.body == nil {
		return nil, fmt.Errorf("version %d: a string is too long to encode", version)
	}
	for _, e := range s.edits {
		if err := out.apply(e, scope); err != nil {
			return nil, fmt.Errorf("%s: %w", e.name, err)
		}
	}
	return out, nil
}

// checkOnWire rejects fields that the version does not encode.
func checkOnWire(wire presence, value any, path string) error {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			if err := checkOnWire(wire, item, path); err != nil {
				return err
			}
		}
	case *object:
		for i, name := range v.names {
			at := name
			if path != "" {
				at = path + "." + name
			}
			if !wire.onWire[at] {
				return fmt.Errorf("field %s is not sent", at)
			}
			if err := checkOnWire(wire, v.values[i], at); err != nil {
				return err
			}
		}
	}
	return nil
}

// apply applies one edit:
//
//	key N, version N    replace the API key or version in the header
//	client TEXT|null    replace the client ID
//	tags BYTES          replace the header's tagged fields, including their count
//	body BYTES          replace the body
//	append BYTES        append bytes to the body
//	set N BYTES         overwrite the body at byte N, counted from the end if N < 0
//	cut N               drop the last N bytes, and shorten the length prefix to match
//	length N            set the length prefix to N
//	reply vN            decode the response as version N
//	noreply             do not wait for a response
func (f *frame) apply(e edit, s *scope) error {
	args := make([]any, len(e.args))
	for i, arg := range e.args {
		value, err := arg.eval(s)
		if err != nil {
			return err
		}
		args[i] = value
	}
	switch e.name {
	case "noreply":
		f.expectReply = false
		return nil
	case "client":
		return f.setClient(args)
	case "tags", "body", "append":
		return f.setBytes(e.name, args)
	case "set":
		return f.overwrite(args)
	}
	if e.name == "reply" {
		if name, ok := only[word](args); ok {
			_, err := fmt.Sscanf(string(name), "v%d", &f.replyAs)
			return err
		}
	}
	number, ok := only[int64](args)
	if !ok {
		return errors.New("expected one number")
	}
	switch e.name {
	case "key":
		f.key = int16(number)
	case "version":
		f.version = int16(number)
	case "length":
		f.length = &number
	case "cut":
		f.omittedBytes = number
	default:
		return errors.New("unknown edit")
	}
	return nil
}

func (f *frame) setClient(args []any) error {
	if len(args) == 1 && args[0] == nil {
		f.client = nil
		return nil
	}
	name, ok := only[string](args)
	if !ok {
		return errors.New("expected a string or null")
	}
	f.client = &name
	return nil
}

func (f *frame) setBytes(name string, args []any) error {
	content, ok := only[[]byte](args)
	if !ok {
		return errors.New("expected bytes")
	}
	switch name {
	case "tags":
		f.tags = content
	case "body":
		f.body = content
	case "append":
		f.body = append(f.body, content...)
	}
	return nil
}

func (f *frame) overwrite(args []any) error {
	if len(args) != 2 {
		return errors.New("expected a position and bytes")
	}
	at, isNumber := args[0].(int64)
	content, isBytes := args[1].([]byte)
	if at < 0 {
		at += int64(len(f.body))
	}
	if !isNumber || !isBytes || at < 0 || at+int64(len(content)) > int64(len(f.body)) {
		return fmt.Errorf("%d bytes at that position do not fit in a body of %d bytes",
			len(content), len(f.body))
	}
	copy(f.body[at:], content)
	return nil
}

// encode returns the frame's wire bytes.
func (f *frame) encode() ([]byte, error) {
	out := make([]byte, 4)
	out = binary.BigEndian.AppendUint16(out, uint16(f.key))
	out = binary.BigEndian.AppendUint16(out, uint16(f.version))
	out = binary.BigEndian.AppendUint32(out, uint32(f.correlation))
	if f.client == nil {
		out = binary.BigEndian.AppendUint16(out, 0xffff)
	} else {
		out = binary.BigEndian.AppendUint16(out, uint16(len(*f.client)))
		out = append(out, *f.client...)
	}
	if f.flexible {
		out = append(out, f.tags...)
	}
	out = append(out, f.body...)
	if f.omittedBytes < 0 || f.omittedBytes > int64(len(out)-4) {
		return nil, fmt.Errorf("cannot cut %d bytes from a frame of %d", f.omittedBytes, len(out)-4)
	}
	out = out[:int64(len(out))-f.omittedBytes]
	length := int64(len(out) - 4)
	if f.length != nil {
		length = *f.length
	}
	binary.BigEndian.PutUint32(out, uint32(length))
	return out, nil
}

// apiVersionsKey is the key of ApiVersions. Its response header never has tagged fields, because a
// client reads it before it knows the broker's versions (KIP-511).
const apiVersionsKey = 18

// decode parses a response: the correlation ID, tagged fields if the version is flexible, and the
// body.
func (f *frame) decode(reply []byte) outcome {
	if len(reply) < 4 {
		return outcome{reason: fmt.Sprintf("! reply of %d bytes: %x", len(reply), reply)}
	}
	got, body := int32(binary.BigEndian.Uint32(reply)), reply[4:]
	if got != f.correlation {
		return outcome{reason: fmt.Sprintf("! reply to the request %+d from this", got-f.correlation)}
	}
	like := kmsg.RequestForKey(f.key)
	if like == nil {
		return outcome{reason: fmt.Sprintf("! reply of %d bytes to an unknown key", len(reply))}
	}
	like.SetVersion(f.replyAs)
	response := like.ResponseKind()
	if response.IsFlexible() && f.key != apiVersionsKey {
		if len(body) == 0 || body[0] != 0 {
			return outcome{reason: "! reply without an empty tag section in its header"}
		}
		body = body[1:]
	}
	if err := response.ReadFrom(body); err != nil {
		return outcome{reason: fmt.Sprintf("! reply not understood: %x", body)}
	}
	return outcome{response: response, body: body}
}
