package storage

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/log"
)

// DumpCommand returns `odradek dump-log`.
func DumpCommand(c *cli.Console) *cobra.Command {
	d := &dump{console: c, checkpoints: map[string]map[string][]kafka.Offset{}}
	command := &cobra.Command{
		Use:   "dump-log (FILE | DIRECTORY)... [flags]",
		Short: "Show and verify the files of a partition",
		Long: `Print and verify partition files written by Odradek or Apache Kafka. The checks cover
lengths, checksums, offset order and index entries. A directory expands to the files in it, and is
checked for missing records against the checkpoints of its log directory.

Supported files are .log, .checkpoint (metadata snapshot), .index, .timeindex, .txnindex, .snapshot
(producer state) and text checkpoints. The command needs no broker and is safe to run alongside one,
although an active segment may appear to end in a torn write, or lack the last second under load.
The exit status is 1 if a check fails.

Records of __cluster_metadata, __consumer_offsets and __share_group_state are decoded. For
__transaction_state, add --transaction-log-decoder.

Piped output is tab-separated, and each line starts with its type: batch, record, index, ...`,
		Example: cli.Examples(
			"odradek dump-log odradek-data/orders-0",
			"odradek dump-log odradek-data/orders-0/00000000000000000000.log --records",
			"odradek dump-log --verify odradek-data/*-*/    # check without listing batches",
			"odradek dump-log odradek-data/__cluster_metadata-0 --records --json",
			"odradek dump-log odradek-data/__consumer_offsets-3 --records",
		),
		Args: cli.Args(1, -1, "the files or directories to show"),
		RunE: func(_ *cobra.Command, args []string) error { return d.run(args) },
	}
	flags := command.Flags()
	flags.BoolVarP(&d.records, "records", "r", false, "show the records of each batch")
	flags.BoolVar(&d.full, "full", false, "do not truncate keys and values")
	flags.BoolVar(&d.verify, "verify", false,
		"also verify records; print only problems and a summary")
	flags.BoolVar(&d.offsetsDecoder, "offsets-decoder", false,
		"decode records as __consumer_offsets, for a file outside its directory")
	flags.BoolVar(&d.transactionDecoder, "transaction-log-decoder", false,
		"decode records as __transaction_state")
	d.asJSON = cli.JSONFlag(command)
	return command
}

// dump holds the flags and state of a dump-log command.
type dump struct {
	console *cli.Console
	records bool
	full    bool
	verify  bool
	asJSON  *bool
	// offsetsDecoder decodes records as __consumer_offsets in a file outside its directory.
	offsetsDecoder bool
	// transactionDecoder decodes records as __transaction_state.
	transactionDecoder bool

	out        *bufio.Writer
	file       string // current file
	headerKind string // row kind of the last printed header
	problems   int
	// segments lists the segments read so far for the current command-line argument.
	segments []log.ListedSegment
	// checkpoints caches the entries of checkpoint files, by path and partition directory.
	checkpoints map[string]map[string][]kafka.Offset
}

func (d *dump) run(paths []string) error {
	d.out = bufio.NewWriterSize(d.console.Out, cli.BufferBytes)
	d.records = d.records || d.offsetsDecoder || d.transactionDecoder
	expanded, err := d.expand(paths)
	if err != nil {
		return err
	}
	for i, files := range expanded {
		d.segments = nil
		for _, file := range files {
			if d.file != "" && d.isTerminal() && !d.verify {
				fmt.Fprintln(d.out)
			}
			d.file, d.headerKind = file, ""
			if err := d.show(file); err != nil {
				return errors.Join(cli.FileError(err), d.out.Flush())
			}
		}
		if files[0] != paths[i] { // paths[i] is a directory
			d.checkComplete(paths[i], files)
		}
	}
	if err := d.out.Flush(); err != nil {
		return err
	}
	if d.problems > 0 {
		return &cli.Error{Message: units.Plural(int64(d.problems), "problem") + " found",
			Hint: "after an unclean shutdown, the broker recovers the end of each log at startup"}
	}
	return nil
}

