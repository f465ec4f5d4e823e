package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Credential is the describable part of a SCRAM credential (KIP-554).
type Credential struct {
	User string
	// Mechanism is 1 for SCRAM-SHA-256 and 2 for SCRAM-SHA-512.
	Mechanism  int8
	Iterations int32
}

// credential returns the index of a credential in Credentials, or -1.
func (k *Kafka) credential(user string, mechanism int8) int {
	return slices.IndexFunc(k.Credentials, func(c Credential) bool {
		return c.User == user && c.Mechanism == mechanism
	})
}

// describeUserSCRAMCredentials describes the requested users, without duplicates, or all users.
func (k *Kafka) describeUserSCRAMCredentials(x *Exchange,
	q *kmsg.DescribeUserSCRAMCredentialsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeUserSCRAMCredentialsResponse()
	response.ErrorMessage = new(string) // empty, not null
	var names []string
	for _, user := range q.Users {
		names = append(names, user.Name)
	}
	twice := repeated(names)
	others := map[string]kmsg.DescribeUserSCRAMCredentialsResponseResult{}
	if len(names) == 0 {
		for _, c := range k.Credentials {
			names = append(names, c.User)
		}
		for _, seen := range x.Seen.(*kmsg.DescribeUserSCRAMCredentialsResponse).Results {
			if !k.Owns(seen.User) && seen.ErrorCode == 0 && len(seen.CredentialInfos) > 0 {
				names, others[seen.User] = append(names, seen.User), seen
			}
		}
		slices.Sort(names)
	}
	for i, name := range names {
		one, isOthers := others[name]
		if !isOthers {
			one = k.describeUser(name, slices.Contains(twice, name))
		}
		if !slices.Contains(names[:i], name) {
			response.Results = append(response.Results, one)
		}
	}
	return response
}

func (k *Kafka) describeUser(name string,
	twice bool) kmsg.DescribeUserSCRAMCredentialsResponseResult {
	one := kmsg.DescribeUserSCRAMCredentialsResponseResult{User: name, ErrorMessage: new(string)}
	for mechanism := int8(1); mechanism <= 2 && !twice; mechanism++ {
		if at := k.credential(name, mechanism); at >= 0 {
			one.CredentialInfos = append(one.CredentialInfos,
				kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{Mechanism: mechanism,
					Iterations: k.Credentials[at].Iterations})
		}
	}
	if twice {
		one.ErrorCode, one.ErrorMessage = errorf(kafka.ErrDuplicateResource,
			"Cannot describe SCRAM credentials for the same user twice in a single request: %s",
			name).fields()
	} else if one.CredentialInfos == nil {
		one.ErrorCode, one.ErrorMessage = errorf(kafka.ErrResourceNotFound,
			"Attempt to describe a user credential that does not exist: %s", name).fields()
	}
	return one
}

// alterUserSCRAMCredentials deletes and sets credentials. Each user gets one result, which is that
// of the user's first entry in the request.
func (k *Kafka) alterUserSCRAMCredentials(q *kmsg.AlterUserSCRAMCredentialsRequest) kmsg.Response {
	var changes []Credential
	var names []string
	for _, d := range q.Deletions {
		changes, names = append(changes, Credential{d.Name, d.Mechanism, 0}), append(names, d.Name)
	}
	for _, u := range q.Upsertions {
		changes = append(changes, Credential{u.Name, u.Mechanism, u.Iterations})
		names = append(names, u.Name)
	}
	response := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	for i, c := range changes {
		if !slices.Contains(names[:i], c.User) {
			one := kmsg.AlterUserSCRAMCredentialsResponseResult{User: c.User}
			again := slices.Contains(names[i+1:], c.User)
			one.ErrorCode, one.ErrorMessage = k.alterCredential(c, i < len(q.Deletions), again).fields()
			response.Results = append(response.Results, one)
		}
	}
	return response
}

func (k *Kafka) alterCredential(c Credential, deletes, namedAgain bool) *apiError {
	switch at := k.credential(c.User, c.Mechanism); {
	case c.User == "":
		return errorf(kafka.ErrUnacceptableCredential, "Username must not be empty")
	case c.Mechanism != 1 && c.Mechanism != 2:
		return errorf(kafka.ErrUnsupportedSASLMechanism, "Unknown SCRAM mechanism")
	case deletes && at < 0:
		return errorf(kafka.ErrResourceNotFound,
			"Attempt to delete a user credential that does not exist")
	case !deletes && c.Iterations < 4096:
		return errorf(kafka.ErrUnacceptableCredential, "Too few iterations")
	case c.Iterations > 16384:
		return errorf(kafka.ErrUnacceptableCredential, "Too many iterations")
	case namedAgain:
		return errorf(kafka.ErrDuplicateResource,
			"A user credential cannot be altered twice in the same request")
	case deletes:
		k.Credentials = slices.Delete(k.Credentials, at, at+1)
	case at >= 0:
		k.Credentials[at] = c
	default:
		k.Credentials = append(k.Credentials, c)
	}
	return nil
}
