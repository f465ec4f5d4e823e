package httpsink

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/connect/internal/jsontext"
)

const (
	resultPrefix, errorPrefix = "reporter.result.topic.", "reporter.error.topic."
	reportTimeout             = 30 * time.Second
	// maxPayloadBytes keeps an error report below the default size limit of a record.
	maxPayloadBytes = 256 << 10
)

var reporterSettings = slices.Concat([]connect.Setting{
	{Name: "reporter.bootstrap.servers",
		Doc: "Enables both report topics. It must have an address of the worker's cluster. Reports " +
			"are written at least once. Each has the record's key, and the headers " +
			"input_record_topic, input_record_partition, input_record_offset and " +
			"input_record_timestamp. A success report's value is the response body."},
	{Name: "report.errors.as", Default: "error_string",
		Values: []string{"error_string", "http_response"},
		Doc: "The value of an error report: the error, or the response body. The report also has " +
			"the headers error_message, status_code, reason_phrase, response_content and payload. " +
			"The header truncated marks a response that was cut at 64 KiB, or a payload at 256 " +
			"KiB."},
}, topicSettings(resultPrefix, "success", "delivered"),
	topicSettings(errorPrefix, "error", "rejected"))

func topicSettings(prefix, suffix, outcome string) []connect.Setting {
	return []connect.Setting{
		{Name: prefix + "name", Default: "${connector}-" + suffix,
			Doc: "Receives a report for each " + outcome + " record, if set or enabled. Empty disables it."},
		{Name: prefix + "partitions", Type: connect.Int, Default: "1", Doc: "For creating the topic."},
		{Name: prefix + "replication.factor", Type: connect.Short, Default: "-1",
			Doc: "For creating the topic. -1 is the cluster's default."},
		{Name: prefix + "value.format", Default: "json", Values: []string{"json", "string"},
			Doc: "Writes the text as a JSON string, or unchanged."},
		{Name: prefix + "value.format.schemas.enable", Type: connect.Boolean, Default: "false",
			Doc: "Puts the JSON string in an envelope with its schema."},
	}
}

// reporter writes the outcome of each record to a topic, before the record's offset commits.
type reporter struct {
	config connect.Config
	client *kgo.Client       // nil without topics
	topics map[string]string // by the prefix of their settings
}

func openReporter(ctx context.Context, task *connect.Task) (_ *reporter, err error) {
	c := task.Config
	r := &reporter{config: c, topics: map[string]string{}}
	for _, prefix := range []string{resultPrefix, errorPrefix} {
		setting := prefix + "name"
		topic := strings.ReplaceAll(strings.TrimSpace(c.String(setting)), "${connector}", task.Connector)
		if topic == "" || !c.Has(setting) && c.String("reporter.bootstrap.servers") == "" {
			continue
		}
		if task.IsInternalTopic(topic) {
			return nil, connect.Halt(
				fmt.Errorf("%s: %s stores the state of workers; choose another topic", setting, topic))
		}
		r.topics[prefix] = topic
	}
	if len(r.topics) == 0 {
		return r, nil
	}
	// Without idempotence, a timeout also ends a request that is in flight.
	r.client, err = franz.NewClient(append(slices.Clip(task.ClientOptions),
		kgo.ProducerLinger(0), kgo.DisableIdempotentWrite())...)
	if err != nil {
		return nil, err
	}
	for prefix, topic := range r.topics {
		if err := r.createTopic(ctx, prefix); err != nil {
			r.close()
			return nil, fmt.Errorf("create the report topic %s (check %s*): %w", topic, prefix, err)
		}
		task.Logger.Info("writing reports to the worker's cluster", "topic", topic)
	}
	return r, nil
}

func (r *reporter) createTopic(ctx context.Context, prefix string) error {
	admin, topic := kadm.NewClient(r.client), r.topics[prefix]
	if existing, err := admin.ListTopics(ctx, topic); err != nil || existing.Has(topic) {
		return errors.Join(err, existing.Error())
	}
	_, err := admin.CreateTopic(ctx, int32(r.config.Int(prefix+"partitions")),
		int16(r.config.Int(prefix+"replication.factor")), nil, topic)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

// checkInput stops a consumed topic that receives reports, each of which would cause another.
func (r *reporter) checkInput(topic string) error {
	for prefix, reports := range r.topics {
		if topic == reports {
			return &connect.TopicError{Topic: topic, Err: connect.Halt(fmt.Errorf("the connector "+
				"would send its own reports in %s; exclude that topic from its subscription, or change "+
				"%sname", topic, prefix))}
		}
	}
	return nil
}

// reportError reports a rejected record. res is zero if the record was never sent.
func (r *reporter) reportError(ctx context.Context, it item, res response, cause error) error {
	headers := []kgo.RecordHeader{header("error_message", cause)}
	if res.status != 0 {
		headers = append(headers, header("response_content", string(res.body)),
			header("status_code", res.status), header("reason_phrase", http.StatusText(res.status)),
			header("payload", string(it.body[:min(len(it.body), maxPayloadBytes)])))
	}
	if res.status == 0 || r.config.String("report.errors.as") == "error_string" {
		res.body = []byte(cause.Error())
	}
	res.truncated = res.truncated || len(it.body) > maxPayloadBytes
	return r.report(ctx, errorPrefix, []item{it}, res, headers...)
}

// report writes the body of res once for each item, and waits until the reports are durable.
func (r *reporter) report(
	ctx context.Context, prefix string, items []item, res response, headers ...kgo.RecordHeader,
) error {
	topic, value := r.topics[prefix], res.body
	if topic == "" {
		return nil
	}
	if r.config.String(prefix+"value.format") == "json" {
		value = jsontext.AppendString(nil, string(value))
		if r.config.Bool(prefix + "value.format.schemas.enable") {
			value = fmt.Appendf(nil, `{"schema":{"type":"string","optional":false},"payload":%s}`, value)
		}
	}
	if res.truncated {
		headers = append(headers, header("truncated", true))
	}
	reports := make([]*kgo.Record, len(items))
	for i := range items {
		o := &items[i].origin
		reports[i] = &kgo.Record{Topic: topic, Key: o.Key, Value: value,
			Headers: append([]kgo.RecordHeader{
				header("input_record_offset", o.Offset), header("input_record_timestamp", o.Time.UnixMilli()),
				header("input_record_partition", o.Partition), header("input_record_topic", o.Topic),
			}, headers...)}
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	if err := r.client.ProduceSync(ctx, reports...).FirstErr(); err != nil {
		return fmt.Errorf("write the report of %s to %s: %w", items[0].origin, topic, err)
	}
	return nil
}

func header(name string, value any) kgo.RecordHeader {
	return kgo.RecordHeader{Key: name, Value: fmt.Append([]byte{}, value)}
}

func (r *reporter) close() {
	if r.client != nil {
		r.client.Close()
	}
}
