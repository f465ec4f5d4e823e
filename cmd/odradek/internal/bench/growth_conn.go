package bench

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawconn"
)

const (
	// responseBytesMax is the broker's limit on a response.
	responseBytesMax = 1 << 30
	// timeoutMillis is the timeout in requests. It is the default transaction.max.timeout.ms.
	timeoutMillis = 900_000
)

// transient lists the errors that occur while leaders and coordinators start, or complete a
// transaction. Every client retries them.
var transient = []*kerr.Error{
	kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.LeaderNotAvailable,
	kerr.NotLeaderForPartition, kerr.OffsetNotAvailable, kerr.CoordinatorLoadInProgress,
	kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.ConcurrentTransactions,
}

// conn is a connection of a load.
type conn struct {
	*growthLoad
	// raw is nil if the load failed before the connection was open.
	raw *rawconn.Conn
}

func (l *growthLoad) dial() *conn { return l.dialAt(l.address, nil) }

// dialAt connects to a listener, with TLS unless config is nil.
func (l *growthLoad) dialAt(address string, config *tls.Config) *conn {
	socket, err := new(net.Dialer).DialContext(l.ctx, "tcp", address)
	if !l.check(err) {
		return &conn{growthLoad: l}
	}
	if config != nil {
		socket = tls.Client(socket, config)
	}
	raw := rawconn.New(l.ctx, socket)
	raw.SetResponseLimit(responseBytesMax)
	return &conn{l, raw}
}

func (c *conn) close() {
	if c.raw != nil {
		c.raw.Close()
	}
}

// call is do for a caller that needs the response, whose type is *R.
func call[R any](c *conn, request kmsg.Request, tolerated ...*kerr.Error) *R {
	return any(c.do(request, tolerated...)).(*R)
}

// do sends a request, and retries it after transient errors. Any other error code in the response
// fails the load, unless it is tolerated.
func (c *conn) do(request kmsg.Request, tolerated ...*kerr.Error) kmsg.Response {
	var last error
	for began := time.Now(); c.ok(); c.backOff(began) {
		c.send(request)
		response, err := decodeChecked(request, c.receive(request), tolerated...)
		if err == nil {
			return response
		}
		rejected, ok := errors.AsType[*rejection](err)
		if !ok || !slices.Contains(transient, rejected.code) {
			c.check(err)
			break
		}
		last = err
		c.retried.Add(1)
	}
	c.interrupted(last)
	return request.ResponseKind()
}

func (c *conn) send(request kmsg.Request) {
	if !c.ok() {
		return
	}
	if err := c.raw.Send(request); err != nil {
		c.check(fmt.Errorf("send %s: %w", kmsg.NameForKey(request.Key()), err))
	}
}

// receive returns the next frame, or nil after a failure.
func (c *conn) receive(request kmsg.Request) []byte {
	if !c.ok() {
		return nil
	}
	frame, err := c.raw.Receive()
	if err != nil {
		c.check(fmt.Errorf("receive the response to %s: %w", kmsg.NameForKey(request.Key()), err))
		return nil
	}
	return frame
}

// decodeChecked returns the response in a frame, and its first error code that is not tolerated.
func decodeChecked(request kmsg.Request, frame []byte,
	tolerated ...*kerr.Error) (kmsg.Response, error) {
	response := request.ResponseKind()
	err := rawconn.Decode(frame, response)
	if err == nil {
		err = findRejection(reflect.ValueOf(response).Elem(), tolerated)
	}
	if err != nil {
		return response, fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
	}
	return response, nil
}

// rejection is an error code in a response.
type rejection struct {
	code    *kerr.Error
	message string
}

func (r *rejection) Error() string {
	if r.message == "" {
		return r.code.Message
	}
	return r.code.Message + ": " + r.message
}

// findRejection checks the error codes at every level of a response, so that no script can
// overlook one.
func findRejection(part reflect.Value, tolerated []*kerr.Error) error {
	for _, index := range checkedFields(part.Type()) {
		field := part.Field(index)
		if field.Kind() == reflect.Slice {
			for i := range field.Len() {
				if err := findRejection(field.Index(i), tolerated); err != nil {
					return err
				}
			}
			continue
		}
		code := kerr.TypedErrorForCode(int16(field.Int()))
		if code == nil || slices.Contains(tolerated, code) {
			continue
		}
		rejected := &rejection{code: code}
		if message := reflect.Indirect(part.FieldByName("ErrorMessage")); message.IsValid() {
			rejected.message = message.String()
		}
		return rejected
	}
	return nil
}

// fieldCache maps a type to the result of checkedFields.
var fieldCache sync.Map

// checkedFields returns the indexes of a struct's error codes and lists of structs.
func checkedFields(of reflect.Type) (indexes []int) {
	if cached, ok := fieldCache.Load(of); ok {
		return cached.([]int)
	}
	for i := range of.NumField() {
		field := of.Field(i)
		isList := field.Type.Kind() == reflect.Slice && field.Type.Elem().Kind() == reflect.Struct
		if isList || strings.HasSuffix(field.Name, "ErrorCode") {
			indexes = append(indexes, i)
		}
	}
	fieldCache.Store(of, indexes)
	return indexes
}
