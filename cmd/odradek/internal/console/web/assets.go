package web

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"time"

	"odradek/core/assert"
)

// assetTypes maps file patterns to content types. The system's MIME table is not used, because it
// can be wrong about JavaScript.
var assetTypes = map[string]string{
	"*.css": "text/css; charset=utf-8",
	"*.js":  "text/javascript; charset=utf-8",
	"*.svg": "image/svg+xml",
}

// addAssets serves embedded files. Browsers revalidate them, so an upgrade takes effect at once.
func (router *Router) addAssets(section string, embedded fs.FS) {
	for pattern, contentType := range assetTypes {
		names, _ := fs.Glob(embedded, pattern) // the pattern is valid
		for _, name := range names {
			content, err := fs.ReadFile(embedded, name)
			assert.That(err == nil, "an embedded file is readable")
			tag := fmt.Sprintf(`"%.12x"`, sha256.Sum256(content))
			route := "GET /assets/" + section + "/" + name
			router.mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", contentType)
				w.Header().Set("Cache-Control", "no-cache")
				w.Header().Set("ETag", tag)
				http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
			})
		}
	}
}
