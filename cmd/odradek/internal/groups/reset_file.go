package groups

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/controller"
	"odradek/internal/units"
)

// planBytesMax bounds a file of offsets that is read whole: a line for each of a
// million partitions is less.
const planBytesMax = 256 << 20

// plannedOffset is a line of a file of offsets.
type plannedOffset struct {
	topic     string
	partition int32
	offset    int64
}

// readPlan reads the file of --from-file, "-" being standard input.
func readPlan(c *console.Console, path, group string) ([]plannedOffset, error) {
	text, about, err := textfile.Read(c.In, path, planBytesMax)
	if err != nil {
		return nil, err
	}
	plan, err := parsePlan(text, group)
	if err != nil {
		return nil, &clierr.Error{Message: about + ": " + err.Error(), Cause: err,
			Hint: "a line is TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET; " +
				"--export writes such a file"}
	}
	return plan, nil
}

// parsePlan reads lines of topic,partition,offset, which are Kafka's own too. A line
// with a fourth field in front is of that group; those of other groups are left out. The
// lines may also be as a spreadsheet writes them; see planForm.
func parsePlan(text, group string) ([]plannedOffset, error) {
	form := formOf(text)
	reader := form.reader(text)
	var plan []plannedOffset
	others := map[string]bool{}
	seen := map[string]bool{}
	for {
		fields, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		line, _ := reader.FieldPos(0)
		fields = form.order(fields)
		if len(fields) == 0 || line < form.first {
			continue
		}
		if len(fields) == 4 {
			if fields[0] != group {
				others[fields[0]] = true
				continue
			}
			fields = fields[1:]
		}
		planned, err := parsePlanned(fields)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		about := fmt.Sprintf("%s partition %d", planned.topic, planned.partition)
		if seen[about] {
			return nil, fmt.Errorf("line %d: %s has a line already", line, about)
		}
		seen[about] = true
		plan = append(plan, planned)
	}
	if len(plan) == 0 && len(others) > 0 {
		return nil, fmt.Errorf("it has no offsets of group %s, but of %s", group,
			strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
	if len(plan) == 0 {
		return nil, errors.New("it has no offsets")
	}
	return plan, nil
}

func parsePlanned(fields []string) (plannedOffset, error) {
	if len(fields) != 3 {
		return plannedOffset{}, fmt.Errorf("%q has %s", strings.Join(fields, ","),
			units.Plural(int64(len(fields)), "field"))
	}
	for i, name := range planFields[1:] {
		if fields[i] = strings.TrimSpace(fields[i]); fields[i] == "" {
			return plannedOffset{}, fmt.Errorf("the %s is empty", name)
		}
	}
	if controller.CheckTopicName(fields[0]) != "" {
		return plannedOffset{}, fmt.Errorf("%q cannot be a topic's name", fields[0])
	}
	partition, err := strconv.ParseUint(fields[1], 10, 31)
	if err != nil {
		return plannedOffset{}, fmt.Errorf("%q is no partition%s", fields[1], rounded(fields[1]))
	}
	offset, err := strconv.ParseInt(fields[2], 10, 64)
	if err != nil || offset < 0 {
		return plannedOffset{}, fmt.Errorf("%q is no offset%s", fields[2], rounded(fields[2]))
	}
	return plannedOffset{fields[0], int32(partition), offset}, nil
}

// rounded tells of a number like 1.2E+11 where it is from.
func rounded(text string) string {
	if _, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, "eE") {
		return ": a spreadsheet has rounded it"
	}
	return ""
}

// writePlan writes what readPlan reads.
func writePlan(out io.Writer, plan []plannedOffset) error {
	writer := csv.NewWriter(out)
	for _, p := range plan {
		// Errors stay with the writer, until the end.
		_ = writer.Write([]string{p.topic, strconv.Itoa(int(p.partition)),
			strconv.FormatInt(p.offset, 10)})
	}
	writer.Flush()
	return writer.Error()
}

// exportPlan writes a plan to a file, which is whole or is not there, or to standard
// output for "-".
func exportPlan(c *console.Console, path string, plan []plannedOffset) error {
	if path == "-" {
		return writePlan(c.Out, plan)
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".offsets-*")
	if err != nil {
		return clierr.File(err)
	}
	err = writePlan(file, plan)
	err = errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // the error of the write is the one to tell
		return clierr.File(err)
	}
	fmt.Fprintf(c.Err, "%s written to %s\n", units.Plural(int64(len(plan)), "offset"), path)
	return nil
}
