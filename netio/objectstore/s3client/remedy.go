package s3client

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
)

// Response returns the server's response in an error, or the zero value.
func Response(err error) minio.ErrorResponse {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	return response
}

// Remedy returns what an operator can do about the error of a request, or "".
func (n Names) Remedy(err error) string {
	response := Response(err)
	switch status, code := response.StatusCode, response.Code; {
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "for a private CA, set " + n.Authorities
	case status >= http.StatusInternalServerError, strings.Contains(code, "Throttl"):
		return ""
	case code == minio.NoSuchBucket:
		return "create the bucket, or correct " + n.Bucket
	case status/100 == 3, code == minio.AuthorizationHeaderMalformed,
		code == "IllegalLocationConstraintException":
		remedy := fmt.Sprintf("check %s and %s", n.Region, n.Endpoint)
		if response.Region != "" {
			remedy += fmt.Sprintf(" (the bucket is in %.63s)", response.Region)
		}
		return remedy
	case code == "InvalidObjectState":
		return "restore the object from its archive class, and remove the rule that moved it there"
	case code == "RequestTimeTooSkewed":
		return "correct this machine's clock"
	case code == "ExpiredToken", code == "InvalidToken", code == "TokenRefreshRequired":
		return fmt.Sprintf("renew the temporary keys: a readable %s needs no restart, unlike keys in "+
			"settings or %s", n.File, n.Environment)
	case strings.HasPrefix(code, "KMS."):
		return fmt.Sprintf("check %s, and allow kms:GenerateDataKey and kms:Decrypt", n.KMSKeyID)
	case status == http.StatusBadRequest &&
		strings.Contains(strings.ToLower(response.Message), "encrypt"):
		return fmt.Sprintf("check %s, and that %s is as it was when the object was written",
			n.Encryption, n.CustomerKey)
	case code == minio.AccessDenied:
		return fmt.Sprintf("check %s, and that the credentials are valid and allow %s. If the "+
			"bucket's policy requires an encryption header on uploads, set %s",
			n.Bucket, n.Permissions, n.Encryption)
	case status == http.StatusForbidden, status == http.StatusUnauthorized:
		return "check that the credentials are valid and allow " + n.Permissions
	}
	return ""
}

// Explain adds any remedy to the error of a request.
func (n Names) Explain(err error) error {
	if remedy := n.Remedy(err); remedy != "" {
		return fmt.Errorf("%w; %s", err, remedy)
	}
	return err
}
