package replica

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/kafka"

	"github.com/google/go-cmp/cmp"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts of testdata come to")

// The scripts in testdata drive a replica and its waiters. Each command is followed by its indented
// output:
//
//	leader 1 epoch 5         the metadata names broker 1 (this broker), or none, as leader
//	produce a 3              a appends 3 records and waits for the acknowledgement
//	fetch f                  f waits for records
//	delete d 2               d deletes the records below offset 2
//	flush                    all pending disk I/O completes
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scripts, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := runScript(t, string(want))
			if *rewrite {
				err = os.WriteFile(file, []byte(got), 0o644)
			} else if diff := cmp.Diff(string(want), got); diff != "" {
				t.Error(diff)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func runScript(t *testing.T, script string) string {
	w := newWorld(t)
	defer w.loop.Close()
	var out strings.Builder
	w.told = func(who, what string) { fmt.Fprintf(&out, "    %s: %s\n", who, what) }
	for line := range strings.Lines(script) {
		if strings.HasPrefix(line, " ") {
			continue // output of the previous run
		}
		out.WriteString(line)
		if words := strings.Fields(line); len(words) > 0 && !strings.HasPrefix(line, "#") {
			if err := w.do(words); err != nil {
				t.Fatalf("%s: %v", strings.TrimSpace(line), err)
			}
			fmt.Fprintf(&out, "    %s\n", w.state())
		}
	}
	return out.String()
}

// do executes one script command.
func (w *world) do(words []string) error {
	var name string
	var number int
	line := strings.Join(words, " ")
	switch words[0] {
	case "leader":
		leader, epoch := int(kafka.NoBroker), 0
		if words[1] != "none" {
			if _, err := fmt.Sscan(words[1], &leader); err != nil {
				return err
			}
		}
		if _, err := fmt.Sscanf(strings.Join(words[2:], " "), "epoch %d", &epoch); err != nil {
			return err
		}
		w.replica.SetLeader(kafka.BrokerID(leader), kafka.LeaderEpoch(epoch))
	case "produce":
		if _, err := fmt.Sscanf(line, "produce %s %d", &name, &number); err != nil {
			return err
		}
		_, err := w.produce(name, number)
		return err
	case "fetch":
		w.read(words[1])
	case "delete":
		if _, err := fmt.Sscanf(line, "delete %s %d", &name, &number); err != nil {
			return err
		}
		w.deleteRecords(name, kafka.Offset(number))
		w.loop.Turn(w.loop.Now())
	case "flush":
		w.settle()
	default:
		return fmt.Errorf("nobody knows what %s is", words[0])
	}
	return nil
}
