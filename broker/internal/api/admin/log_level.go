package admin

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// logging is a shard's copy of the node's log level state.
type logging struct {
	// level is the level set by IncrementalAlterConfigs, or "". setLevel is broker.Config.SetLogLevel.
	level    string
	setLevel func(env.Level)
}

// addLogLevel adds this node's log level to each BROKER_LOGGER resource of a DescribeConfigs
// response.
func (h *Handler) addLogLevel(q *kmsg.DescribeConfigsRequest,
	response *kmsg.DescribeConfigsResponse) kmsg.Response {
	for i := range response.Resources {
		r, names := &response.Resources[i], q.Resources[i].ConfigNames
		if r.ResourceType != kmsg.ConfigResourceTypeBrokerLogger || r.ErrorCode != 0 ||
			len(names) > 0 && !slices.Contains(names, controller.RootLogger) {
			continue
		}
		initial, _, _ := config.StaticLayers(h.Static).BrokerValue(config.LoggerLevel)
		r.Configs = []kmsg.DescribeConfigsResponseResourceConfig{{Name: controller.RootLogger,
			Value: new(cmp.Or(h.logging.level, initial)), Documentation: new(""),
			Source: kmsg.ConfigSourceDynamicBrokerLoggerConfig}}
	}
	return response
}

// IncrementalAlterConfigs (key 44) is forwarded to the controller, except for logger resources. The
// log level is local to this process, so it can be changed without a quorum. Source: KIP-412.
func (h *Handler) incrementalAlterConfigs(t *task.Task, q *session.Request,
	body *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	loggers, others := *body, *body
	loggers.Resources, others.Resources = nil, nil
	var indexes []int
	for i, r := range body.Resources {
		if r.ResourceType == kmsg.ConfigResourceTypeBrokerLogger {
			loggers.Resources, indexes = append(loggers.Resources, r), append(indexes, i)
		} else {
			others.Resources = append(others.Resources, r)
		}
	}
	if len(indexes) == 0 {
		return h.forward(t, q)
	}
	local := controller.ValidateLoggers(controller.ViewOf(h.Context), &loggers)
	for i, r := range loggers.Resources {
		if local.Resources[i].ErrorCode == 0 && len(r.Configs) > 0 && !body.ValidateOnly {
			h.setLogLevel(t, *r.Configs[0].Value, q.Caller.Principal.Name) // only the root logger exists
		}
	}
	if len(others.Resources) == 0 {
		return local
	}
	rest := *q
	rest.Body = &others
	response := h.forward(t, &rest)
	if all, ok := response.(*kmsg.IncrementalAlterConfigsResponse); ok {
		merged, forwarded := all.Resources[:0:0], all.Resources
		for i, index := range indexes {
			n := min(index-len(merged), len(forwarded))
			merged, forwarded = append(append(merged, forwarded[:n]...), local.Resources[i]), forwarded[n:]
		}
		all.Resources = slices.Concat(merged, forwarded)
	}
	return response
}

// setLogLevel sets the log level on every shard. The change goes through shard 0, so that all
// shards see concurrent changes in the same order.
func (h *Handler) setLogLevel(t *task.Task, name, user string) {
	h.shards.On(t, 0, "set the log level", func(t *task.Task, first *Handler) {
		first.World.Log.Warn("log level changed", "to", name, "user", user)
		if level, _ := config.ParseLogLevel(name); first.logging.setLevel != nil {
			first.logging.setLevel(level)
		}
		first.shards.OnAll(t, "set the log level", func(_ *task.Task, other *Handler) {
			other.logging.level = name
		})
	})
}
