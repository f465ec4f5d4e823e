package simserve

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/jepsen/process"
	"odradek/sim/apprun"
)

// runSetup runs the command of --setup, if there is one.
func (r *seedRun) runSetup(ctx context.Context) error {
	if r.setup == "" {
		return nil
	}
	state, output, err := r.runShell(ctx, "setup", r.setup)
	if err == nil && !state.Success() {
		err = fmt.Errorf("the command of --setup has failed: %v%s", state,
			quote("the command", output))
	}
	return apprun.MarkInconclusive(err)
}

// userCheck returns the function that runs the command of --check, or nil.
func (r *seedRun) userCheck(ctx context.Context) apprun.UserCheck {
	if r.checkCommand == "" {
		return nil
	}
	return func(input, output []apprun.StoredRecord) error {
		inputPath := filepath.Join(r.dir, "input.jsonl")
		outputPath := filepath.Join(r.dir, "output.jsonl")
		err := errors.Join(writeRecords(inputPath, input), writeRecords(outputPath, output))
		if err != nil {
			return apprun.MarkInconclusive(fmt.Errorf("write the records for --check: %w", err))
		}
		state, text, err := r.runShell(ctx, "check", r.checkCommand,
			"ODRADEK_SIM_INPUT="+inputPath, "ODRADEK_SIM_OUTPUT="+outputPath)
		if err != nil {
			return apprun.MarkInconclusive(err)
		}
		return checkError(state, text)
	}
}

// checkError interprets the end of the command of --check. A violation's summary is the last line
// of the output, where a script's error message usually is.
func checkError(state *os.ProcessState, output string) error {
	lastLine := output[strings.LastIndexByte(output, '\n')+1:]
	switch {
	case state.Success():
		return nil
	case state.ExitCode() != 1:
		return apprun.MarkInconclusive(fmt.Errorf("the command of --check has ended with %v, which is "+
			"neither 0 for a pass nor 1 for a violation%s", state, quote("the check", output)))
	case output == "":
		return errors.New("the command has exited with status 1, and printed nothing")
	case output == lastLine:
		return errors.New(output)
	}
	return errors.New(lastLine + quote("the check", output))
}

// runShell runs a command of the user as a client of the cluster, and returns the end of its
// output.
func (r *seedRun) runShell(ctx context.Context, name, script string, variables ...string) (
	state *os.ProcessState, output string, err error) {
	timeout := max(r.timeout, apprun.DefaultTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf(
		"the command of --%s has not exited within %v; raise --timeout if it needs more", name, timeout))
	defer cancel()
	command := exec.Command("/bin/sh", "-c", script)
	command.Env = append(r.environment(r.listeners[0]), variables...)
	child, err := process.StartChild(command, r.log.Writer(r.logPrefix(name)))
	if err != nil {
		return nil, "", fmt.Errorf("start the command of --%s: %w", name, err)
	}
	select {
	case <-child.Done():
		return child.State(), child.Tail(), nil
	case <-ctx.Done():
		child.Kill()
		return nil, "", fmt.Errorf("%w%s", context.Cause(ctx), quote("the command", child.Tail()))
	}
}

// checkedRecord is a line of the files that the check receives.
type checkedRecord struct {
	ID string `json:"id,omitempty"`
	recordjson.Record
}

func writeRecords(path string, records []apprun.StoredRecord) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	buffered := bufio.NewWriter(file)
	encoder := json.NewEncoder(buffered)
	for _, r := range records {
		record := &kgo.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset,
			LeaderEpoch: -1, Timestamp: r.Timestamp, Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			record.Headers = append(record.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
		}
		_ = encoder.Encode(checkedRecord{r.ID, recordjson.From(record)}) // Flush returns the error
	}
	return errors.Join(buffered.Flush(), file.Close())
}
