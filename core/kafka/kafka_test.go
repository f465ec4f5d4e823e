package kafka_test

import (
	"math"
	"testing"
	"time"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

func TestSequenceWrapsAsKafkasDoes(t *testing.T) {
	for _, c := range []struct {
		from  kafka.Sequence
		count int32
		want  kafka.Sequence
	}{{0, 1, 1}, {2147483647, 1, 0}, {2147483646, 5, 3}, {7, 0, 7}} {
		if got := c.from.Plus(c.count); got != c.want {
			t.Errorf("%d plus %d = %d, want %d", c.from, c.count, got, c.want)
		}
	}
}

// A setting of Long.MAX_VALUE milliseconds means never and must not overflow.
func TestTimesDoNotWrap(t *testing.T) {
	for n, want := range map[int64]time.Duration{
		0: 0, 1500: 1500 * time.Millisecond, -1: -time.Millisecond,
		9_223_372_036_854: 9_223_372_036_854 * time.Millisecond,
		9_223_372_036_855: math.MaxInt64, math.MaxInt64: math.MaxInt64,
		math.MinInt64: -9_223_372_036_854 * time.Millisecond,
	} {
		if got := kafka.Milliseconds(n); got != want {
			t.Errorf("%d ms are %v, want %v", n, got, want)
		}
	}
	for _, c := range []struct {
		from kafka.Instant
		d    time.Duration
		want kafka.Instant
	}{
		{5, 7, 12}, {5, -7, -2}, {0, math.MaxInt64, kafka.Never}, {5, math.MaxInt64, kafka.Never},
		{kafka.Never, time.Second, kafka.Never}, {math.MaxInt64 - 3, 2, math.MaxInt64 - 1},
	} {
		if got := c.from.Plus(c.d); got != c.want {
			t.Errorf("%d plus %d = %d, want %d", c.from, c.d, got, c.want)
		}
	}
}

func TestTopicIDTextRoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var id kafka.TopicID
		copy(id[:], rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "id"))
		back, err := kafka.ParseTopicID(id.String())
		if err != nil || back != id {
			t.Fatalf("%v became %v, %v", id, back, err)
		}
	})
	for _, bad := range []string{"", "AAAA", "not base64 at all!!!!!", "AAAAAAAAAAAAAAAAAAAAAA=="} {
		if _, err := kafka.ParseTopicID(bad); err == nil {
			t.Errorf("%q was taken", bad)
		}
	}
}

func TestErrorCodesHaveKafkasNames(t *testing.T) {
	for code, want := range map[kafka.ErrorCode]string{
		kafka.None:                        "NONE",
		kafka.ErrUnknownServerError:       "UNKNOWN_SERVER_ERROR",
		kafka.ErrNotLeaderOrFollower:      "NOT_LEADER_OR_FOLLOWER",
		kafka.ErrOutOfOrderSequenceNumber: "OUT_OF_ORDER_SEQUENCE_NUMBER",
		kafka.ErrUnknownTopicID:           "UNKNOWN_TOPIC_ID",
		-2:                                "ERROR_-2",
		30000:                             "ERROR_30000",
	} {
		if code.String() != want {
			t.Errorf("%d is %s, want %s", int16(code), code, want)
		}
	}
}
