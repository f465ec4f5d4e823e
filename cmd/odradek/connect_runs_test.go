package main

import (
	"strings"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
	"odradek/schema/registry/registrytest"
)

func TestStatusShowsARunAndItsAdviceWorks(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, dir, registry := startTestBroker(t), t.TempDir(), registrytest.Start(t)
	defer b.stop(t)
	await := func(line, want string) (output string) {
		t.Helper()
		suite.Await(t, time.Minute, line+" to print "+want, func() bool {
			output = b.runLine(t, line+" -b "+b.address)
			return strings.Contains(output, want)
		})
		return output
	}
	await("odradek connect status out", "has no run of connector")
	b.runLine(t, `printf '{"id": 7}' | odradek produce orders --registry-url `+registry+
		" --value-schema testdata/schemas/order.avsc")
	file := appendText(t, dir, "out.properties",
		"name=out\nconnector.class=file-sink\nfile=DIR/out\ntopics=orders\nvalue.converter=JsonConverter")
	run := startConnect(t, b, "run", file, "--group", "shop")
	failed := await("odradek connect status", "out\t0\tFAILED\tconnect run")
	clitest.ExpectText(t, failed, "value.converter=AvroConverter", "run its file again", "status 1")
	if strings.Contains(failed, "errors.tolerance") {
		t.Errorf("the advice would skip every record: %s", failed)
	}
	stopConnect(t, run)
	clitest.ExpectText(t, b.runLine(t, "odradek connect list --run"), "out\tsink\tSTOPPED\t0\t0")

	appendText(t, dir, "out.properties",
		"\nvalue.converter=AvroConverter\nvalue.converter.schema.registry.url="+registry)
	run = startConnect(t, b, "run", file, "--group", "shop")
	defer stopConnect(t, run)
	await("odradek connect status out", "out\t0\tRUNNING\tconnect run\t1\t")
	await("odradek connect offsets show out --run --group shop", "kafka_offset=1")
	// An idle run keeps reporting.
	const count = "odradek consume shop-status --format x"
	await(count, strings.Repeat("x", len(strings.TrimSpace(b.runLine(t, count)))+1))
}
