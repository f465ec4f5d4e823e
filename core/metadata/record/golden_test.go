package record_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"testing"

	"odradek/core/metadata/record"
	"odradek/dev/testkit/script"
)

// TestKafkasBytes decodes records that Apache Kafka 4.3 wrote, compares their contents with the
// golden file, and checks that they encode to the same bytes.
func TestKafkasBytes(t *testing.T) {
	format := script.Format{Indent: "  "}
	script.Run(t, "testdata/kafka-4.3.txt", format, func(t *testing.T, commands script.Commands) {
		for c := range commands {
			switch c.Name {
			case "record":
				c.Printf("%s", reencode(t, c.Arg(0)))
			case "control":
				c.Printf("%s", reencodeControl(t, c.Arg(0), c.Arg(1)))
			default:
				c.Fatalf("unknown command")
			}
		}
	})
}

func unhex(t *testing.T, text string) []byte {
	t.Helper()
	raw, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// reencode checks that a record round-trips, and returns its contents as text. It encodes with the
// record's original version, which is its third byte, because Kafka may have chosen a newer version
// than Odradek would.
func reencode(t *testing.T, text string) string {
	t.Helper()
	raw := unhex(t, text)
	entry, err := record.Parse(raw)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	again := record.AppendVersion(nil, entry, int16(raw[2]))
	if hex.EncodeToString(again) != text {
		t.Errorf("%s\n read %s\nwrote %x", entry.Key(), text, again)
	}
	return fmt.Sprintf("%s v%d %s", entry.Key(), raw[2], toJSON(t, entry))
}

func reencodeControl(t *testing.T, key, value string) string {
	t.Helper()
	control, err := record.ParseControl(unhex(t, key), unhex(t, value))
	if err != nil {
		t.Fatalf("%s %s: %v", key, value, err)
	}
	if got := hex.EncodeToString(record.AppendControlKey(nil, control)); got != key {
		t.Errorf("key %s, wrote %s", key, got)
	}
	if got := hex.EncodeToString(record.AppendControl(nil, control)); got != value {
		t.Errorf("value %s, wrote %s", value, got)
	}
	return fmt.Sprintf("control %d v%d %s", control.Type(), control.Version(), toJSON(t, control))
}

func toJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
