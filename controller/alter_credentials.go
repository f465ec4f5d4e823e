package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/sasl"
)

const (
	// credentialsFrom is the first metadata.version with SCRAM records, 3.5-IV2.
	credentialsFrom = 11
	// saltBytesMax limits the salt, which is sent to any client that starts to authenticate.
	saltBytesMax = 1024
)

// AlterCredentials handles an AlterUserScramCredentials request (KIP-554). Clients send the salted
// password, and only keys derived from it are stored. A user may appear only once in the request,
// regardless of mechanism, and has one result in the response.
//
// Unlike in Kafka, deleting a user's last credential also removes the user's delegation tokens.
func AlterCredentials(v View, _ *kafka.Caller, request *kmsg.AlterUserSCRAMCredentialsRequest) (
	[]record.Record, *kmsg.AlterUserSCRAMCredentialsResponse) {
	changes := credentialChanges{byUser: map[string]*credentialChange{}}
	for _, d := range request.Deletions {
		problem := v.checkCredential(d.Name, d.Mechanism)
		if problem == nil && v.Image.Credential(d.Name, d.Mechanism) == nil {
			problem = faultf(kafka.ErrResourceNotFound,
				"Attempt to delete a user credential that does not exist")
		}
		changes.add(d.Name, &record.RemoveUserScramCredentialRecord{Name: d.Name, Mechanism: d.Mechanism},
			problem)
	}
	for i := range request.Upsertions {
		credential, problem := v.newCredential(&request.Upsertions[i])
		changes.add(request.Upsertions[i].Name, credential, problem)
	}
	var records []record.Record
	for _, change := range changes.inOrder {
		if change.problem == nil {
			records = append(records, change.record)
		}
	}
	// The tokens come first, in case only a prefix of the records is committed.
	records = append(v.removeTokensOf(v.removedUsers(records)), records...)
	tooLarge := checkRecords(records)
	response := request.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	for _, change := range changes.inOrder {
		if tooLarge != nil {
			records, change.problem = nil, tooLarge
		}
		result := kmsg.AlterUserSCRAMCredentialsResponseResult{User: change.user}
		result.ErrorCode, result.ErrorMessage = change.problem.fields()
		response.Results = append(response.Results, result)
	}
	return records, response
}

// removedUsers returns the principals that the records leave without a credential.
func (v View) removedUsers(records []record.Record) map[string]bool {
	removed := map[string]bool{}
	for _, r := range records {
		deletion, ok := r.(*record.RemoveUserScramCredentialRecord)
		if !ok {
			continue
		}
		other := sasl.SHA256
		if sasl.SCRAM(deletion.Mechanism) == other {
			other = sasl.SHA512
		}
		if v.Image.Credential(deletion.Name, int8(other)) == nil {
			removed[kafka.User(deletion.Name).String()] = true
		}
	}
	return removed
}

// credentialChange is a request's change to one user.
type credentialChange struct {
	user    string
	record  record.Record
	problem *fault
}

type credentialChanges struct {
	inOrder []*credentialChange
	byUser  map[string]*credentialChange
}

// add records a change. Only a user's first error is kept.
func (c *credentialChanges) add(user string, change record.Record, problem *fault) {
	switch earlier := c.byUser[user]; {
	case earlier == nil:
		c.byUser[user] = &credentialChange{user, change, problem}
		c.inOrder = append(c.inOrder, c.byUser[user])
	case earlier.problem == nil:
		earlier.problem = faultf(kafka.ErrDuplicateResource,
			"A user credential cannot be altered twice in the same request")
	}
}

func (v View) checkCredential(user string, mechanism int8) *fault {
	switch level, _ := v.Image.Feature(MetadataVersionFeature); {
	case level < credentialsFrom:
		return faultf(kafka.ErrUnsupportedVersion, "The current metadata.version does not support SCRAM")
	case user == "":
		return faultf(kafka.ErrUnacceptableCredential, "Username must not be empty")
	case !sasl.SCRAM(mechanism).Valid():
		return faultf(kafka.ErrUnsupportedSASLMechanism, "Unknown SCRAM mechanism")
	}
	return nil
}

func (v View) newCredential(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) (record.Record,
	*fault) {
	const code = kafka.ErrUnacceptableCredential
	switch problem := v.checkCredential(u.Name, u.Mechanism); {
	case problem != nil:
		return nil, problem
	case u.Iterations < sasl.IterationsMin:
		return nil, faultf(code, "Too few iterations")
	case u.Iterations > sasl.IterationsMax:
		return nil, faultf(code, "Too many iterations")
	case len(u.Salt) > saltBytesMax:
		return nil, faultf(code, "The salt is longer than %d bytes", saltBytesMax)
	case len(u.SaltedPassword) == 0: // anyone could authenticate with an empty one
		return nil, faultf(code, "The salted password must not be empty")
	}
	salt := slices.Clone(u.Salt) // the image outlives the request's buffer
	return withStoredKeys(
		sasl.SCRAM(u.Mechanism).Credential(u.Name, u.SaltedPassword, salt, u.Iterations), u)
}
