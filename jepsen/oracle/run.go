package oracle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"odradek/core/kafka"
)

// Run runs a script against a broker and returns the transcript. Any broker behaviour, however odd,
// goes into the transcript. An error means that the script is invalid or the broker is unreachable.
func Run(script Script, transport Transport) (string, error) {
	return RunAgain(script, "", transport)
}

// RunAgain is like Run, but adds tag to all topic names, so that the script can run on the same
// broker again. The transcript omits the tag.
func RunAgain(script Script, tag string, transport Transport) (string, error) {
	prefix := script.Name + "-"
	if tag != "" {
		prefix += tag + "-"
	}
	var foreign []string
	for _, name := range slices.Concat(Names(), ClusterNames(), SecureNames(), TieredNames()) {
		foreign = append(foreign, name+"-")
	}
	r := &runner{transport: transport, prefix: prefix, conns: map[string]*connection{},
		variables: map[string]any{}, normal: newNormaliser(prefix, foreign)}
	_, r.normal.inCluster = transport.(Cluster)
	defer r.closeAll()
	for _, s := range script.statements {
		if err := r.statement(s); err != nil {
			return r.out.String(), fmt.Errorf("%s.txt:%d: %w", script.Name, s.line, err)
		}
	}
	return r.out.String(), nil
}

// runner holds the state of one script run.
type runner struct {
	transport   Transport
	prefix      string
	conns       map[string]*connection
	order       []*connection
	variables   map[string]any
	normal      *normaliser
	correlation int32
	barriers    int
	last        any // the last decoded response
	out         strings.Builder
}

// connection is a script's named connection. It opens on first use, and reopens after either side
// closes it.
type connection struct {
	dial   func() (Conn, error)
	conn   Conn
	posted []*frame
}

func (r *runner) statement(s statement) error {
	switch s.verb {
	case comment:
		r.line("", s.text)
	case send:
		return r.eachVersion(s, r.exchange)
	case post:
		return r.eachVersion(s, r.post)
	case receive:
		return r.receive(s)
	case raw:
		return r.raw(s)
	case let:
		r.setVariable(s)
	case define:
		return r.define(s)
	case topic:
		return r.topic(s)
	case barrier:
		return r.barrier()
	case closeConn:
		r.connection(s.conn).disconnect()
	case awaitGroups:
		return r.awaitGroups()
	case login:
		return r.login(s)
	case grant:
		return r.grant(s)
	case revoke:
		return r.revoke(s)
	case pause:
		r.transport.Pause(s.millis)
	}
	return nil
}

func (r *runner) line(indent, content string) {
	r.out.WriteString(indent + content + "\n")
}

// head writes a statement to the transcript, with the version that was sent.
func (r *runner) head(s statement, version int16) { r.line("", s.head(version)) }

func (r *runner) eachVersion(s statement, do func(statement, int16) error) error {
	for _, version := range s.versions {
		if err := do(s, version); err != nil {
			return err
		}
	}
	return nil
}

// untilLimit limits the attempts of an `until` statement and of setup polling. pauseMillis is the
// delay between two attempts.
const (
	untilLimit  = 1_000
	pauseMillis = 5
)

func (r *runner) exchange(s statement, version int16) error {
	r.head(s, version)
	for try := 1; ; try++ {
		f, err := r.frame(&s, version)
		if err != nil {
			return err
		}
		got, err := r.roundTrip(s.conn, f)
		if err != nil {
			return err
		}
		if s.until == nil || r.holds(*s.until) || try == untilLimit {
			r.show(got, s.text)
			return nil
		}
		r.transport.Pause(pauseMillis)
	}
}

// outcome is a response, or the reason why there is none.
type outcome struct {
	response message
	body     []byte // the bytes that response was decoded from
	reason   string
}

// show writes an outcome to the transcript. Placeholders are numbered only here, so responses that
// are not shown, such as retries, do not affect the numbering.
func (r *runner) show(got outcome, request string) {
	r.normal.exchange++
	lines := []string{got.reason}
	if got.response != nil {
		lines = renderResponse(r.normal, got.response, got.body, request)
	}
	for _, line := range lines {
		r.line("  ", line)
	}
}

func (r *runner) holds(wanted condition) bool {
	found, err := follow(r.last, wanted.path)
	if err != nil {
		return false
	}
	shown := fmt.Sprint(found.Interface())
	if strings.HasSuffix(wanted.path, "ErrorCode") {
		shown = kafka.ErrorCode(found.Int()).String()
	}
	return shown == wanted.value
}

func (r *runner) frame(s *statement, version int16) (*frame, error) {
	r.correlation++
	scope := r.scope(version)
	f, err := newFrame(s, version, scope, r.correlation)
	return f, err
}

var nameInText = regexp.MustCompile(`\$[a-zA-Z0-9._-]+`)

