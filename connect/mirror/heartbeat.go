package mirror

import (
	"context"
	"encoding/binary"
	"time"

	"odradek/connect"
	"odradek/netio/wait"
)

const heartbeatTopic = "heartbeats"

// heartbeats is the task of the Heartbeat connector.
type heartbeats struct {
	idle
	schedule
	key []byte
}

func openHeartbeats(ctx context.Context, task *connect.Task) (connect.Source, error) {
	c := task.Config
	h := &heartbeats{schedule: newSchedule(c, "emit.heartbeats"), key: appendString(
		appendString(nil, c.String("source.cluster.alias")), c.String("target.cluster.alias"))}
	if !h.enabled {
		return idle{}, nil
	}
	ctx, cancel := withAdminTimeout(ctx, task)
	defer cancel()
	target, err := dialTarget(ctx, task)
	if err != nil {
		return nil, err
	}
	defer target.Close()
	return h, ensureOwnTopic(ctx, task, target, heartbeatTopic, "heartbeats")
}

// Poll implements connect.Source. Its records have the format of Kafka's Heartbeat class.
func (h *heartbeats) Poll(ctx context.Context) (connect.Batch, error) {
	if !h.due() {
		return h.idle.Poll(ctx)
	}
	const version = 0
	now := time.Now()
	value := binary.BigEndian.AppendUint16(nil, version)
	value = binary.BigEndian.AppendUint64(value, uint64(now.UnixMilli()))
	return connect.Batch{Records: []connect.Record{{Topic: heartbeatTopic, HasPartition: true,
		Time: now, Key: bytesValue(h.key), Value: bytesValue(value)}}}, nil
}

// idle is the task of a connector that is not enabled.
type idle struct{}

// Poll implements connect.Source.
func (idle) Poll(ctx context.Context) (connect.Batch, error) {
	wait.Sleep(ctx, pollTimeout)
	return connect.Batch{}, ctx.Err()
}

// Close implements connect.Source.
func (idle) Close() error { return nil }
