package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/sasl"
)

const (
	// PasswordIterations is the SCRAM iteration count. Clients compute these iterations at each
	// authentication.
	PasswordIterations = 2 * sasl.IterationsMin
	// PasswordBytesMax limits the size of a password that a front end reads.
	PasswordBytesMax = 4096
	// UserBytesMax limits the size of a new user's name.
	UserBytesMax = 1024
)

// ErrUnknownUser means that a user has no SCRAM credentials.
var ErrUnknownUser = errors.New("the user does not exist")

// SCRAMMechanisms are the mechanisms for which SetPassword stores credentials.
var SCRAMMechanisms = [...]kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512}

// User is a user with SCRAM credentials (KIP-554).
type User struct {
	Name        string
	Credentials []kadm.CredInfo
}

// CheckUserName validates the name of a new user.
func CheckUserName(name string) error {
	if name == "" || len(name) > UserBytesMax || !utf8.ValidString(name) {
		return fmt.Errorf("a user name must be 1 to %d bytes of UTF-8", UserBytesMax)
	}
	return nil
}

// CheckPassword validates a new password. The error never contains the password.
func CheckPassword(password string) error {
	if password == "" || strings.ContainsAny(password, "\r\n") {
		return errors.New("the password must be a single non-empty line")
	}
	return nil
}

// ListUsers returns the named users that exist, or all users if there are no names, sorted by name.
func ListUsers(ctx context.Context, broker kmsg.Requestor, names ...string) ([]User, error) {
	const op = "list users"
	q := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	for _, name := range names {
		q.Users = append(q.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: name})
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap(op, err)
	}
	if err := ResponseError(op, response.ErrorCode, nil); err != nil {
		return nil, err
	}
	var users []User
	for _, result := range response.Results {
		if result.ErrorCode == kerr.ResourceNotFound.Code {
			continue
		}
		if err := ResponseError(op, result.ErrorCode, result.ErrorMessage); err != nil {
			return nil, err
		}
		user := User{Name: result.User}
		for _, c := range result.CredentialInfos {
			user.Credentials = append(user.Credentials,
				kadm.CredInfo{Mechanism: kadm.ScramMechanism(c.Mechanism), Iterations: c.Iterations})
		}
		users = append(users, user)
	}
	slices.SortFunc(users, func(a, b User) int { return cmp.Compare(a.Name, b.Name) })
	return users, nil
}

// SetPassword creates or replaces a user's credentials. It sends one request per mechanism, because
// a request may list a user only once. After a failure, the password may have changed for only the
// first mechanism.
func SetPassword(ctx context.Context, adm *kadm.Client, user, password string) error {
	for i, mechanism := range SCRAMMechanisms {
		responses, err := adm.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: user,
			Mechanism: mechanism, Iterations: PasswordIterations, Password: password}})
		if err := credentialError("add user "+user, responses[user], err); err != nil {
			return PartialIf(i > 0, err)
		}
	}
	return nil
}

// DeleteUser deletes all credentials of a user. It returns ErrUnknownUser if there are none. The
// mechanism named last, if any, is deleted last.
func DeleteUser(ctx context.Context, adm *kadm.Client, user, last string) error {
	result, mechanisms := wrap("remove user "+user, ErrUnknownUser), SCRAMMechanisms
	if mechanisms[0].String() == last {
		slices.Reverse(mechanisms[:])
	}
	for _, mechanism := range mechanisms {
		responses, err := adm.AlterUserSCRAMs(ctx,
			[]kadm.DeleteSCRAM{{User: user, Mechanism: mechanism}}, nil)
		if errors.Is(responses[user].Err, kerr.ResourceNotFound) {
			continue
		}
		if err := credentialError("remove user "+user, responses[user], err); err != nil {
			return PartialIf(result == nil, err)
		}
		result = nil
	}
	return result
}

// credentialError returns the request-level or user-level error of a credential change, or nil.
func credentialError(op string, response kadm.AlteredUserSCRAM, err error) error {
	if err == nil && response.Err != nil {
		return &Error{Op: op, Err: response.Err, Detail: response.ErrMessage}
	}
	return wrap(op, err)
}
