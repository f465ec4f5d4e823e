package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/task"
)

const (
	// rulesAgeMax is the age at which a topic's configs no longer justify failing a step, because an
	// operator may have raised the limit.
	rulesAgeMax = time.Second
	// describePause is how long the engine does without configs after it failed to read some.
	describePause = 10 * time.Second
	// clockSkewMax is the assumed bound of the difference between this clock and a broker's. Only the
	// broker decides on a timestamp that is this close to its limit.
	clockSkewMax = 5 * time.Minute
)

// limits is what the engine knows about the output that the brokers accept.
//
// Output is not checked until its topic has rejected something. From then on, a record that breaks
// the topic's rules fails its step at once. Any other rejected record is found by the search in
// rejection.go.
type limits struct {
	topics     map[string]*topicLimits
	rejected   bool      // some topic has rejected a record
	describeAt time.Time // no configs are requested before this time
	search     searchClock
}

// topicLimits is the part of limits that concerns one topic.
type topicLimits struct {
	name string
	knowledge
	describedAt time.Time
	denied      bool // the principal may not read the topic's configs
	// shrunkBytes, if not zero, replaces a size limit that is unknown or has proved too high.
	shrunkBytes int
	search      search
}

// knowledge is everything from which rejections are predicted.
type knowledge struct {
	rules
	rejected          bool
	rejectedTimestamp bool
	compressed        bool // the client compresses, so only the broker can tell what fits
	clientBytesMax    int  // the limit in the client's options, once a record has exceeded it
}

// rules are the configs by which a topic rejects records. The zero value means unknown.
type rules struct {
	bytesMax            int
	bytesConfig         string // the name of the config that sets bytesMax
	compacted           bool
	beforeMax, afterMax int64 // milliseconds between a timestamp and the broker's time
}

func (r rules) known() bool { return r != rules{} }

func parseRules(configs []gateway.TopicConfig) rules {
	r := rules{beforeMax: math.MaxInt64, afterMax: math.MaxInt64}
	appendTime := false
	for _, c := range configs {
		n, err := strconv.ParseInt(c.Value, 10, 64)
		switch {
		case c.Name == "cleanup.policy":
			r.compacted = strings.Contains(c.Value, "compact")
		case c.Name == "message.timestamp.type":
			appendTime = c.Value == "LogAppendTime"
		case err != nil:
		case c.Name == "message.timestamp.before.max.ms":
			r.beforeMax = n
		case c.Name == "message.timestamp.after.max.ms":
			r.afterMax = n
		case c.Name == "max.message.bytes" || c.Name == "segment.bytes":
			if n := int(min(n, math.MaxInt32)); r.bytesMax == 0 || n < r.bytesMax {
				r.bytesMax, r.bytesConfig = n, c.Name
			}
		}
	}
	if appendTime {
		r.beforeMax, r.afterMax = math.MaxInt64, math.MaxInt64
	}
	return r
}

func (e *Engine) batching(topic string) gateway.Batching {
	l := e.limitsOfTopic(topic)
	bytesMax := cmp.Or(l.shrunkBytes, l.bytesMax)
	return l.search.batching(bytesMax, e.searchTime())
}

// limitsOfTopic returns a topic's limits. The first call reads its configs.
func (e *Engine) limitsOfTopic(topic string) *topicLimits {
	l := e.limits.topics[topic]
	if l == nil {
		if e.limits.topics == nil {
			e.limits.topics = map[string]*topicLimits{}
		}
		l = &topicLimits{name: topic}
		e.limits.topics[topic] = l
		e.describeLimits(l)
	}
	return l
}

// describeLimits reads a topic's configs, and reports whether it succeeded. A failure only makes
// rejections slower to handle.
func (e *Engine) describeLimits(l *topicLimits) bool {
	start := e.gateway.Now()
	if start.Before(e.limits.describeAt) {
		return false
	}
	configs, err := e.gateway.DescribeConfigs([]string{l.name})
	if gateway.Retriable(err) {
		e.limits.describeAt = e.gateway.Now().Add(describePause)
		return false
	} else if err != nil {
		l.rules, l.denied = rules{}, errors.Is(err, gateway.ErrAuthorization)
		return false
	}
	if rules := parseRules(configs[0]); rules != l.rules {
		l.rules, l.shrunkBytes, l.search.verdicts = rules, 0, nil
	}
	l.describedAt = start
	return true
}

