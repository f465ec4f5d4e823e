package live

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
)

//go:embed probe_librdkafka.py
var librdkafkaProgram string

// startLibrdkafkaProbe starts a probe that produces to every partition with librdkafka, which runs
// in a Python process. Each setting has the form NAME=VALUE.
func startLibrdkafkaProbe(ctx context.Context, bootstrap []string,
	settings ...string) (*probe, error) {
	command := exec.Command("python3", append([]string{"-c", librdkafkaProgram, probeTopic,
		"bootstrap.servers=" + strings.Join(bootstrap, ",")}, settings...)...)
	var stderr strings.Builder
	command.Stderr = &stderr
	requests, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	reports, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, err
	}
	results := make([]chan error, probePartitions)
	for i := range results {
		results[i] = make(chan error, 1) // each partition has at most one record in flight
	}
	running, exited := context.WithCancelCause(context.Background())
	go func() { // exits with the process
		err := readDeliveryReports(reports, results)
		_ = command.Process.Kill() // it has usually exited already
		err = errors.Join(err, command.Wait())
		exited(fmt.Errorf("python3 with confluent_kafka exited (%v): %s", err,
			strings.TrimSpace(stderr.String())))
	}()
	produce := func(_ context.Context, partition int) error {
		_, _ = fmt.Fprintln(requests, partition) // fails only after an exit, which is reported below
		select {
		case err := <-results[partition]:
			return err
		case <-running.Done():
			return context.Cause(running)
		}
	}
	return startProbe(ctx, probePartitions, clientInterval, produce, func() {
		_ = command.Process.Kill() // it may have exited already
		<-running.Done()
	}), nil
}

// readDeliveryReports sends each delivery report to the channel of its partition, until EOF.
func readDeliveryReports(reports io.Reader, results []chan error) error {
	lines := bufio.NewScanner(reports)
	for lines.Scan() {
		number, failure, _ := strings.Cut(lines.Text(), " ")
		partition, err := strconv.Atoi(number)
		if err != nil || partition < 0 || partition >= len(results) {
			return fmt.Errorf("unexpected delivery report %q", lines.Text())
		}
		if failure != "" {
			err = errors.New(failure)
		}
		results[partition] <- err
	}
	return lines.Err()
}
