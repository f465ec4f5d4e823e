package web

import (
	"net/http"
	"sync"
	"time"

	"odradek/client/admin"
)

// diagnosisLifetime lets requests that fail together share one check of the quorum.
const diagnosisLifetime = time.Second

// quorumCheck is a session's latest diagnosis.
type quorumCheck struct {
	sync.Mutex
	admin.OutageDiagnosis
	at time.Time
}

// diagnose adds to the hint of a page's error, which may be nil, if the controller quorum is lost.
// That can take several seconds.
func (r *Request) diagnose(err error) error {
	if err == nil || r.Session == nil || r.Client() == nil {
		return err
	}
	e := *Explain(err)
	if e.Status != http.StatusServiceUnavailable {
		return err
	}
	check := State[quorumCheck](r.Session)
	check.Lock()
	defer check.Unlock()
	if time.Since(check.at) > diagnosisLifetime {
		// The request's context has usually expired.
		check.OutageDiagnosis = admin.DiagnoseOutage(r.Session.ctx, r.Client().Opts())
		check.at = time.Now()
	}
	if check.State != admin.OutageConfirmed {
		return err
	}
	e.Hint = "There is " + check.Summary() + ". To recover, " + check.Remedy() + ". " + e.Hint
	return &e
}
