package env

import (
	"errors"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/task"
)

// ReplaceFile creates or replaces a file atomically: after a crash, name has either its old or its
// complete new contents. The data is first written to temporary, which must be in the same
// directory. The replacement is durable after SyncDir.
func ReplaceFile(t *task.Task, disk Disk, name, temporary string, contents []byte) error {
	if err := disk.Remove(temporary); err != nil && !errors.Is(err, ErrNotExist) {
		return err
	}
	file, err := disk.Create(temporary)
	if err != nil {
		return err
	}
	err = file.WriteAt(contents, kafka.Position(0))
	if err == nil {
		err = file.Sync(t)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		_ = disk.Remove(temporary) // frees the space in case the disk is full
		return fmt.Errorf("write %s: %w", temporary, err)
	}
	return disk.Rename(temporary, name)
}