func (r *runner) scope(version int16) *scope {
	return &scope{version: version, variables: r.variables, onLiteral: r.normal.addLiteral,
		topic: func(content string) string {
			content = strings.ReplaceAll(content, "{v}", fmt.Sprint(version))
			return nameInText.ReplaceAllStringFunc(content, func(name string) string {
				return r.prefix + name[1:]
			})
		}}
}

// roundTrip sends a frame and waits for the response, if one is expected.
func (r *runner) roundTrip(conn string, f *frame) (outcome, error) {
	c := r.connection(conn)
	if err := c.send(f); err != nil {
		return outcome{}, err
	}
	if !f.expectReply {
		r.last = nil
		return outcome{reason: "no reply expected"}, nil
	}
	return r.await(c, f)
}

func (r *runner) post(s statement, version int16) error {
	r.head(s, version)
	f, err := r.frame(&s, version)
	if err != nil {
		return err
	}
	c := r.connection(s.conn)
	if err := c.send(f); err != nil {
		return err
	}
	f.request = s.text
	c.posted = append(c.posted, f)
	return nil
}

func (r *runner) receive(s statement) error {
	r.head(s, 0)
	c := r.connection(s.conn)
	if len(c.posted) == 0 {
		return errors.New("receive requires an earlier post")
	}
	f := c.posted[0]
	c.posted = c.posted[1:]
	got, err := r.await(c, f)
	if err == nil {
		r.show(got, f.request)
	}
	return err
}

// await receives the next frame and decodes it as the response to f.
func (r *runner) await(c *connection, f *frame) (outcome, error) {
	r.last = nil
	if c.conn == nil {
		return outcome{reason: "closed"}, nil
	}
	reply, closed, err := c.conn.Receive()
	switch {
	case errors.Is(err, ErrNoReply):
		c.disconnect()
		return outcome{reason: "no reply"}, nil
	case err != nil:
		return outcome{}, err
	case closed:
		c.disconnect()
		return outcome{reason: "closed"}, nil
	}
	got := f.decode(reply)
	if got.response != nil {
		r.last = got.response
	}
	return got, nil
}

// raw sends arbitrary bytes, records the broker's reaction and closes the connection.
func (r *runner) raw(s statement) error {
	r.head(s, 0)
	value, err := s.body.eval(r.scope(0))
	if err != nil {
		return err
	}
	content, ok := value.([]byte)
	if !ok {
		return errors.New("raw requires bytes")
	}
	c := r.connection(s.conn)
	if err := c.sendBytes(content); err != nil {
		return err
	}
	reply, closed, err := c.conn.Receive()
	switch {
	case errors.Is(err, ErrNoReply):
		r.line("  ", "no reply")
	case err != nil:
		return err
	case closed:
		r.line("  ", "closed")
	default:
		r.line("  ", describeRaw(reply))
	}
	c.disconnect()
	return nil
}

func (r *runner) setVariable(s statement) {
	found, err := follow(r.last, s.path)
	if err != nil {
		r.line("  ", fmt.Sprintf("! %s: %v", s.text, err))
		r.variables[s.name] = missing{}
		return
	}
	r.variables[s.name] = variableValue(reflect.Indirect(found))
}

// define sets a variable to an expression, which stays unevaluated because it may contain {v}, the
// request version. The expression may refer only to existing variables, which rules out cycles.
func (r *runner) define(s statement) error {
	r.head(s, 0)
	if _, known := r.variables[s.name]; known {
		return fmt.Errorf("$%s is already defined", s.name)
	}
	_, err := s.body.eval(r.scope(0))
	r.variables[s.name] = s.body
	return err
}

func (r *runner) connection(name string) *connection {
	c, ok := r.conns[name]
	if !ok {
		c = &connection{dial: r.dialerOf(name)}
		r.conns[name] = c
		r.order = append(r.order, c)
	}
	return c
}

func (r *runner) closeAll() {
	for _, c := range r.order {
		c.disconnect()
	}
}

func (c *connection) send(f *frame) error {
	content, err := f.encode()
	if err != nil {
		return err
	}
	return c.sendBytes(content)
}

// sendBytes sends content, connecting first if necessary.
func (c *connection) sendBytes(content []byte) error {
	if c.conn == nil {
		conn, err := c.dial()
		if err != nil {
			return fmt.Errorf("connect: %w", err)
		}
		c.conn = conn
	}
	_ = c.conn.Send(content) // the broker may close mid-send; Receive reports that
	return nil
}

func (c *connection) disconnect() {
	if c.conn != nil {
		c.conn.Close()
	}
	c.conn, c.posted = nil, nil
}

// describeRaw shows only the correlation ID of a response to raw bytes, because the version of its
// body is unknown.
func describeRaw(reply []byte) string {
	if len(reply) < 4 {
		return fmt.Sprintf("reply of %d bytes", len(reply))
	}
	return fmt.Sprintf("reply to correlation id %d", int32(binary.BigEndian.Uint32(reply)))
}
