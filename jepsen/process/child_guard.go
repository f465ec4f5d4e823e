package process

import (
	"os/exec"
	"strconv"
	"syscall"
)

// guardScript waits for the end of its input, and then kills the process group and the session $1.
const guardScript = `read -r line; kill -s KILL -- "-$1"; pkill -KILL -s "$1"`

// startGuard starts a shell that kills a session if this process dies before it calls dismiss, as
// after kill -9. Without a shell, only Linux's parent-death signal remains, which reaches the
// command but not its descendants.
func startGuard(session int) (dismiss func()) {
	guard := exec.Command("/bin/sh", "-c", guardScript, "guard", strconv.Itoa(session))
	guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	_, err := guard.StdinPipe() // guard keeps it open until Wait
	if err == nil {
		err = guard.Start()
	}
	if err != nil {
		return func() {}
	}
	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait()
	}
}
