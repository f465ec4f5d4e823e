package kerberos

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"
)

// ErrUnreachable is part of an error if no KDC responded.
var ErrUnreachable = errors.New("no KDC responded")

// ClientError is a failure to obtain a ticket or to authenticate a broker. Its text includes the
// remedy.
type ClientError struct{ cause error }

// Error implements error.
func (e *ClientError) Error() string { return "Kerberos: " + e.cause.Error() }

// Unwrap returns the cause.
func (e *ClientError) Unwrap() error { return e.cause }

// Temporary makes franz-go treat an unreachable KDC like an unreachable broker.
func (e *ClientError) Temporary() bool { return errors.Is(e.cause, ErrUnreachable) }

// contained turns the panics of gokrb5 on malformed input into errors.
func contained[T any](operation func() (T, error)) (result T, err error) {
	defer recoverMalformed(&err)
	return operation()
}

var errWrongKey = errors.New(
	"the keytab does not hold the principal's current key: export the keytab again")

// rejection is an error message from a KDC or a broker.
type rejection struct{ message messages.KRBError }

func (r *rejection) Error() string {
	switch r.message.ErrorCode {
	case errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN:
		return "the KDC does not know the principal: check its name and realm"
	case errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN:
		return "the KDC does not know this service principal: check the service name, connect with " +
			"the host name in the broker's principal, and check [domain_realm] in krb5.conf"
	case errorcode.KDC_ERR_CLIENT_REVOKED, errorcode.KDC_ERR_NAME_EXP, errorcode.KDC_ERR_KEY_EXPIRED:
		return "the principal is locked or has expired, or its password has: ask the KDC's administrator"
	case errorcode.KDC_ERR_ETYPE_NOSUPP:
		return "the KDC has no key of a permitted encryption type: give the principal AES keys"
	case errorcode.KRB_AP_ERR_SKEW, errorcode.KRB_AP_ERR_TKT_NYV, errorcode.KDC_ERR_NEVER_VALID:
		return skewError(time.Until(r.message.STime)).Error()
	case errorcode.KRB_AP_ERR_TKT_EXPIRED:
		return "the ticket has expired: run kinit, and check that the clocks are synchronized"
	}
	return fmt.Sprintf("rejected with %s %.200q", errorcode.Lookup(r.message.ErrorCode),
		r.message.EText)
}

func skewError(skew time.Duration) error {
	return fmt.Errorf("this machine's clock differs from the server's by %s: synchronize the clocks",
		skew.Abs().Round(time.Second))
}

// rejectedWith reports whether err is a rejection with one of the codes.
func rejectedWith(err error, codes ...int32) bool {
	r, ok := errors.AsType[*rejection](err)
	return ok && slices.Contains(codes, r.message.ErrorCode)
}
