package table_test

import (
	"strconv"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestCoalesceEmitsLastUpdateAtCommit(t *testing.T) {
	topology := streams.NewTopology("app")
	s := start(t, topology, burstTable(topology, "in").Coalesce().ToStream(),
		streamstest.DriverConfig{ManualCommit: true, OnError: streams.ErrorPolicy{Skip: true}})
	s.pipe("in", "b", "1", 5)
	s.pipe("in", "a", "1,-", 6)
	s.pipe("in", "b", "2", 4)
	s.pipe("in", "b", "3,4,poison", 7)
	s.pipe("in", "c", "1,2,poison", 8)
	s.expect()
	s.Commit()
	s.expect("b=2@4")
	s.pipe("in", "c", "3", 9)
	s.Commit()
	s.expect("c=3@9")
}

func TestCoalesceDropsShortLivedRows(t *testing.T) {
	topology := streams.NewTopology("app")
	s := start(t, topology, burstTable(topology, "in").Coalesce().ToStream(),
		streamstest.DriverConfig{ManualCommit: true})
	for i := range 3000 {
		s.pipe("in", strconv.Itoa(i), "1,-", 1)
		s.pipe("in", "kept", strconv.Itoa(i), 2)
	}
	s.Commit()
	s.expect("kept=2999@2")
}

func TestCoalesceEmitsDeletionOfExpiredRow(t *testing.T) {
	topology := streams.NewTopology("app")
	rows := textStream(topology, "in").ToTable("rows", streams.TTL(time.Millisecond))
	s := start(t, topology, rows.Coalesce().ToStream(), streamstest.DriverConfig{})
	s.pipe("in", "a", "1", 1)
	s.pipe("in", "b", "2", 9)
	s.expect("a=1@1", "a=-@2", "b=2@9")
}

func TestCoalescedUpdateFailsAlone(t *testing.T) {
	topology := streams.NewTopology("app")
	updates := textStream(topology, "in").ToTable("rows").Coalesce().ToStream()
	s := start(t, topology, updates.Peek(rejectPoison), streamstest.DriverConfig{
		ManualCommit: true, OnError: streams.ErrorPolicy{DeadLetterTopic: "failed"},
	})
	s.pipe("in", "a", "1", 1)
	s.pipe("in", "b", poison, 2)
	s.pipe("in", "c", "3", 3)
	s.Commit()
	s.expect("a=1@1", "c=3@3")
	s.reading("failed").expect("b=poison@2")
}

func TestJoinSeesCoalescedDeletionOnlyOnceEmitted(t *testing.T) {
	topology := streams.NewTopology("app")
	left, right := burstTable(topology, "l").Coalesce(), burstTable(topology, "r")
	s := start(t, topology, streams.JoinTables(left, right, innerPair).ToStream(),
		streamstest.DriverConfig{ManualCommit: true})
	s.pipe("l", "a", "1", 1)
	s.pipe("r", "a", "2", 2)
	s.Commit()
	s.pipe("l", "a", tombstone, 3)
	s.pipe("r", "a", tombstone, 4)
	s.Commit()
	s.expect("a=(1 2)@2", "a=-@4")
}

func TestCoalescePassesKeysBeyondItsLimit(t *testing.T) {
	suite.LongOnly(t)
	topology := streams.NewTopology("app")
	s := start(t, topology, textStream(topology, "in").ToTable("rows").Coalesce().ToStream(),
		streamstest.DriverConfig{ManualCommit: true})
	in := streamstest.Input(s.Driver, "in", streams.Decimal, streams.String)
	for key := range int64(100_001) {
		in.Pipe(key, "v")
	}
	s.expect("100000=v@0")
}
