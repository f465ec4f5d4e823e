package records

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"odradek/cmd/odradek/internal/console/web"
)

func TestRequestsBeyondTheLimitAreRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router, limit := web.NewRouter(web.Options{}), make(slots, 1)
		router.Section("records", files, functions).Local("/hold", limit.acquire)
		expect := func(status int) {
			w := httptest.NewRecorder()
			if router.ServeHTTP(w, httptest.NewRequest("GET", "/hold", nil)); w.Code != status {
				t.Errorf("got status %d, want %d", w.Code, status)
			}
		}
		expect(http.StatusOK)
		expect(http.StatusServiceUnavailable)
		limit.release()
		expect(http.StatusOK)
	})
}
