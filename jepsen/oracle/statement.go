package oracle

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// verb is the type of a statement.
type verb int

const (
	comment     verb = iota // # text: a comment, copied to the transcript
	send                    // send API vN {body} | edits: one request and response per version
	post                    // post ...: the request only
	receive                 // receive: the response to the oldest posted request
	raw                     // raw BYTES: send arbitrary bytes
	let                     // let name = Path.To[0].Field: store a field of the last response
	define                  // define name = VALUE: set $name
	topic                   // topic name key=value...: create a topic and wait for it
	barrier                 // sync: wait until the broker has applied all metadata so far
	closeConn               // close: close the connection
	pause                   // pause 100: wait 100 milliseconds
	awaitGroups             // groups: wait until all group coordinators are loaded
	login                   // login {User: "alice"}: reconnect and authenticate
	grant                   // allow alice READ TOPIC $orders, or deny ...: create an ACL
	revoke                  // revoke: delete all ACLs
)

type statement struct {
	verb verb
	line int
	text string // as written, with whitespace collapsed and no connection name
	conn string

	key          int16
	versions     []int16
	multiVersion bool // there are several versions; each omits the body fields that it lacks
	body         expr
	edits        []edit
	until        *condition

	name, path string // for let and topic
	millis     int64  // for pause
}

// condition is `until Path == VALUE`. The request is retried until its response satisfies it.
type condition struct{ path, value string }

// edit modifies a well-formed frame before it is sent.
type edit struct {
	name string
	args []expr
}

var connPrefix = regexp.MustCompile(`^([a-z]+[0-9]*): `)

func parseStatement(line string) (statement, error) {
	if remark, ok := strings.CutPrefix(line, "#"); ok {
		return statement{verb: comment, text: "#" + remark}, nil
	}
	parsed := statement{conn: "main"}
	if found := connPrefix.FindStringSubmatch(line); found != nil {
		parsed.conn = found[1]
		line = line[len(found[0]):]
	}
	parsed.text = collapse(line)
	first, rest, _ := strings.Cut(line, " ")
	switch first {
	case "send":
		parsed.verb = send
		return parsed, parsed.parseRequest(rest)
	case "post":
		parsed.verb = post
		return parsed, parsed.parseRequest(rest)
	case "until":
		parsed.verb = send
		return parsed, parsed.parseUntil(rest)
	case "receive":
		parsed.verb = receive
		return parsed, nil
	case "raw":
		parsed.verb = raw
		return parsed, parsed.parseRaw(rest)
	case "let":
		parsed.verb = let
		name, path, ok := strings.Cut(rest, "=")
		parsed.name, parsed.path = strings.TrimSpace(name), strings.TrimSpace(path)
		if !ok {
			return parsed, fmt.Errorf("let requires name = Path")
		}
		return parsed, nil
	case "define":
		parsed.verb = define
		name, value, ok := strings.Cut(rest, "=")
		parsed.name = strings.TrimSpace(name)
		if !ok {
			return parsed, errors.New("define requires name = VALUE")
		}
		var err error
		parsed.body, err = parseValue(value)
		return parsed, err
	case "topic":
		parsed.verb = topic
		parsed.name, parsed.path, _ = strings.Cut(rest, " ")
		return parsed, nil
	case "sync":
		parsed.verb = barrier
		return parsed, nil
	case "close":
		parsed.verb = closeConn
		return parsed, nil
	case "groups":
		parsed.verb = awaitGroups
		return parsed, nil
	case "pause":
		parsed.verb = pause
		var err error
		parsed.millis, err = strconv.ParseInt(rest, 10, 64)
		return parsed, err
	}
	return parsed, parsed.parseSecure(first, rest)
}

// parseSecure reads the statements that need a secured broker.
func (s *statement) parseSecure(first, rest string) (err error) {
	switch first {
	case "login":
		s.verb = login
		s.body, err = parseValue(rest)
	case "allow", "deny":
		s.verb = grant
	case "revoke":
		s.verb = revoke
	default:
		err = fmt.Errorf("unknown statement %q; expected send, post, receive, until, raw, let, define, "+
			"topic, groups, sync, close, pause, login, allow, deny, revoke or a # comment", first)
	}
	return err
}

func (s *statement) parseUntil(rest string) error {
	before, request, ok := strings.Cut(rest, " send ")
	path, value, ok2 := strings.Cut(before, "==")
	if !ok || !ok2 {
		return errors.New("until requires a condition, Path == VALUE, and a request")
	}
	s.until = &condition{strings.TrimSpace(path), strings.TrimSpace(value)}
	return s.parseRequest(request)
}

func (s *statement) parseRaw(rest string) error {
	parts := splitOutside(rest, '|')
	body, err := parseValue(parts[0])
	s.body = body
	if err != nil {
		return err
	}
	return s.parseEdits(parts[1:])
}

// parseRequest reads `API v1,3-5 {body} | edit args | ...`.
func (s *statement) parseRequest(source string) error {
	parts := splitOutside(source, '|')
	words := strings.SplitN(strings.TrimSpace(parts[0]), " ", 3)
	if len(words) < 2 {
		return fmt.Errorf("a request must have the form API vN {body}")
	}
	key, ok := keyOf(words[0])
	if !ok {
		return fmt.Errorf("unknown API %q", words[0])
	}
	s.key = key
	body := "{}"
	if len(words) == 3 {
		body = words[2]
	}
	var err error
	if s.versions, s.multiVersion, err = parseVersions(words[1]); err != nil {
		return err
	}
	if s.body, err = parseValue(body); err != nil {
		return err
	}
	return s.parseEdits(parts[1:])
}

func (s *statement) parseEdits(parts []string) error {
	for _, part := range parts {
		name, args, _ := strings.Cut(part, " ")
		one := edit{name: name}
		for _, arg := range splitOutside(args, ' ') {
			if arg == "" {
				continue
			}
			value, err := parseValue(arg)
			if err != nil {
				return fmt.Errorf("%s: %w", part, err)
			}
			one.args = append(one.args, value)
		}
		s.edits = append(s.edits, one)
	}
	return nil
}

func keyOf(name string) (int16, bool) {
	for key := int16(0); key <= kmsg.MaxKey; key++ {
		if strings.EqualFold(kmsg.NameForKey(key), name) {
			return key, true
		}
	}
	return 0, false
}

// parseVersions reads v3, v3-5 and v1,4-6.
func parseVersions(source string) (versions []int16, several bool, err error) {
	list, ok := strings.CutPrefix(source, "v")
	if !ok {
		return nil, false, fmt.Errorf("invalid version %q", source)
	}
	for _, part := range strings.Split(list, ",") {
		low, high, isRange := strings.Cut(part, "-")
		if !isRange {
			high = low
		}
		from, err1 := strconv.ParseInt(low, 10, 16)
		to, err2 := strconv.ParseInt(high, 10, 16)
		if err1 != nil || err2 != nil || from > to {
			return nil, false, fmt.Errorf("invalid version %q", source)
		}
		for v := from; v <= to; v++ {
			versions = append(versions, int16(v))
		}
	}
	return versions, len(versions) > 1, nil
}

func collapse(line string) string { return strings.Join(strings.Fields(line), " ") }

var versionsInText = regexp.MustCompile(`^((?:send|post|until .* send) \w+) v[0-9,-]+`)

// head formats the statement for a transcript, with one version.
func (s *statement) head(version int16) string {
	shown := s.text
	if s.multiVersion {
		shown = versionsInText.ReplaceAllString(shown, fmt.Sprintf("$1 v%d", version))
	}
	if s.conn != "main" {
		shown = s.conn + ": " + shown
	}
	return shown
}
