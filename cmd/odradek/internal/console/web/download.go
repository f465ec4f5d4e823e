package web

import (
	"compress/gzip"
	"mime"
	"net/http"
	"strings"
	"time"
)

// KeepAliveInterval is how long a slow response stays silent. Proxies time out after 30 s or more.
const KeepAliveInterval = 10 * time.Second

// Attach marks the response as a file that the browser saves and never renders.
func (r *Request) Attach(name string) {
	r.Writer.Header().Set("Content-Type", "application/octet-stream")
	r.Writer.Header().Set("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": name}))
}

// Download writes an attachment that can take long or fail midway.
//
// If the client accepts gzip, the file is framed in it without compression. The framing passes two
// signals through any proxy without adding them to the file: an empty block resets an idle timeout,
// and an invalid block fails the download. Closing the connection does not suffice for that,
// because it is the normal end of a response in HTTP/1.0, which nginx uses by default.
type Download struct {
	// Started reports that the status has been sent, so that an error page is no longer possible.
	Started bool

	request *Request
	name    string
	frames  *gzip.Writer
	flushed time.Time
}

// Download returns a download with a file name. End it with Close or Abort once it has started.
func (r *Request) Download(name string) *Download {
	d := &Download{request: r, name: name, flushed: time.Now()}
	for coding := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if strings.TrimSpace(coding) == "gzip" {
			d.frames, _ = gzip.NewWriterLevel(r.Writer, gzip.NoCompression) // the level is valid
		}
	}
	return d
}

// Write implements io.Writer.
func (d *Download) Write(data []byte) (int, error) {
	if d.start(); d.frames != nil {
		return d.frames.Write(data)
	}
	return d.request.Writer.Write(data)
}

// KeepAlive shows proxies that the download is in progress. Call it often while there is no output.
func (d *Download) KeepAlive() {
	if d.frames != nil && time.Since(d.flushed) >= KeepAliveInterval {
		d.flush()
	}
}

// Close ends a complete download.
func (d *Download) Close() {
	if d.start(); d.frames != nil {
		_ = d.frames.Close() // fails only if the browser has disconnected
	}
}

// Abort sends what has been written, and fails the download. It does not return.
func (d *Download) Abort() {
	const reservedBlockType = 0b111 // RFC 1951, section 3.2.3
	if d.flush(); d.frames != nil {
		_, _ = d.request.Writer.Write([]byte{reservedBlockType}) // the response ends either way
		d.flush()
	}
	panic(http.ErrAbortHandler)
}

func (d *Download) start() {
	if d.Started {
		return
	}
	d.Started = true
	header := d.request.Writer.Header()
	d.request.Attach(d.name)
	header.Set(bufferingHeader, "no")
	if d.frames != nil {
		header.Set("Content-Encoding", "gzip")
	}
}

func (d *Download) flush() {
	if d.start(); d.frames != nil {
		_ = d.frames.Flush() // the next write returns the error
	}
	d.request.Flush()
	d.flushed = time.Now()
}

// bufferingHeader controls nginx's buffering, which delays a response and spools it to disk.
const bufferingHeader = "X-Accel-Buffering"

// Flush sends the response so far. If it is called before the first write, proxies do not buffer.
func (r *Request) Flush() {
	r.Writer.Header().Set(bufferingHeader, "no")
	_ = http.NewResponseController(r.Writer).Flush() // a disconnect also ends the request's context
}
