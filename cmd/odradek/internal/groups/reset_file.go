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

	"odradek/cmd/internal/cli"
	"odradek/controller"
	"odradek/core/base/units"
)

// planBytesMax limits the size of an offsets file. It is enough for a million partitions.
const planBytesMax = 256 << 20

// plannedOffset is one line of an offsets file.
type plannedOffset struct {
	topic     string
	partition int32
	offset    int64
}

// readPlan reads an offsets file, or stdin if path is "-".
func readPlan(c *cli.Console, path, group string) ([]plannedOffset, error) {
	text, name, err := cli.ReadText(c.In, path, planBytesMax)
	if err != nil {
		return nil, err
	}
	plan, err := parsePlan(text, group)
	if err != nil {
		return nil, &cli.Error{Message: name + ": " + err.Error(), Cause: err,
			Hint: "each line must be TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET; --export " +
				"writes this format"}
	}
	return plan, nil
}

// parsePlan parses Kafka's topic,partition,offset format and the variants in csvDialect. A line
// with four fields starts with a group ID; lines for other groups are skipped.
func parsePlan(text, group string) ([]plannedOffset, error) {
	dialect := detectDialect(text)
	reader := dialect.reader(text)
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
		fields = dialect.order(fields)
		if len(fields) == 0 || line < dialect.first {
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
		name := fmt.Sprintf("%s partition %d", planned.topic, planned.partition)
		if seen[name] {
			return nil, fmt.Errorf("line %d: %s is listed twice", line, name)
		}
		seen[name] = true
		plan = append(plan, planned)
	}
	if len(plan) == 0 && len(others) > 0 {
		return nil, fmt.Errorf("no offsets found for group %s, only for %s", group,
			strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
	if len(plan) == 0 {
		return nil, errors.New("no offsets found")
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
		return plannedOffset{}, fmt.Errorf("invalid topic name %q", fields[0])
	}
	partition, err := strconv.ParseUint(fields[1], 10, 31)
	if err != nil {
		return plannedOffset{}, fmt.Errorf("invalid partition %q%s", fields[1], roundingHint(fields[1]))
	}
	offset, err := strconv.ParseInt(fields[2], 10, 64)
	if err != nil || offset < 0 {
		return plannedOffset{}, fmt.Errorf("invalid offset %q%s", fields[2], roundingHint(fields[2]))
	}
	return plannedOffset{fields[0], int32(partition), offset}, nil
}

// roundingHint explains a number in scientific notation, such as 1.2E+11.
func roundingHint(text string) string {
	if _, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, "eE") {
		return ": a spreadsheet may have rounded it"
	}
	return ""
}

// writePlan writes an offsets file.
func writePlan(out io.Writer, plan []plannedOffset) error {
	writer := csv.NewWriter(out)
	for _, p := range plan {
		// If Write fails, writer.Error returns the error below.
		_ = writer.Write([]string{p.topic, strconv.Itoa(int(p.partition)),
			strconv.FormatInt(p.offset, 10)})
	}
	writer.Flush()
	return writer.Error()
}

// exportPlan atomically writes an offsets file, or writes to stdout if path is "-".
func exportPlan(c *cli.Console, path string, plan []plannedOffset) error {
	if path == "-" {
		return writePlan(c.Out, plan)
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".offsets-*")
	if err != nil {
		return cli.FileError(err)
	}
	err = writePlan(file, plan)
	err = errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // best effort: the write error matters more
		return cli.FileError(err)
	}
	fmt.Fprintf(c.Err, "%s written to %s\n", units.Plural(int64(len(plan)), "offset"), path)
	return nil
}
