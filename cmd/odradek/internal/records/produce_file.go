package records

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/base/units"
)

// FileFormat lets another command read a file of records as `odradek produce` does.
type FileFormat struct{ options produce }

// Register adds the format's flags, and returns their names. --json is called --records-json,
// because it selects the output format in other commands.
func (f *FileFormat) Register(flags *pflag.FlagSet) (names []string) {
	o := &f.options
	o.registerLines(flags)
	o.importer.flag = "--records-json"
	flags.BoolVar(&o.importer.enabled, "records-json", false,
		"the file has records from consume --json or a console export")
	return []string{"key-separator", "delimiter", "raw", "skip-blank", "records-json"}
}

// Read returns the records of a file, or of stdin if path is "-", and prints notes about its
// encoding. It fails if the file exceeds either limit.
func (f *FileFormat) Read(c *cli.Console, path string, recordsMax int,
	bytesMax int64) ([]*kgo.Record, error) {
	o := &f.options
	if o.importer.enabled && (o.separator != "" || o.raw) {
		return nil, cli.Usagef("--records-json takes exact keys and values from the file; omit " +
			"--key-separator and --raw")
	}
	parser, err := o.newParser()
	if err != nil {
		return nil, err
	}
	var in inputs
	defer in.close()
	if err := in.open([]string{path}, standardInput(c)); err != nil {
		return nil, err
	}
	defer o.notes.print(c.Err, false)
	limited := &io.LimitedReader{R: in.list[0], N: bytesMax + 1}
	lines := parser.scan(limited)
	var records []*kgo.Record
	for {
		line, err := lines.next()
		switch {
		case limited.N == 0 || in.size > bytesMax:
			return nil, fmt.Errorf("%s exceeds the size limit of %s", path, units.ByteSize(bytesMax))
		case errors.Is(err, io.EOF):
			return records, nil
		case err != nil:
			return nil, clierr.Wrap(path, err)
		case len(records) == recordsMax:
			return nil, fmt.Errorf("%s has more than %s records", path, units.Count(int64(recordsMax)))
		case o.notes.onlyCR.Load():
			return nil, fmt.Errorf("%s has CR but no LF, and would be a single record", path)
		}
		record := &kgo.Record{}
		if err := parser.parse(line, record); err != nil {
			return nil, fmt.Errorf("line %d of %s: %s", lines.lines, path, clierr.Format(err))
		}
		records = append(records, record)
	}
}
