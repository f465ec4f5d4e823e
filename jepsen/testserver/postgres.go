package testserver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/jepsen/process"
	"odradek/netio/wait"
)

// immediateShutdown stops the server at once. Unlike SIGKILL, it releases the shared memory.
const immediateShutdown = syscall.SIGQUIT

// PostgresServer is a PostgreSQL cluster on 127.0.0.1 with logical replication, password
// authentication and the database "postgres".
type PostgresServer struct {
	Port int
	// User is a superuser.
	User, Password string

	bin, dir string
	settings []string
	owner    *syscall.Credential // the user to run the server as; nil unless we are root
	process  *process.Process    // nil while killed
}

// StartPostgres creates a cluster in a temporary directory and waits until it accepts connections.
// Settings have the form name=value. fsync is off by default, which is safe because Kill does not
// lose the page cache.
func StartPostgres(settings ...string) (_ *PostgresServer, err error) {
	s := &PostgresServer{User: "postgres", Password: rand.Text(), settings: settings}
	if s.bin, err = findPostgres(); err != nil {
		return nil, err
	}
	if s.owner, err = unprivilegedUser(); err != nil {
		return nil, err
	}
	if s.dir, err = os.MkdirTemp("", "odradek-postgres-"); err != nil {
		return nil, err
	}
	if err := s.create(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// findPostgres returns the directory of the server's programs: $PGBIN, if that is set.
func findPostgres() (string, error) {
	if dir := os.Getenv("PGBIN"); dir != "" {
		return filepath.EvalSymlinks(dir)
	}
	if path, err := exec.LookPath("initdb"); err == nil {
		path, err = filepath.EvalSymlinks(path)
		return filepath.Dir(path), err
	}
	debian, _ := filepath.Glob("/usr/lib/postgresql/??/bin/initdb") // the pattern is valid
	if len(debian) == 0 {
		return "", errors.New("initdb is neither in PATH nor in /usr/lib/postgresql; " +
			"install PostgreSQL (Debian: apt-get install postgresql)")
	}
	return filepath.Dir(debian[len(debian)-1]), nil
}

// unprivilegedUser returns the user to switch to, because PostgreSQL does not run as root.
func unprivilegedUser() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	account, err := user.Lookup("postgres")
	if err != nil {
		if account, err = user.Lookup("nobody"); err != nil {
			return nil, fmt.Errorf("find a user other than root to run PostgreSQL: %w", err)
		}
	}
	var c syscall.Credential
	_, err = fmt.Sscan(account.Uid+" "+account.Gid, &c.Uid, &c.Gid)
	return &c, err
}

func (s *PostgresServer) create() error {
	if err := s.chown(s.dir); err != nil {
		return err
	}
	password, err := s.WriteFile("password", []byte(s.Password))
	if err != nil {
		return err
	}
	initdb := s.asOwner("initdb", "--pgdata=data", "--username="+s.User, "--pwfile="+password,
		"--auth=scram-sha-256", "--encoding=UTF8", "--no-locale", "--no-sync")
	if output, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb in %s: %w\n%s", s.dir, err, output)
	}
	ports, err := freePorts(1)
	if err != nil {
		return err
	}
	s.Port = ports[0]
	return s.start()
}

// WriteFile creates a file that only the server can read, such as a TLS key, and returns its path.
func (s *PostgresServer) WriteFile(name string, content []byte) (string, error) {
	path := filepath.Join(s.dir, name)
	return path, errors.Join(os.WriteFile(path, content, 0o600), s.chown(path))
}

func (s *PostgresServer) chown(path string) error {
	if s.owner == nil {
		return nil
	}
	return os.Chown(path, int(s.owner.Uid), int(s.owner.Gid))
}

// Tool returns a command for a program such as pgbench or psql that connects to this server.
func (s *PostgresServer) Tool(name string, arguments ...string) *exec.Cmd {
	command := exec.Command(filepath.Join(s.bin, name), arguments...)
	command.Env = []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C", "PGHOST=127.0.0.1",
		"PGUSER=" + s.User, "PGPASSWORD=" + s.Password}
	if s.Port != 0 {
		command.Env = append(command.Env, "PGPORT="+strconv.Itoa(s.Port))
	}
	return command
}

