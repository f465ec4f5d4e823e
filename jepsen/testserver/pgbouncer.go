package testserver

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"syscall"

	"odradek/jepsen/process"
)

// PgBouncer runs a pooler for the duration of a test, and returns its port. pools maps database
// names to their parameters, such as pool_mode.
func PgBouncer(t TB, s *PostgresServer, pools map[string]string) (port int) {
	t.Helper()
	ports, err := freePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	config := "[databases]\n"
	for name, parameters := range pools {
		config += fmt.Sprintf("%s = host=127.0.0.1 port=%d user=%s password=%s %s\n",
			name, s.Port, s.User, s.Password, parameters)
	}
	config += fmt.Sprintf("[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = %d\n"+
		"unix_socket_dir =\nauth_type = any\n", ports[0])
	path, err := s.WriteFile("pgbouncer.ini", []byte(config))
	if err != nil {
		t.Fatal(err)
	}
	program, _ := exec.LookPath("pgbouncer") // Debian's is not in every user's PATH
	command := exec.Command(cmp.Or(program, "/usr/sbin/pgbouncer"), path)
	command.SysProcAttr = &syscall.SysProcAttr{Credential: s.owner}
	pooler, err := process.Start(command,
		process.Options{LogPath: filepath.Join(s.dir, "pgbouncer.log")})
	if err != nil {
		t.Fatal(err, "; run .ci/servers")
	}
	t.Cleanup(func() { pooler.Kill() })
	listens := func(context.Context) error {
		conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", ports[0]))
		if err != nil {
			return err
		}
		return conn.Close()
	}
	if err := pooler.Await(context.Background(), pollInterval, startTimeout, listens); err != nil {
		t.Fatal(err)
	}
	return ports[0]
}
