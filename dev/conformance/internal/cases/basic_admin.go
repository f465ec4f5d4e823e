package cases

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/suite"
)

// adminCases test the CLI's admin commands, connection limits and kcat's view of the metadata.
func adminCases() []suite.Case {
	return []suite.Case{
		{Name: "admin/topics", Run: func(ctx context.Context, s *suite.Suite) error {
			topic, err := s.CreateTopic(ctx, 2, "cleanup.policy=compact", "segment.ms=600000")
			if err != nil {
				return err
			}
			return s.Steps(ctx,
				[2]string{"topics list " + topic, topic + "\t2\t1\t"},
				[2]string{"topics describe " + topic, topic + "\t1\t"},
				[2]string{"configs describe topic " + topic, "segment.ms\t600000\ttopic"},
				[2]string{"topics alter " + topic + " --partitions 3 --config segment.ms=700000", ""},
				[2]string{"topics list " + topic, topic + "\t3\t1\t"},
				[2]string{"configs describe topic " + topic, "segment.ms\t700000\ttopic"},
				[2]string{"configs alter topic " + topic + " --unset segment.ms", ""},
				[2]string{"topics delete " + topic, ""},
			)
		}},
		{Name: "admin/delete-records", Run: func(ctx context.Context, s *suite.Suite) error {
			topic, err := s.CreateTopic(ctx, 1)
			if err != nil {
				return err
			}
			if _, err := s.Odradek(ctx, []byte("a\nb\nc\n"), "produce", topic); err != nil {
				return err
			}
			return s.Steps(ctx,
				[2]string{"offsets " + topic, topic + "\t0\t0\t3\t3"},
				[2]string{"delete-records " + topic + " --before 2", ""},
				[2]string{"offsets " + topic, topic + "\t0\t2\t3\t1"},
				[2]string{"consume " + topic, "c\n"},
			)
		}},
		{Name: "admin/cluster", Run: func(ctx context.Context, s *suite.Suite) error {
			return s.Steps(ctx,
				[2]string{"cluster describe", "\ttrue\n"},
				[2]string{"cluster api-versions", "\tFetch\t"},
				[2]string{"log-dirs", "\t"},
				[2]string{"configs describe brokers", ""},
			)
		}},
		{Name: "admin/max-connections", Run: connectionLimits},
		{Name: "admin/kcat-metadata", Run: kcatMetadata},
		{Name: "admin/unknown-topic", Run: func(ctx context.Context, s *suite.Suite) error {
			_, err := s.Odradek(ctx, nil, "topics", "describe", "conformance-none")
			if err == nil || !strings.Contains(err.Error(), "does not exist") {
				return fmt.Errorf("a topic that does not exist: %v", err)
			}
			return nil
		}},
	}
}

const (
	// connectionLimit is the limit that connectionLimits sets. It leaves room for the admin commands
	// that change the limit, and for connections that earlier cases are still closing.
	connectionLimit    = 50
	connectionAttempts = 100
)

// connectionLimits sets and then removes each connection limit on the running broker.
func connectionLimits(ctx context.Context, s *suite.Suite) error {
	if s.Broker == nil {
		return suite.ErrExternal
	}
	for _, name := range []string{"max.connections", "max.connections.per.ip"} {
		set := fmt.Sprintf("configs alter brokers %s=%d", name, connectionLimit)
		if err := s.Steps(ctx, [2]string{set, ""}); err != nil {
			return err
		}
		rejected, err := countRejected(ctx, s)
		if err := errors.Join(err, s.Steps(ctx,
			[2]string{"configs alter brokers --unset " + name, ""})); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if rejected < connectionAttempts-connectionLimit || rejected == connectionAttempts {
			return fmt.Errorf("%s is %d, and of %d connections %d were refused", name,
				connectionLimit, connectionAttempts, rejected)
		}
		if rejected, err = countRejected(ctx, s); err != nil || rejected > 0 {
			return fmt.Errorf("%s was unset, but %d connections were refused: %w", name, rejected, err)
		}
	}
	return nil
}

// countRejected opens connections and returns how many of them get no response.
func countRejected(ctx context.Context, s *suite.Suite) (int, error) {
	rejected := 0
	for range connectionAttempts {
		c, err := s.Dial(ctx)
		if err != nil {
			return 0, err
		}
		defer c.Close()
		request := kmsg.NewPtrApiVersionsRequest()
		_ = c.SetDeadline(time.Now().Add(suite.ResponseTimeout)) // the broker may have closed c
		frame := kmsg.NewRequestFormatter().AppendRequest(nil, request, 1)
		_, _ = c.Write(frame)
		if _, err := io.ReadFull(c, make([]byte, 4)); err != nil {
			rejected++
		}
	}
	return rejected, nil
}

func kcatMetadata(ctx context.Context, s *suite.Suite) error {
	if s.Kcat == nil {
		return errNoKcat
	}
	topic, err := s.CreateTopic(ctx, 5)
	if err != nil {
		return err
	}
	out, err := s.Kcat.Run(ctx, nil, "-L", "-J", "-t", topic)
	if err != nil {
		return err
	}
	var metadata struct {
		Topics []struct {
			Topic      string
			Partitions []struct{ Partition, Leader int }
		}
	}
	if err := json.Unmarshal(out, &metadata); err != nil {
		return err
	}
	if len(metadata.Topics) != 1 || len(metadata.Topics[0].Partitions) != 5 {
		return fmt.Errorf("want one topic of 5 partitions: %s", out)
	}
	return nil
}
