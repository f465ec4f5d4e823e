package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/internal/cli"
	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// --offsets-decoder decodes a segment outside a __consumer_offsets directory and tolerates unknown
// record types.
func TestOffsetsDecoder(t *testing.T) {
	data, err := os.ReadFile("testdata/kafka/__consumer_offsets-5/00000000000000000000.log")
	if err != nil {
		t.Fatal(err)
	}
	copied := filepath.Join(t.TempDir(), "00000000000000000000.log")
	if err := os.WriteFile(copied, data, 0o600); err != nil {
		t.Fatal(err)
	}
	const decoded = "GroupMetadata group=n-classic: "
	for flag, want := range map[string]bool{"--records": false, "--offsets-decoder": true} {
		stdout, stderr, status := runCommand(false, "", "dump-log", copied, flag)
		if status != cli.ExitOK || strings.Contains(stdout, decoded) != want {
			t.Errorf("%s: status %d\n%s%s", flag, status, stdout, stderr)
		}
	}
	_, stderr, status := runCommand(false, "", "dump-log", "--verify", "--offsets-decoder",
		"testdata/kafka/sample-0/00000000000000000000.log")
	if status != cli.ExitOK {
		t.Errorf("unknown key types were reported as corrupt: status %d, %s", status, stderr)
	}
}

// A decoder flag does not apply to another coordinator's topic.
func TestDecodersWithSeveralTopics(t *testing.T) {
	b := batch.NewBuilder()
	b.Append(1000, (&kmsg.TxnMetadataKey{TransactionalID: "t"}).AppendTo(nil),
		(&kmsg.TxnMetadataValue{State: 1}).AppendTo(nil))
	dir := filepath.Join(t.TempDir(), "__transaction_state-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "00000000000000000000.log")
	if err := os.WriteFile(path, b.Build(), 0o600); err != nil {
		t.Fatal(err)
	}
	const decoded = "TransactionLog transactionalId=t: transactionStatus=Ongoing "
	for flag, want := range map[string]bool{
		"--records": false, "--offsets-decoder": false, "--transaction-log-decoder": true,
	} {
		stdout, stderr, status := runCommand(false, "", "dump-log", flag, path,
			"testdata/kafka/bootstrap.checkpoint",
			"testdata/kafka/__consumer_offsets-5/00000000000000000000.log")
		if status != cli.ExitOK || strings.Contains(stdout, decoded) != want ||
			!strings.Contains(stdout, "GroupMetadata group=n-classic: ") {
			t.Errorf("%s: status %d\n%s%s", flag, status, stdout, stderr)
		}
	}
}

// A corrupt record in a valid batch is reported, and the other records are still printed.
func TestDumpFindsCorruptGroupRecords(t *testing.T) {
	commit := &record.OffsetCommit{Group: "g", Topic: "orders",
		Value: &record.OffsetCommitValue{Offset: 7, ExpireTimestamp: kafka.NoTimestamp}}
	key, value := commit.AppendKey(nil), commit.AppendValue(nil)
	b := batch.NewBuilder()
	b.Append(1000, key, value[:len(value)-3])
	b.Append(1000, key, value)
	dir := filepath.Join(t.TempDir(), "__consumer_offsets-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "00000000000000000000.log")
	if err := os.WriteFile(path, b.Build(), 0o600); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, status := runCommand(false, "", "dump-log", dir, "--records")
	const corrupt = "the record at offset 0: malformed __consumer_offsets record"
	if status != cli.ExitFailed || !strings.Contains(stderr, corrupt) ||
		!strings.Contains(stdout, "record\t1\t1000\tOffsetCommit group=g ") {
		t.Errorf("status %d\n%s%s", status, stdout, stderr)
	}
}
