package task

// Touch sets Dirty, so that the task's offsets are committed although it has processed nothing.
func (t *Task) Touch() { t.dirty = true }
