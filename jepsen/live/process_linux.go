package live

import "syscall"

// killWithParent returns attributes that keep a broker from outliving a killed parent.
func killWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
