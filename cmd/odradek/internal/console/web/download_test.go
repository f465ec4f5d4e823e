package web

import (
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func newDownload() (*Download, *httptest.ResponseRecorder) {
	w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Accept-Encoding", "deflate, gzip")
	return (&Request{Request: r, Writer: w}).Download("a.csv"), w
}

func unframe(body io.Reader) ([]byte, error) {
	r, err := gzip.NewReader(body)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func TestIdleDownloadSendsBytesThatAreNotInTheFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, w := newDownload()
		if d.KeepAlive(); d.Started {
			t.Error("a quick failure could no longer show an error page")
		}
		for range 3 {
			sent := w.Body.Len()
			<-time.After(KeepAliveInterval) // on the fake clock
			if d.KeepAlive(); w.Body.Len() == sent {
				t.Error("nothing was sent")
			}
		}
		fmt.Fprint(d, "row")
		d.Close()
		if file, err := unframe(w.Body); string(file) != "row" || err != nil {
			t.Errorf("got %q, %v", file, err)
		}
	})
}

func TestAbortedDownloadDoesNotDecode(t *testing.T) {
	d, w := newDownload()
	defer func() {
		file, err := unframe(w.Body)
		if recover() != http.ErrAbortHandler || string(file) != "row" ||
			!errors.As(err, new(flate.CorruptInputError)) {
			t.Errorf("got %q, %v", file, err)
		}
	}()
	fmt.Fprint(d, "row")
	d.Abort()
}
