package rebalance

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
)

// unreachableCluster opens no socket. Each attempt to connect fails with a distinct error.
func unreachableCluster(t *testing.T) Cluster {
	dial := func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no route")
	}
	client := suite.Must(kgo.NewClient(kgo.Dialer(dial), kgo.RequestRetries(0)))
	t.Cleanup(client.Close)
	return Connect(client, time.Minute)
}

func moveToDir(partition, broker int32) Move {
	m := moveOf(partition, []int32{1}, []int32{broker})
	m.dirs = map[int32]string{broker: "/e"}
	return m
}

func TestUnreachableBrokerIsTriedOnce(t *testing.T) {
	c := unreachableCluster(t)
	e := NewExecution(nil, 2)
	suite.NoError(t, e.Start(t.Context(), c, []Move{moveToDir(0, 2)}))
	first := e.Rejection
	expectPart(t, first, "broker 2")
	suite.NoError(t, e.Start(t.Context(), c, []Move{moveToDir(1, 2), moveToDir(2, 2)}))
	if !errors.Is(e.Rejection, first) {
		t.Errorf("the broker was tried again: %v", e.Rejection)
	}
	suite.NoError(t, e.Start(t.Context(), c, []Move{moveToDir(3, 3)}))
	expectPart(t, e.Rejection, "broker 3")
	expect(t, e.Outdated, "[a-0 a-1 a-2 a-3]")
}

func TestInterruptIsNotAnUnreachableBroker(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	e := NewExecution(nil, 1)
	if e.Start(ctx, unreachableCluster(t), []Move{moveToDir(0, 2)}) == nil {
		t.Errorf("the execution continues without %v", e.Outdated)
	}
}
