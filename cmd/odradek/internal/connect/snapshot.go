package connect

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/netio/wait"
)

// requestInterval separates the repetitions of a request, and the requests of --wait.
const requestInterval = time.Second

func snapshotCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "snapshot CONNECTOR [TABLE...] [flags]",
		Short: "Send the rows of PostgreSQL tables again, while changes keep streaming",
		Long: `Start an incremental snapshot in a running PostgreSQL source. TABLE is SCHEMA.TABLE or a
regular expression. Without a table, list the unfinished snapshots. With tables, CONNECTOR can also
be the source's topic.prefix.

The request travels through the Kafka cluster, so it reaches the connectors of both "worker" and
"run". The command returns when the connector has stored the request.`,
		Example: cli.Examples(
			"odradek connect snapshot orders public.customers --wait",
			"odradek connect snapshot orders",
			"odradek connect snapshot orders --stop",
		),
		Args: cli.Args(1, -1, "the connector"),
	}
	cluster, asJSON := connection.Register(c, command), cli.JSONFlag(command)
	flags := command.Flags()
	awaits := flags.Bool("wait", false, "return when the snapshots have finished")
	actions := map[string]*bool{}
	for _, verb := range []string{"stop", "pause", "resume"} {
		actions[verb] = flags.Bool(verb, false, verb+" the snapshots of the tables, or all")
	}
	command.MarkFlagsMutuallyExclusive("stop", "pause", "resume")
	command.MarkFlagsMutuallyExclusive("wait", "pause")
	command.RunE = func(command *cobra.Command, args []string) error {
		request := connectapi.SnapshotRequest{Tables: args[1:]}
		if len(request.Tables) > 0 {
			request.Type = "execute-snapshot"
		}
		for verb, given := range actions {
			if *given {
				request.Type = verb + "-snapshot"
			}
		}
		ctx := command.Context()
		client, err := cluster.NewClient(ctx, kgo.DefaultProduceTopic(connectapi.SnapshotTopic))
		if err != nil {
			return err
		}
		defer client.Close()
		channel := snapshotChannel{client: client, connector: args[0], timeout: 3 * cluster.Timeout}
		states, err := channel.exchange(ctx, request)
		for err == nil && *awaits && anyIn(states, connectapi.Running, connectapi.Paused) &&
			wait.Sleep(ctx, requestInterval) {
			states, err = channel.exchange(ctx, connectapi.SnapshotRequest{Tables: request.Tables})
		}
		if ctx.Err() != nil {
			return cli.ErrInterrupted
		} else if err != nil {
			return err
		}
		return printSnapshots(c, states, *asJSON)
	}
	return command
}

func anyIn(tables []connectapi.SnapshotState, states ...string) bool {
	return slices.ContainsFunc(tables,
		func(t connectapi.SnapshotState) bool { return slices.Contains(states, t.State) })
}

func printSnapshots(c *cli.Console, states []connectapi.SnapshotState, asJSON bool) error {
	rows := &cli.Table{Columns: []string{"table", "state", "rows"},
		Empty: "no unfinished snapshots"}
	for _, s := range states {
		rows.Add(s.Table, s.State, s.Rows)
	}
	if err := c.Print(rows, asJSON); err != nil || !anyIn(states, connectapi.Failed) {
		return err
	}
	return &cli.Error{Message: "a snapshot cannot continue",
		Hint: "the connector's log and status have the cause"}
}

// snapshotChannel reaches one connector through connectapi.SnapshotTopic.
type snapshotChannel struct {
	client    *kgo.Client
	connector string
	timeout   time.Duration
	consuming bool
}

func (s *snapshotChannel) exchange(
	ctx context.Context, request connectapi.SnapshotRequest,
) ([]connectapi.SnapshotState, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	if err := s.consume(ctx); err != nil {
		return nil, clierr.Wrap("create topic "+connectapi.SnapshotTopic, err)
	}
	request.ID = rand.Text()
	value, _ := json.Marshal(request) // cannot fail for these types
	for ctx.Err() == nil {
		var response *connectapi.SnapshotResponse
		err := s.client.ProduceSync(ctx, kgo.KeySliceRecord([]byte(s.connector), value)).FirstErr()
		if err == nil {
			response, err = s.receive(ctx, request.ID)
		}
		switch {
		case err != nil && ctx.Err() == nil:
			return nil, clierr.Wrap("read and write topic "+connectapi.SnapshotTopic, err)
		case response != nil && response.Error != "":
			return nil, errors.New(response.Error)
		case response != nil:
			return response.Tables, nil
		}
	}
	return nil, &cli.Error{
		Message: fmt.Sprintf("connector %s did not respond within %s", s.connector, s.timeout),
		Hint: "it must be a running PostgreSQL source that may read and write the topic " +
			connectapi.SnapshotTopic + "; a busy one may still execute the request"}
}

// consume creates the topic if necessary, and starts reading it.
func (s *snapshotChannel) consume(ctx context.Context) error {
	if s.consuming {
		return nil
	}
	hour := kadm.StringPtr("3600000")
	_, err := kadm.NewClient(s.client).CreateTopic(ctx, 1, -1,
		map[string]*string{"retention.ms": hour, "segment.ms": hour}, connectapi.SnapshotTopic)
	// A user who may not create the topic may still be allowed to use it.
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) &&
		!errors.Is(err, kerr.TopicAuthorizationFailed) {
		return err
	}
	s.consuming = true
	s.client.AddConsumeTopics(connectapi.SnapshotTopic)
	return nil
}

// receive returns the response to a request, or nil after requestInterval.
func (s *snapshotChannel) receive(
	ctx context.Context, id string,
) (*connectapi.SnapshotResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestInterval)
	defer cancel()
	for {
		fetches := s.client.PollFetches(ctx)
		for _, r := range fetches.Records() {
			var response connectapi.SnapshotResponse
			if r.Key == nil && json.Unmarshal(r.Value, &response) == nil && response.ID == id {
				return &response, nil
			}
		}
		if ctx.Err() != nil {
			return nil, nil
		} else if err := fetches.Err(); err != nil {
			return nil, err
		}
	}
}