// outputLimits implements task.Limits.
type outputLimits struct{ *Engine }

// Rejects implements task.Limits.
func (e outputLimits) Rejects(topic string) bool {
	if !e.limits.rejected {
		return false
	}
	l := e.limits.topics[topic]
	return l != nil && l.rejected
}

// Check implements task.Limits.
func (e outputLimits) Check(topic string, r *gateway.Record, origin task.Origin) *task.Verdict {
	l := e.limits.topics[topic]
	if verdict := l.search.check(r, origin, e.searchTime()); verdict != nil {
		return verdict
	}
	if e.predict(l, r) == gateway.NotRejected {
		return nil
	}
	stale := l.describedAt.Before(e.txn.began) || e.gateway.Now().Sub(l.describedAt) > rulesAgeMax
	if stale && !l.exceedsClient(r) && !e.describeLimits(l) {
		return nil
	}
	if cause := e.predict(l, r); cause != gateway.NotRejected {
		return l.verdict(cause, r)
	}
	return nil
}

// predict returns the cause for which r would be rejected, according to the latest configs.
func (e *Engine) predict(l *topicLimits, r *gateway.Record) gateway.RejectionCause {
	switch {
	case l.exceedsClient(r), l.bytesMax > 0 && !l.compressed && gateway.BatchBytes(r) > l.bytesMax:
		return gateway.TooLarge
	case l.compacted && r.Key == nil:
		return gateway.InvalidRecord
	case l.rejectedTimestamp && l.known():
		ahead, skew := r.Timestamp-e.gateway.Now().UnixMilli(), clockSkewMax.Milliseconds()
		if ahead-skew > l.afterMax || -ahead-skew > l.beforeMax {
			return gateway.InvalidTimestamp
		}
	}
	return gateway.NotRejected
}

func (k *knowledge) exceedsClient(r *gateway.Record) bool {
	return k.clientBytesMax > 0 && gateway.BatchBytes(r) > k.clientBytesMax
}

// verdict explains the rejection of r.
func (k *knowledge) verdict(cause gateway.RejectionCause, r *gateway.Record) *task.Verdict {
	var bytesMax int
	var text string
	switch {
	case cause == gateway.TooLarge:
		bytesMax, text = k.explainSize(r)
	case cause == gateway.InvalidTimestamp:
		text = "the timestamp " + time.UnixMilli(r.Timestamp).UTC().Format(time.RFC3339) +
			" is too far from the broker's time; correct it, or raise the topic's " +
			"message.timestamp.after.max.ms (for the future) or message.timestamp.before.max.ms"
	case r.Key == nil && (k.compacted || !k.known()):
		text = "a compacted topic requires a key; set one, or set the topic's cleanup.policy to delete"
	default:
		text = "the record fails the broker's validation; correct it, or the topic's validation rules"
	}
	return &task.Verdict{Cause: cause, BytesMax: bytesMax, Err: cause.Explain(text)}
}

// explainSize returns a size that may fit in place of r, and the explanation for r.
func (k *knowledge) explainSize(r *gateway.Record) (int, string) {
	size := gateway.BatchBytes(r)
	fits := size
	var remedies []string
	if k.exceedsClient(r) {
		fits = k.clientBytesMax
		remedies = append(remedies, "the client's limit (kgo.ProducerBatchMaxBytes if it is in "+
			"ClientOptions, and otherwise kgo.BrokerMaxWriteBytes)")
	}
	if k.bytesMax > 0 && size > k.bytesMax {
		fits = min(fits, k.bytesMax)
		remedies = append(remedies, fmt.Sprintf("the topic's %s from %d", k.bytesConfig, k.bytesMax))
	}
	if fits == size {
		fits, remedies = size/2, []string{"the topic's max.message.bytes"}
	}
	return fits, fmt.Sprintf("record too large (%d bytes); make it smaller, or raise %s",
		size, strings.Join(remedies, " and "))
}