func (s *PostgresServer) asOwner(name string, arguments ...string) *exec.Cmd {
	command := s.Tool(name, arguments...)
	command.Dir, command.SysProcAttr = s.dir, &syscall.SysProcAttr{Credential: s.owner}
	return command
}

// URL returns the connection string of a database.
func (s *PostgresServer) URL(database string) string {
	return fmt.Sprintf("postgres://%s:%s@127.0.0.1:%d/%s?sslmode=disable",
		s.User, s.Password, s.Port, database)
}

// Query runs statements on a new connection and returns the rows of the last one. NULL is "NULL".
func (s *PostgresServer) Query(ctx context.Context, database, sql string) ([][]string, error) {
	conn, err := pgconn.Connect(ctx, s.URL(database))
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return nil, err
	}
	var rows [][]string
	for _, values := range results[len(results)-1].Rows {
		row := make([]string, len(values))
		for i, value := range values {
			if row[i] = string(value); value == nil {
				row[i] = "NULL"
			}
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (s *PostgresServer) start() (err error) {
	arguments := []string{"-D", "data"}
	for _, setting := range append([]string{"listen_addresses=127.0.0.1", "unix_socket_directories=",
		"wal_level=logical", "max_replication_slots=64", "max_wal_senders=32", "shared_buffers=32MB",
		"fsync=off", "timezone=UTC", "dynamic_shared_memory_type=mmap"}, s.settings...) {
		arguments = append(arguments, "-c", setting)
	}
	s.process, err = process.Start(s.asOwner("postgres", arguments...),
		process.Options{LogPath: filepath.Join(s.dir, "log"), OrphanSignal: immediateShutdown})
	if err != nil {
		return err
	}
	ready := func(ctx context.Context) error {
		_, err := s.Query(ctx, "postgres", "SELECT")
		return err
	}
	return s.process.Await(context.Background(), pollInterval, startTimeout, ready)
}

// Kill sends SIGKILL to the server and its backends.
func (s *PostgresServer) Kill() {
	if s.process != nil && s.process.Signal(syscall.SIGSTOP) == nil {
		// SIGSTOP keeps the server from reaping its backends, so their process IDs cannot be reused
		// before they are killed. If procfs cannot list the backends, they exit by themselves soon after
		// the server.
		for _, pid := range process.Children(s.process.PID()) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
		}
		s.process.Kill()
	}
	s.process = nil
}

// Restart kills the server if it is running, starts it on the same port with any additional
// settings, and waits for crash recovery.
func (s *PostgresServer) Restart(settings ...string) error {
	s.Kill()
	s.settings = append(s.settings, settings...)
	// The server exits until the killed one's backends have released their shared memory.
	exited := func(err error) bool { return errors.Is(err, process.ErrExited) }
	return wait.Retry(context.Background(), pollInterval, startTimeout, exited, s.start)
}

// Copy kills the server, copies its files as a disk snapshot does, and starts both. With
// primary_conninfo among the additional settings, the copy is a standby without replication slots.
func (s *PostgresServer) Copy(settings ...string) (_ *PostgresServer, err error) {
	ports, err := freePorts(1)
	if err != nil {
		return nil, err
	}
	s.Kill()
	c := *s
	c.Port, c.settings = ports[0], slices.Concat(s.settings, settings)
	if c.dir, err = os.MkdirTemp("", "odradek-postgres-"); err != nil {
		return nil, err
	}
	script := `cp -Rp "$0/data" . && rm data/postmaster.pid`
	if strings.Contains(strings.Join(settings, " "), "primary_conninfo=") {
		script += " && rm -rf data/pg_replslot/* && touch data/standby.signal"
	}
	command := exec.Command("sh", "-c", script, s.dir)
	command.Dir, command.SysProcAttr = c.dir, &syscall.SysProcAttr{Credential: s.owner}
	if err = errors.Join(c.chown(c.dir), command.Run(), s.Restart()); err == nil {
		err = c.start()
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return &c, nil
}

// Close stops the server and deletes its data.
func (s *PostgresServer) Close() error {
	if s.process != nil {
		_ = s.process.Stop(immediateShutdown, startTimeout) // the data is discarded anyway
		s.process = nil
	}
	return os.RemoveAll(s.dir)
}
