package bridge

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/wire"
)

const (
	// overdue is how long a response may take, beyond the wait that its request allows.
	overdue = 2 * time.Second
	// lately exceeds the clients' default heartbeat intervals and retry backoffs.
	lately = 10 * time.Second
)

// call summarizes a process's requests of one API to one broker.
type call struct {
	key    int16
	broker string
	sentAt time.Duration
	// failures counts the latest responses that had an error. code is that of the last response.
	failures int
	code     kafka.ErrorCode
}

func (p *Process) callOf(x *Exchange) *call {
	for _, c := range p.calls {
		if c.key == x.key && c.broker == x.Broker.Name() {
			return c
		}
	}
	c := &call{key: x.key, broker: x.Broker.Name()}
	p.calls = append(p.calls, c)
	return c
}

func (p *Process) noteRequest(x *Exchange) { p.callOf(x).sentAt = x.sentAt }

func (p *Process) noteResponse(x *Exchange) {
	c := p.callOf(x)
	c.code = firstError(reflect.ValueOf(x.Response).Elem())
	if c.code == kafka.None {
		c.failures = 0
	} else {
		c.failures++
	}
}

// firstError returns the first error code in a response, at any depth.
func firstError(v reflect.Value) (code kafka.ErrorCode) {
	switch {
	case v.Kind() == reflect.Struct:
		if field := v.FieldByName("ErrorCode"); field.IsValid() {
			code = kafka.ErrorCode(field.Int())
		}
		for i := 0; i < v.NumField() && code == kafka.None; i++ {
			code = firstError(v.Field(i))
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := 0; i < v.Len() && code == kafka.None; i++ {
			code = firstError(v.Index(i))
		}
	}
	return code
}

// Activity says what the process is doing, in a clause that follows its name, such as "has waited
// 88s for broker-2 to respond to JoinGroup". It is empty if the process has ended.
func (p *Process) Activity() string {
	c := p.cluster.Load()
	if c == nil {
		return ""
	}
	now := c.Now()
	links := slices.DeleteFunc(slices.Clone(c.links), func(l *link) bool { return !p.uses(l) })
	if x := oldestOverdue(links, now); x != nil {
		text := fmt.Sprintf("has waited %ds for %s to respond to %s", (now-x.sentAt)/time.Second,
			x.Broker.Name(), kmsg.NameForKey(x.key))
		if x.key == wire.KeyJoinGroup || x.key == wire.KeySyncGroup {
			text += ", which waits for the group's other members"
		}
		return text
	}
	var names []string
	for _, call := range p.calls {
		if now-call.sentAt > lately {
			continue
		}
		name := kmsg.NameForKey(call.key)
		if call.failures > 1 {
			return fmt.Sprintf("repeats %s to %s, which fails with %v", name, call.broker, call.code)
		}
		names = append(names, name)
	}
	switch {
	case !slices.ContainsFunc(links, func(l *link) bool { return l.conn != nil }):
		return "has no connection"
	case len(p.calls) == 0:
		return "has sent no request"
	case len(names) > 0:
		slices.Sort(names)
		return "only sends " + enumerate(slices.Compact(names))
	}
	last := slices.MaxFunc(p.calls, func(a, b *call) int { return cmp.Compare(a.sentAt, b.sentAt) })
	return fmt.Sprintf("is silent; its last request was %s, %ds ago", kmsg.NameForKey(last.key),
		(now-last.sentAt)/time.Second)
}

// consumerKeys are the APIs that show a working consumer, even one without partitions.
var consumerKeys = []int16{
	wire.KeyFetch, wire.KeyShareFetch, wire.KeyJoinGroup, wire.KeySyncGroup, wire.KeyHeartbeat,
	wire.KeyConsumerGroupHeartbeat, wire.KeyShareGroupHeartbeat, wire.KeyStreamsGroupHeartbeat,
}

// LastConsumed returns when a live process last sent a consumer's request, or the current time
// while one is pending. It returns false if there was none.
func (p *Process) LastConsumed() (last time.Duration, consumes bool) {
	c := p.cluster.Load()
	if c == nil {
		return 0, false
	}
	isConsuming := func(x *Exchange) bool { return slices.Contains(consumerKeys, x.key) }
	for _, l := range c.links {
		if p.uses(l) && slices.ContainsFunc(l.pending, isConsuming) {
			return c.Now(), true
		}
	}
	for _, call := range p.calls {
		if slices.Contains(consumerKeys, call.key) {
			last = max(last, call.sentAt)
			consumes = true
		}
	}
	return last, consumes
}

// oldestOverdue returns the oldest request whose response is overdue, or nil. A broker responds in
// order, so only the first request of a connection counts.
func oldestOverdue(links []*link, now time.Duration) (oldest *Exchange) {
	for _, l := range links {
		if len(l.pending) == 0 {
			continue
		}
		x := l.pending[0]
		isOverdue := now-x.sentAt > allowedWait(x.Request)+overdue
		if isOverdue && (oldest == nil || x.sentAt < oldest.sentAt) {
			oldest = x
		}
	}
	return oldest
}

// allowedWait returns how long a request asks the broker to wait for records.
func allowedWait(request kmsg.Request) time.Duration {
	switch r := request.(type) {
	case *kmsg.FetchRequest:
		return time.Duration(r.MaxWaitMillis) * time.Millisecond
	case *kmsg.ShareFetchRequest:
		return time.Duration(r.MaxWaitMillis) * time.Millisecond
	}
	return 0
}

func enumerate(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
