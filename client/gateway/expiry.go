package gateway

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

const (
	// TombstoneMillisDefault is the brokers' default delete.retention.ms.
	TombstoneMillisDefault = 24 * 60 * 60 * 1000
	// FirstLoadMillis is the time that a reader's first pass over a compacted topic may always take.
	// It meets the gaps of all earlier compactions, so a retention of seconds would always stop it.
	FirstLoadMillis = 10 * 60 * 1000
)

// Goal is an end offset that a log had at or after a time. A reader that gets there is up to date
// as of that time, even if it never reaches the current end. The zero value is no goal.
type Goal struct {
	end, millis int64
	pending     bool
}

// Offer sets the goal. A pending one yields only to one that the reader's position has reached.
func (g *Goal) Offer(end int64, at time.Time, position int64) {
	if !g.pending || position >= end {
		*g = Goal{end, at.UnixMilli(), true}
	}
}

// Reach ends the goal and returns its time, if position has reached it.
func (g *Goal) Reach(position int64) (millis int64, reached bool) {
	if !g.pending || position < g.end {
		return 0, false
	}
	g.pending = false
	return g.millis, true
}

// ExpiredEndRequest returns the request behind Admin.ExpiredEnd, for the partition's leader.
func ExpiredEndRequest(topic string, partition int32) *kmsg.OffsetForLeaderEpochRequest {
	wanted := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	wanted.Partition = partition
	wanted.UnknownTags.Set(wiretag.ExpiredEnd, nil)
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.ReplicaID = -1
	request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{wanted}}}
	return request
}

// ExpiredEndOf returns the result of an ExpiredEndRequest, and the partition's error code.
func ExpiredEndOf(response *kmsg.OffsetForLeaderEpochResponse) (end int64, code int16) {
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if value, _ := wiretag.Read(&p.UnknownTags, wiretag.ExpiredEnd); len(value) == 8 {
				return int64(binary.BigEndian.Uint64(value)), 0
			}
			code = p.ErrorCode
		}
	}
	return math.MaxInt64, code
}
