package clients

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/client"
)

// dialTimeout is the Java client's socket.connection.setup.timeout.ms.
const dialTimeout = 10 * time.Second

// suspicionTime is how long Any avoids a broker after a failure.
const suspicionTime = 30 * time.Second

// callBroker sends a request on a connection of its own, and waits for the response until the
// request timeout or the deadline.
func callBroker[R kmsg.Response](t *task.Task, p *process, broker int32, request kmsg.Request,
	deadline kafka.Instant) (none R, err error) {
	conn, err := p.Connect(t, broker, deadline)
	if err != nil {
		return none, err
	}
	timeout := p.RequestTimeout
	switch request := request.(type) {
	case *kmsg.FetchRequest:
		timeout += time.Duration(request.MaxWaitMillis) * time.Millisecond
	case *kmsg.JoinGroupRequest:
		timeout += time.Duration(request.RebalanceTimeoutMillis) * time.Millisecond
	}
	call := conn.Send(request, true)
	response, err := p.Response(t, broker, call, min(deadline, t.Now().Plus(timeout)))
	if err != nil {
		return none, err
	}
	p.idle[broker] = append(p.idle[broker], conn)
	return response.(R), nil
}

// Connect returns a connection for the caller's exclusive use.
func (p *process) Connect(t *task.Task, broker int32,
	deadline kafka.Instant) (*client.Conn, error) {
	for len(p.idle[broker]) > 0 {
		conn := p.idle[broker][0]
		p.idle[broker] = p.idle[broker][1:]
		if conn.Err() == nil {
			return conn, nil
		}
	}
	options := client.Options{
		World:    p.World,
		ClientID: p.Name,
		Stamp:    func() int64 { return 1 },
		Complain: func(violation string) { assert.That(false, violation) },
	}
	deadline = min(deadline, t.Now().Plus(min(dialTimeout, p.RequestTimeout)))
	conn, err := client.Dial(t, options, p.Brokers[broker-1], deadline)
	if err != nil {
		p.Suspect(broker)
		return nil, kafka.ErrNetworkException
	}
	return conn, nil
}

// Response waits for a call's response. At the deadline it closes the connection, which fails the
// later calls on it too.
func (p *process) Response(t *task.Task, broker int32, call *client.Call,
	deadline kafka.Instant) (kmsg.Response, error) {
	response, err := call.Await(t, deadline)
	if err == nil {
		delete(p.suspects, broker)
		return response, nil
	}
	call.Conn().Close()
	p.Suspect(broker)
	if errors.Is(err, task.ErrDeadline) {
		return nil, kafka.ErrRequestTimedOut
	}
	return nil, kafka.ErrNetworkException
}

// Suspect makes Any avoid a broker, and closes the idle connections to it.
func (p *process) Suspect(broker int32) {
	p.suspects[broker] = p.Now()
	for _, conn := range p.idle[broker] {
		conn.Close()
	}
	delete(p.idle, broker)
}

// Any returns each broker in turn. It skips those that failed recently, unless all have.
func (p *process) Any() int32 {
	count := int32(len(p.Brokers))
	for range count + 1 {
		p.lastChosen = p.lastChosen%count + 1
		failedAt, failed := p.suspects[p.lastChosen]
		if !failed || p.Now().Since(failedAt) > suspicionTime {
			break
		}
	}
	return p.lastChosen
}

// coordinator names a group or a transactional ID.
type coordinator struct {
	kind int8
	key  string
}

// groupCoordinator names the coordinator of a group.
func groupCoordinator(group string) coordinator { return coordinator{0, group} }

// transactionCoordinator names the coordinator of a transactional ID.
func transactionCoordinator(id string) coordinator { return coordinator{1, id} }

// callCoordinator is like callBroker, but finds the broker first. code extracts the response's
// error code, which becomes the error.
func callCoordinator[R kmsg.Response](t *task.Task, p *process, to coordinator,
	request kmsg.Request, deadline kafka.Instant, code func(R) int16) (response R, err error) {
	broker, err := p.findCoordinator(t, to, deadline)
	if err != nil {
		return response, err
	}
	response, err = callBroker[R](t, p, broker, request, deadline)
	if err == nil {
		err = errorOf(code(response))
	}
	switch codeOf(err) {
	case kafka.ErrNotCoordinator, kafka.ErrCoordinatorNotAvailable, kafka.ErrRequestTimedOut,
		kafka.ErrNetworkException:
		delete(p.coordinators, to)
	}
	return response, err
}

func (p *process) findCoordinator(t *task.Task, of coordinator,
	deadline kafka.Instant) (int32, error) {
	if broker, known := p.coordinators[of]; known {
		return broker, nil
	}
	request := &kmsg.FindCoordinatorRequest{
		Version:         3,
		CoordinatorType: of.kind,
		CoordinatorKey:  of.key,
	}
	found, err := callBroker[*kmsg.FindCoordinatorResponse](t, p, p.Any(), request, deadline)
	if err != nil {
		return 0, err
	}
	if found.ErrorCode == 0 {
		p.coordinators[of] = found.NodeID
	}
	return found.NodeID, errorOf(found.ErrorCode)
}

// errorOf converts a response's error code.
func errorOf(code int16) error {
	if code == 0 {
		return nil
	}
	return kafka.ErrorCode(code)
}

// explained is like errorOf, but adds the broker's message if there is one.
func explained(code int16, message *string) error {
	if code == 0 || message == nil || *message == "" {
		return errorOf(code)
	}
	return fmt.Errorf("%w (%s)", kafka.ErrorCode(code), *message)
}

// codeOf returns the error code in err, or None.
func codeOf(err error) kafka.ErrorCode {
	code, _ := errors.AsType[kafka.ErrorCode](err)
	return code
}

// retriable reports whether the same request may succeed later.
func retriable(err error) bool {
	code := codeOf(err)
	return code == kafka.ErrConcurrentTransactions || kerr.IsRetriable(kerr.ErrorForCode(int16(code)))
}

// millis converts a timeout for a request.
func millis(d time.Duration) int32 { return int32(d.Milliseconds()) }

// nullable returns nil for the empty string.
func nullable(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
