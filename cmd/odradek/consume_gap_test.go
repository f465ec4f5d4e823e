package main

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"odradek/client/rawfetch"
	"odradek/dev/testkit/suite"
)

// The range ends with an aborted record, whose marker follows the last stable offset.
func TestConsumeDoesNotWaitForAnOpenTransaction(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.mustRun(t, "", "topics", "create", "orders")
	b.mustRun(t, "before\n", "produce", "orders")
	b.leaveOpen(t, "orders", "aborted")
	b.leaveOpen(t, "orders", "open")
	b.mustRun(t, "", "transactions", "abort", "--id", "aborted")
	if got := b.mustRun(t, "", "consume", "orders", "--committed"); got != "before\n" {
		t.Errorf("committed records: %q", got)
	}
	if b.mustRun(t, "", "transactions", "list", "--state", "ongoing") == "" {
		t.Error("consume returned only after the open transaction had timed out")
	}
}

// Apache Kafka stores compressed batches with malformed records, and so does a topic with
// compressed.batch.validation=header.
func TestMalformedRecordsAreNotSkipped(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustRunAll(t, "topics create orders -p 1")
	for _, value := range []string{"first", "malformed", "third", "malformed"} {
		b.mustRun(t, value+"\n", "produce", "orders", "--compression", "none")
	}
	b.stop(t)
	path := filepath.Join(b.dir, "orders-0", "00000000000000000000.log")
	segment := suite.Must(os.ReadFile(path))
	for batch, rest := rawfetch.Split(segment); len(batch) > 0; batch, rest = rawfetch.Split(rest) {
		if at := bytes.Index(batch, []byte("malformed")); at >= 0 {
			batch[at-1] += 8 // the length of the value
			binary.BigEndian.PutUint32(batch[17:],
				crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
		}
	}
	// Without its saved state, the broker adopts the log like one of Kafka's.
	suite.NoError(t, os.WriteFile(path, segment, 0o600))
	suite.NoError(t, os.RemoveAll(filepath.Join(b.dir, "odradek.log-states")))
	b = startTestBrokerAt(t, b.dir, b.address)
	b.expectLines(t,
		"odradek consume orders", `offsets 1 to 1 is malformed.*--offset 2`,
		"odradek consume orders --group g --until-end", `offsets 1 to 1 is malformed.*orders:0 --to 2`,
		"odradek consume orders --offset 2", `offsets 3 to 3 is malformed`)
	b.mustRunAll(t, "groups reset-offsets g --topic orders:0 --to 2 --execute")
	if got := b.mustRun(t, "", "consume", "orders", "--group", "g", "--max", "1"); got != "third\n" {
		t.Errorf("after the remedy, the group read %q", got)
	}

	dir := t.TempDir()
	file := appendText(t, dir, "m.properties",
		"name=m\nconnector.class=MirrorSourceConnector\nsource.cluster.bootstrap.servers="+b.address)
	mirror := startConnect(t, b, "run", file)
	mirror.awaitLog(t, `(offsets 1 to 1 is malformed.*:1}}]} to skip the batch)`)
	mirror.cancel()
	<-mirror.status
	b.mustRun(t, "", "connect", "offsets", "alter", "--run", "--yes", file, appendText(t, dir, "o",
		`{"offsets":[{"partition":{"cluster":"source","topic":"orders","partition":0},`+
			`"offset":{"offset":1}}]}`))
	defer stopConnect(t, startConnect(t, b, "run", file))
	got := b.mustRun(t, "", "consume", "source.orders", "--committed", "--follow", "--max", "2")
	if got != "first\nthird\n" {
		t.Errorf("copied %q", got)
	}
}
