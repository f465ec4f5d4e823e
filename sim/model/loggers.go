package model

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// logLevels are the valid log levels. The model knows only the logger "root", and does not track
// its level, because any restart resets it.

var logLevels = []string{"DEBUG", "ERROR", "FATAL", "INFO", "TRACE", "WARN"}

func (a *alteration) alterLogger(name string, changes []change) *apiError {
	const code = kafka.ErrInvalidRequest
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return errorf(code, "Node id must be an integer, but it is: %s", name)
	}
	if id != int64(a.Broker.ID) {
		return errorf(code, "Unexpected node id. Expected %d, but received %d", a.Broker.ID, id)
	}
	for _, c := range changes {
		deletes := c.op == kmsg.IncrementalAlterConfigOpDelete
		switch {
		case !deletes && c.op != kmsg.IncrementalAlterConfigOpSet:
			return errorf(code, "%s operation is not allowed for the BROKER_LOGGER resource", c.op)
		case c.name != "root":
			return errorf(kafka.ErrInvalidConfig, "Logger %s does not exist!", c.name)
		case deletes:
			return errorf(code, "Removing the log level of the root logger is not allowed")
		case !slices.Contains(logLevels, *c.value):
			return errorf(kafka.ErrInvalidConfig, "Cannot set the log level of root to %s as it is not a "+
				"supported log level. Valid log levels are %s", *c.value, strings.Join(logLevels, ", "))
		}
	}
	return nil
}

func (d *description) describeLogger() {
	if names := d.requested.ConfigNames; len(names) > 0 && !slices.Contains(names, "root") {
		return
	}
	level := new("INFO")
	if len(d.seen) > 0 && d.seen[0].Value != nil && slices.Contains(logLevels, *d.seen[0].Value) {
		level = d.seen[0].Value
	}
	d.configs = []kmsg.DescribeConfigsResponseResourceConfig{{Name: "root", Value: level,
		Source: kmsg.ConfigSourceDynamicBrokerLoggerConfig, Documentation: new("")}}
}
