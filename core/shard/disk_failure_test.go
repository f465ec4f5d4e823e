package shard

import (
	"fmt"
	"testing"

	"odradek/core/log"
)

func TestALogClosedByShutdownIsNoDiskFailure(t *testing.T) {
	c := &Context{Stopping: true}
	c.DiskFailed(fmt.Errorf("append: %w", log.ErrClosed))
	if c.DiskError != nil {
		t.Errorf("the shutdown has become unclean: %v", c.DiskError)
	}
}
