package console

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"
)

// navigationMark is the placeholder that package sim/page writes for a link.
const navigationMark = "<!-- navigation -->"

// declaredPolicy matches the Content-Security-Policy that the page declares before any data of the
// run. The policy has the hashes of the script and style embedded in the binary, so nothing else in
// the page can execute.
var declaredPolicy = regexp.MustCompile(`^(?s).{0,200}?"Content-Security-Policy" content="` +
	`(default-src 'none'; script-src 'sha256-[\w+/=]+'; style-src 'sha256-[\w+/=]+');`)

// timeline is the page of a finished run.
type timeline struct {
	spec    runSpec
	policy  string
	gzipped []byte
}

// isTimeline reports whether a page is complete and declares a hash-based policy.
func isTimeline(page []byte) bool {
	return bytes.HasSuffix(page, []byte("</html>\n")) && declaredPolicy.Match(page)
}

// newTimeline compresses a page that passes isTimeline, and adds a link back to the form.
func newTimeline(s runSpec, page []byte) (*timeline, error) {
	before, after, _ := bytes.Cut(page, []byte(navigationMark))
	// The link is relative, because the cached page is served under any sub-path.
	link := fmt.Sprintf(`<a href="%s">← Simulator</a>`, html.EscapeString(s.URL("../simulator")))
	var out bytes.Buffer
	compressor := gzip.NewWriter(&out)
	_, err := io.Copy(compressor,
		io.MultiReader(bytes.NewReader(before), strings.NewReader(link), bytes.NewReader(after)))
	if err := errors.Join(err, compressor.Close()); err != nil {
		return nil, err
	}
	policy := string(declaredPolicy.FindSubmatch(page)[1]) +
		"; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	return &timeline{s, policy, bytes.Clone(out.Bytes())}, nil
}

func (t *timeline) serve(w http.ResponseWriter, r *http.Request) (err error) {
	var body io.Reader = bytes.NewReader(t.gzipped)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
	} else if body, err = gzip.NewReader(body); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", t.policy)
	_, _ = io.Copy(w, body) // fails only if the browser has disconnected
	return nil
}
