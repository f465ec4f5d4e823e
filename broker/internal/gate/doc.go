// Package gate limits the total size of the work that is in progress, and so its memory. Work that
// does not fit waits without a task. Applications take turns, and the work of each starts in order.
//
// Work that hangs, on a disk or another broker, must not block the rest. If nothing has finished
// for a while, the gate therefore stops counting the work that is in progress.
package gate
