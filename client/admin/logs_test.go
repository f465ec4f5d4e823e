package admin

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/dirstate"
)

// The healer and df leave out the reserved blocks too.
func TestLogDirOmitsReservedSpace(t *testing.T) {
	dir := kmsg.DescribeLogDirsResponseDir{TotalBytes: 1000, UsableBytes: 270}
	dirstate.Space{Reserved: 625}.Write(&dir)
	response := &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
	if got := logDirsOf(response)[0]; got.TotalBytes != 375 || got.UsableBytes != 270 {
		t.Errorf("got %+v", got)
	}
}
