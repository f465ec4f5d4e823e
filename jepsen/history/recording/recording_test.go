package recording

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
)

func newRecorder(out io.Writer) *Recorder {
	return New(out, "test", func() time.Duration { return 0 })
}

func TestOnlyErrorsBeforeTheAppendAreFailures(t *testing.T) {
	for code, want := range map[kafka.ErrorCode]history.Type{
		kafka.None:                            history.OK,
		kafka.ErrNotEnoughReplicas:            history.Fail,
		kafka.ErrNotEnoughReplicasAfterAppend: history.Info,
		kafka.ErrNotLeaderOrFollower:          history.Info,
		kafka.ErrRequestTimedOut:              history.Info,
		kafka.ErrorCode(30000):                history.Info,
	} {
		send := newRecorder(io.Discard).Invoke(history.Send, history.Event{})
		if got := send.Produced(code, 0); got != want {
			t.Errorf("%v: got %s, want %s", code, got, want)
		}
	}
}

// A loss is found in the part that polls read, and in the part that the scan reads.
func TestFinalReadOfALongLog(t *testing.T) {
	const stride, end = scanRecordsMax / 2, 3 * scanRecordsMax
	value := func(offset int64) string { return strconv.FormatInt(offset, 10) }
	for lost, want := range map[int64]checker.Result{
		-1: checker.Pass, stride: checker.Fail, end - stride: checker.Fail} {
		var file bytes.Buffer
		r := newRecorder(&file)
		for offset := int64(0); offset < end; offset += stride {
			call := history.Event{Process: "p", Values: []string{value(offset)}}
			r.Invoke(history.Send, call).Produced(kafka.None, offset)
		}
		err := r.FinalRead(history.Event{Process: "c"}, 0, end, func(offset int64) (Page, error) {
			if offset == lost {
				offset += stride
			}
			page := Page{Next: min(offset+stride, end), End: end}
			if offset < end {
				page.Records = []history.Record{{Offset: offset, Value: value(offset)}}
			}
			return page, nil
		})
		suite.NoError(t, err, r.Close())
		historytest.Expect(t, file.String(), want, `"poll"`, `"scan"`)
	}
}

// Retention advances during the polls, and a transaction is open at offset 2.
func TestFinalReadFollowsTheBoundsOfTheLog(t *testing.T) {
	const stable, end = 2, 2 * scanRecordsMax
	var file bytes.Buffer
	r := newRecorder(&file)
	r.Write(history.Event{Type: history.Topic, Rules: history.Rules{Retention: true}})
	for offset, txn := range []string{"", "", "open"} {
		call := history.Event{Process: "p", Values: []string{"a"}, Txn: txn}
		r.Invoke(history.Send, call).Produced(kafka.None, int64(offset))
	}
	call := history.Event{Process: "c", Isolation: history.ReadCommitted}
	err := r.FinalRead(call, 0, end, func(offset int64) (Page, error) {
		page := Page{Next: min(offset+1, stable), Start: offset, End: end, Unstable: end - stable}
		if offset < stable {
			page.Records = []history.Record{{Offset: offset, Value: "a"}}
		}
		return page, nil
	})
	suite.NoError(t, err, r.Close())
	historytest.Expect(t, file.String(), checker.Pass, `"stable":2`)
}

func TestFinalReadRejectsALaggingLeader(t *testing.T) {
	empty := func(int64) (Page, error) { return Page{}, nil }
	err := newRecorder(io.Discard).FinalRead(history.Event{}, 0, 1, empty)
	if !errors.Is(err, ErrBehind) {
		t.Errorf("got %v", err)
	}
}
