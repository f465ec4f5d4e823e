package metrics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/core/base/budget"
	"odradek/core/telemetry"
)

// This file stores the latest metrics pushed by each client (KIP-714) and exports them
// in the Prometheus text format.
//
// Client data is untrusted. It must never consume unbounded memory, produce invalid output, or
// impersonate metrics of the broker or another user.

const (
	// bytesMax bounds the text of all series, and clientBytesMax the text of one client's series. The
	// latter fits a Java consumer with a few hundred partitions.
	bytesMax, clientBytesMax = 32 << 20, 1 << 20
	// seriesBytesMax bounds the name and labels of one series, before escaping.
	seriesBytesMax = 1024
	// clientsMax is how many clients are kept, as in Kafka.
	clientsMax = 16384
	// lifetimeMin is the minimum time for which a push is kept. A push expires after three push
	// intervals or after lifetimeMin, whichever is longer.
	lifetimeMin = time.Minute
)

// ClientStore has the latest push of each client. Any thread may use it; the zero value is empty.
type ClientStore struct {
	// LimitBytes, if positive, lowers bytesMax. It must be set before the first use.
	LimitBytes int64

	mutex   sync.Mutex
	clients map[clientKey]latest
	bytes   int
	usage   map[application]usage
	sweptAt time.Time
	// dropped counts the series that exceeded a limit.
	pushes, dropped int
}

type clientKey struct{ user, instance string }

// application is the unit of fairness. One that restarts in a loop leaves many instances behind.
type application struct {
	user   string
	number int
}

type usage struct{ clients, bytes int }

// latest is a client's most recent push, formatted as lines of text.
type latest struct {
	owner   application
	lines   []string
	bytes   int
	expires time.Time
}

// Receive replaces a client's metrics. It fails if they are malformed.
func (s *ClientStore) Receive(push *telemetry.Push, now time.Time) error {
	next, dropped, err := render(push)
	if err != nil {
		return err
	}
	if next.expires = now.Add(lifetimeMin); !push.Terminating {
		next.expires = now.Add(max(lifetimeMin, 3*push.Assignment.Interval))
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.sweep(now)
	key := clientKey{push.User, push.Client.InstanceID}
	s.remove(key)
	s.pushes, s.dropped = s.pushes+1, s.dropped+dropped
	next.owner = application{push.User, budget.Application(push.Client.ID)}
	if next.bytes == 0 || !s.fits(next) {
		s.dropped += len(next.lines)
		return nil
	}
	if s.clients == nil {
		s.clients = map[clientKey]latest{}
		s.usage = map[application]usage{}
	}
	s.clients[key] = next
	s.count(next, 1)
	return nil
}

// fits reports whether a push leaves an eighth of its application's usage free for the others.
func (s *ClientStore) fits(next latest) bool {
	held, limit := s.usage[next.owner], min(cmp.Or(s.LimitBytes, bytesMax), bytesMax)
	return len(s.clients)+held.clients/8 < clientsMax &&
		int64(s.bytes+next.bytes+held.bytes/8) <= limit
}

// count adds a push to the totals, or subtracts it if sign is -1.
func (s *ClientStore) count(push latest, sign int) {
	held := s.usage[push.owner]
	held.clients += sign
	held.bytes += sign * push.bytes
	s.bytes += sign * push.bytes
	s.usage[push.owner] = held
	if held.clients == 0 {
		delete(s.usage, push.owner)
	}
}

// Lines returns the metrics of all clients, and the store's own, without copying their text.
func (s *ClientStore) Lines(now time.Time) []string {
	s.mutex.Lock()
	s.sweep(now)
	lines := []string{fmt.Sprintln("odradek_telemetry_clients", len(s.clients)),
		fmt.Sprintln("odradek_telemetry_pushes_total", s.pushes),
		fmt.Sprintln("odradek_telemetry_dropped_series_total", s.dropped)}
	for _, c := range s.clients {
		lines = append(lines, c.lines...)
	}
	s.mutex.Unlock()
	slices.Sort(lines) // Prometheus requires the series of one metric to be adjacent
	return lines
}

// sweep removes expired pushes, at most once a second.
func (s *ClientStore) sweep(now time.Time) {
	if now.Sub(s.sweptAt) < time.Second {
		return
	}
	s.sweptAt = now
	for key, c := range s.clients {
		if now.After(c.expires) {
			s.remove(key)
		}
	}
}

func (s *ClientStore) remove(key clientKey) {
	if push, ok := s.clients[key]; ok {
		s.count(push, -1)
		delete(s.clients, key)
	}
}

// render formats each distinct series in the client's subscription as a line.
func render(push *telemetry.Push) (all latest, dropped int, err error) {
	seen := map[string]bool{}
	err = eachPoint(push.Metrics, push.Assignment.Wants, func(p point) {
		// Append the client's identity last, so that it replaces pushed attributes with the same names.
		p.attributes = append(p.attributes, [2]string{"user", push.User},
			[2]string{"client_id", push.Client.ID}, [2]string{"client_instance_id", push.Client.InstanceID})
		size := len(p.name)
		for _, a := range p.attributes {
			size += len(a[0]) + len(a[1])
		}
		if size > seriesBytesMax || all.bytes >= clientBytesMax {
			dropped++
			return
		}
		if series := p.series(); !seen[series] {
			line := series + " " + strconv.FormatFloat(p.value, 'g', -1, 64) + "\n"
			seen[series], all.lines, all.bytes = true, append(all.lines, line), all.bytes+len(line)
		}
	})
	return all, dropped, err
}

// escapeLabel makes the value of a label safe for Prometheus' text format.
func escapeLabel(value string) string {
	return labelEscapes.Replace(strings.ToValidUTF8(value, "\uFFFD"))
}

var labelEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// series returns the point's name and labels.
func (p *point) series() string {
	labels := map[string]string{}
	for _, a := range p.attributes {
		// A label must begin with a letter. Prometheus reserves the prefix "__".
		if key := strings.TrimLeft(identifier(a[0]), "_0123456789"); key != "" {
			labels[key] = key + `="` + escapeLabel(a[1]) + `"`
		}
	}
	return "kafka_client_" + identifier(strings.TrimPrefix(p.name, "org.apache.kafka.")) +
		"{" + strings.Join(slices.Sorted(maps.Values(labels)), ",") + "}"
}

// identifier replaces all but ASCII letters and digits with underscores.
func identifier(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, name)
}
