package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

func TestPreviewsOfATieredTopic(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, withStore, "--remote.log.manager.task.interval.ms", "10",
		"--log.retention.check.interval.ms", "10")
	defer b.stop(t)
	b.runLine(t, "odradek topics create t -c remote.storage.enable=true -c local.retention.ms=2")
	b.runLine(t, `printf 'a\nb\nc\n' | odradek produce t`)
	b.runLine(t, "odradek groups reset-offsets g -t t --to 1 --yes")
	preview := func(configs string) string {
		return b.runLine(t, "odradek topics alter t --dry-run "+configs)
	}
	var got string
	suite.Eventually(t, time.Minute, func() error {
		got = preview("-c remote.storage.enable=false -c remote.log.delete.on.disable=true")
		if !strings.Contains(got, "expire up to 3 records") {
			return errors.New(got)
		}
		return nil
	})
	if !strings.Contains(got, "lose 2 records that group g has not read") {
		t.Fatalf("disabling: %s", got)
	}
	for configs, loses := range map[string]bool{
		"-c local.retention.ms=1 -c local.retention.bytes=1": false,
		"-c retention.bytes=10":                              true,
	} {
		got := preview(configs)
		if strings.Contains(got, "expire up to 3 records") != loses || !strings.Contains(got, "dry run") {
			t.Errorf("%s: %s", configs, got)
		}
	}
}
