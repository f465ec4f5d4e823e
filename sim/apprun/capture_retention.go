package apprun

import (
	"math"
	"strconv"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/jepsen/history"
)

const (
	unlimited int64 = math.MaxInt64
	// expiryLeadMillis is how long before a record can expire that retention is declared, so that a
	// truncated history has the declaration too.
	expiryLeadMillis = 60_000
)

// wallTime returns the time of the brokers and their clients.
func wallTime() kafka.Timestamp { return kafka.Timestamp(time.Now().UnixMilli()) }

// followRetention notes the settings under which a broker may advance a topic's log start offsets.
func (c *Capture) followRetention(t *capturedTopic, setting func(name string) string) {
	if !strings.Contains(setting(config.CleanupPolicy), config.CleanupDelete) {
		return
	}
	isTiered := setting(config.RemoteStorageEnable) == "true" // disabling it deletes records
	if isTiered || retentionLimit(setting(config.RetentionBytes)) != unlimited {
		c.declareRetention(t)
	}
	t.retentionMillis = min(t.retentionMillis, retentionLimit(setting(config.RetentionMs)))
	c.declareExpiry(t)
}

// retentionLimit parses a retention setting.
func retentionLimit(value string) int64 {
	limit, _ := strconv.ParseInt(value, 10, 64) // 0 allows any deletion
	if limit < 0 {
		return unlimited
	}
	return limit
}

// declareExpiry declares retention if a record may be about to exceed retention.ms.
func (c *Capture) declareExpiry(t *capturedTopic) {
	oldest := max(t.oldest, 0)
	if t.rules.Foreign {
		oldest = 0 // the timestamps are unknown
	}
	if int64(wallTime()-oldest)+expiryLeadMillis > t.retentionMillis {
		c.declareRetention(t)
	}
}

// declareRetention allows any advance of a topic's log start offsets. That applies once the topic
// has received DeleteRecords, is tiered, has retention.bytes, or may hold a record that is about to
// expire. The records of the input and of dead-letter topics may have any age.
func (c *Capture) declareRetention(t *capturedTopic) {
	if !t.mayShrink {
		t.mayShrink = true
		c.writeRules(t, history.Rules{Retention: true})
	}
}
