package simserve

import (
	"os"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	"odradek/sim/apprun"
)

func TestUsageErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"empty": "",
		"lines": "\ufeffa:1\r\nb:2\r\na:3\r\n",
		"many":  strings.Repeat("x\n", apprun.InputRecordsMax+1),
	} {
		suite.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	const file = "--input in --output out --records-file "
	for _, c := range [][2]string{
		{"python app.py", "put -- before"},
		{"--", "specify a command"},
		{"--seeds 1-2", "--seeds requires a command"},
		{"--seeds 2-1 -- true", "invalid range"},
		{"--seed 1 --seeds 1-2 -- true", "mutually exclusive"},
		{"--jobs 2 -- true", "--jobs requires --seeds"},
		{"--jobs 2 --seeds 1-2 --port 1 -- true", "cannot share a port"},
		{"--ordered -- true", "--ordered requires --input"},
		{"--input= --output= -- true", "requires a value"},
		{"--check true -- true", "--check requires --input"},
		{"--setup true", "--setup requires a command"},
		{"--input in --ordered -- true", "--ordered requires --output"},
		{"--input in --output in -- true", "named twice"},
		{"--input in --output out --check true --ordered -- true", "--check replaces"},
		{"--input in -- true", "--input requires --output or --check"},
		{"--input in --output out --transactions abort -- true", "use committed, aborted or none"},
		{"--input a --input b --records-file lines -- true", "one --records-file for each"},
		{"--instances 0 -- true", "between 1 and 32"},
		{"--port 65535", "between 0 and 65533"},
		{"--time 0s", "must be positive"},
		{"--faults app", "requires a command"},
		{"--faults none --time 1s -- true", "--timeout limits the command"},
		{"--faults all --fault kill+broker-1", "omit --faults"},
		{"--fault kill+app-1 -- true", "would never continue"},
		{"--fault kill+broker-4", "unknown target"},
		{"--fault kill+app+before+commit", "applies only to a broker or"},
		{"--fault kill+broker-1+in+2s --time 1s", "raise --time"},
		{"--topic a:x", "1 to 1000 partitions"},
		{"--topic a,b", "Topic name is invalid"},
		{"--set num.partitions=x", "Invalid value x"},
		{"--api 0.0.0.0:0", "not a loopback address"},
		{"--html missing/run.html", "no such file"},
		{"--raw", "requires --records-file"},
		{file + "empty -- true", "no records"},
		{file + "many -- true", "more than 200,000 records"},
		{file + "lines -- true", "--match value"},
		{file + "lines -k : -- true", "records 1 and 3 have the same key"},
		{file + "lines --records-json -- true", "omit --records-json"},
		{file + "lines --match value --html ./lines -- true", "would overwrite"},
	} {
		t.Run(c[0], func(t *testing.T) {
			var args []string
			for word := range strings.FieldsSeq(c[0]) {
				args = append(args, strings.ReplaceAll(word, "+", " "))
			}
			startServe(t, "--port 0", args...).expect(cli.ExitUsage, c[1])
		})
	}
}