// isTerminal reports whether the output is for a terminal.
func (d *dump) isTerminal() bool { return d.console.OutTerminal && !*d.asJSON }

// expand returns the files of each path: the path itself, or the supported files in a directory.
func (d *dump) expand(paths []string) ([][]string, error) {
	var files [][]string
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, cli.FileError(err)
		}
		if !info.IsDir() {
			if readerFor(path) == nil {
				return nil, &cli.Error{Message: path + ": unsupported file type",
					Hint: "`odradek dump-log --help` lists the supported file types"}
			}
			files = append(files, []string{path})
			continue
		}
		found, err := supportedFiles(path)
		if err != nil {
			return nil, err
		}
		if partition := partitionIn(path); d.console.ErrTerminal && partition != "" {
			fmt.Fprintf(d.console.Err, "hint: records are stored in partition directories, such as %s\n",
				partition)
		}
		files = append(files, found)
	}
	return files, nil
}

// supportedFiles returns the supported files in a directory, sorted by name.
func supportedFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, cli.FileError(err)
	}
	var files []string
	for _, entry := range entries {
		if path := filepath.Join(dir, entry.Name()); !entry.IsDir() && readerFor(path) != nil {
			files = append(files, path)
		}
	}
	if len(files) == 0 {
		return nil, &cli.Error{Message: "no log files found in " + dir,
			Hint: "specify a partition directory, such as odradek-data/orders-0"}
	}
	slices.Sort(files)
	return files, nil
}

// partitionIn returns a partition directory within a log directory, or "". It prefers user topics
// to internal topics.
func partitionIn(dir string) string {
	logs, err := filepath.Glob(filepath.Join(dir, "*-*", "*.log"))
	if err != nil || len(logs) == 0 {
		return ""
	}
	for _, log := range logs {
		partition := filepath.Dir(log)
		if !strings.HasPrefix(filepath.Base(partition), "__") {
			return partition
		}
	}
	return filepath.Dir(logs[0])
}

// readerFor selects a decoder by file name. It returns nil for unsupported files.
func readerFor(path string) func(d *dump, in *os.File, size int64) error {
	name := strings.TrimSuffix(filepath.Base(path), ".deleted")
	switch filepath.Ext(name) {
	case ".log":
		return (*dump).segment
	case ".index":
		return (*dump).offsetIndex
	case ".timeindex":
		return (*dump).timeIndex
	case ".txnindex":
		return (*dump).transactionIndex
	case ".snapshot":
		return (*dump).producerSnapshot
	case ".checkpoint":
		return (*dump).segment
	}
	switch {
	case strings.HasSuffix(name, "-checkpoint"):
		return (*dump).checkpoint
	case name == "partition.metadata", name == "meta.properties", name == "quorum-state":
		return (*dump).text
	}
	return nil
}

func (d *dump) show(path string) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	if d.isTerminal() && !d.verify {
		fmt.Fprintf(d.out, "%s (%s)\n", path, units.ByteSize(info.Size()))
	}
	return readerFor(path)(d, in, info.Size())
}

// noPosition is the position of a problem that concerns a whole directory.
const noPosition = -1

// problem reports a failed check in the current file without stopping the dump.
func (d *dump) problem(at int64, format string, args ...any) {
	d.problems++
	message := fmt.Sprintf(format, args...)
	if *d.asJSON {
		d.json("problem", []rowField{{"position", at}, {"problem", message}})
		return
	}
	// Problems go to stderr, so they remain visible when stdout is redirected.
	_ = d.out.Flush()
	if at != noPosition {
		message = fmt.Sprintf("at byte %d: %s", at, message)
	}
	fmt.Fprintf(d.console.Err, "%s: %s\n", d.file, message)
}
