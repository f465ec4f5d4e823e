package console

import (
	"net/http"
	"time"
)

const (
	// connectionsMax limits HTTP connections, so that the console cannot exhaust the file descriptors
	// of a broker in the same process.
	connectionsMax = 1024
	// writeTimeout is how long a client may stall a response.
	writeTimeout = time.Minute
)

// limitWrites gives each write its own deadline. http.Server.WriteTimeout covers a whole response,
// so it would end live tails and long exports.
func limitWrites(next http.Handler, timeout time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		limited := &deadlineWriter{w, http.NewResponseController(w), timeout}
		next.ServeHTTP(limited, r)
		limited.setDeadline(time.Now().Add(timeout)) // for the server's final flush
	})
}

// deadlineWriter sets a deadline for each write. It clears the deadline afterwards, because HTTP/2
// would enforce it even while the stream is idle.
type deadlineWriter struct {
	http.ResponseWriter
	controller *http.ResponseController
	timeout    time.Duration
}

func (w *deadlineWriter) Write(data []byte) (int, error) {
	w.setDeadline(time.Now().Add(w.timeout))
	defer w.setDeadline(time.Time{})
	return w.ResponseWriter.Write(data)
}

func (w *deadlineWriter) FlushError() error {
	w.setDeadline(time.Now().Add(w.timeout))
	defer w.setDeadline(time.Time{})
	return w.controller.Flush()
}

func (w *deadlineWriter) Flush() { _ = w.FlushError() } // the next write returns the error

func (w *deadlineWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *deadlineWriter) setDeadline(deadline time.Time) {
	_ = w.controller.SetWriteDeadline(deadline) // if this fails, so does the write
}
