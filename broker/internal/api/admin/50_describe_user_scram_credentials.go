package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/sasl"
	"odradek/core/task"
)

// DescribeUserScramCredentials (key 50) lists the SCRAM mechanisms of the requested users, once
// each, or of all users. It never returns salts or keys. Source: KIP-554.
func (h *Handler) describeUserSCRAMCredentials(t *task.Task, _ *session.Request,
	body *kmsg.DescribeUserSCRAMCredentialsRequest) kmsg.Response {
	return h.scan(t, len(body.Users), func(v controller.View) kmsg.Response {
		return describeUsers(v.Image, body)
	})
}

func describeUsers(img *image.Image, body *kmsg.DescribeUserSCRAMCredentialsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeUserSCRAMCredentialsResponse()
	response.ErrorMessage = new(string) // empty, as in Kafka
	var users []string
	counts := map[string]int{}
	for _, user := range body.Users {
		if counts[user.Name]++; counts[user.Name] == 1 {
			users = append(users, user.Name)
		}
	}
	if len(users) == 0 {
		for credential := range img.Credentials() {
			users = append(users, credential.Name)
		}
		slices.Sort(users)
	}
	for _, user := range slices.Compact(users) {
		response.Results = append(response.Results, describeUser(img, user, counts[user] > 1))
	}
	return response
}

func describeUser(img *image.Image, user string,
	duplicate bool) kmsg.DescribeUserSCRAMCredentialsResponseResult {
	result := kmsg.DescribeUserSCRAMCredentialsResponseResult{User: user, ErrorMessage: new(string)}
	if duplicate {
		result.ErrorCode = int16(kafka.ErrDuplicateResource)
		*result.ErrorMessage = "Cannot describe SCRAM credentials for the same user twice in a single" +
			" request: " + user
		return result
	}
	for _, mechanism := range []sasl.SCRAM{sasl.SHA256, sasl.SHA512} {
		if c := img.Credential(user, int8(mechanism)); c != nil {
			result.CredentialInfos = append(result.CredentialInfos,
				kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{Mechanism: c.Mechanism,
					Iterations: c.Iterations})
		}
	}
	if len(result.CredentialInfos) == 0 {
		result.ErrorCode = int16(kafka.ErrResourceNotFound)
		*result.ErrorMessage = "Attempt to describe a user credential that does not exist: " + user
	}
	return result
}
