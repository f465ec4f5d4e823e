package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/diskio"
)

// roomPoll is how often a start that waits for room looks whether there is more.
const roomPoll = time.Second

// errStartWaits is told with what the disk refused.
var errStartWaits = errors.New("the disk is full, and the node can't start without any room: it " +
	"starts as soon as files are deleted or the file system grows; nothing is lost")

// roomOf is how many bytes a start may use, -1 if nobody knows.
func roomOf(d *diskio.Directory) int64 {
	room, known := d.Room()
	if !known {
		return -1
	}
	return room.Free + room.Aside
}

// awaitRoom waits, after a start that ended with err for want of room, until there is more than
// before or after it: then it is worth another. False: err has another reason, or ctx has ended.
func awaitRoom(ctx context.Context, d *diskio.Directory, before int64, err error,
	tell func(error)) bool {
	least := min(before, roomOf(d)) // room may have come back since the start failed
	if least < 0 || !diskio.IsFull(err) {
		return false
	}
	tell(fmt.Errorf("%w (%w)", errStartWaits, err))
	for {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(roomPoll):
		}
		if roomOf(d) > least {
			return true
		}
	}
}
