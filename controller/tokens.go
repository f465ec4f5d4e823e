package controller

import (
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/sasl"
)

// A delegation token (KIP-48) lets a client authenticate as the token's owner for a limited time.
// The metadata stores its ID and timestamps. Its password is an HMAC of the ID under the nodes'
// shared secret.

const (
	// tokensFrom is the first metadata.version with token records, 3.6-IV2.
	tokensFrom = 14
	// tokensMax and tokensPerRequesterMax limit the unexpired tokens, in total and per user. Any user
	// can create tokens.
	tokensMax             = 20_000
	tokensPerRequesterMax = 5_000
	// tokenNamesBytesMax limits the total size of the principal names in one token.
	tokenNamesBytesMax = 8 << 10
	// expiredPerRequestMax limits the expired tokens that one decision removes.
	expiredPerRequestMax = 100
)

// CreateToken handles a CreateDelegationToken request. Creating a token for another user requires
// CREATE_TOKENS on that user.
func CreateToken(v View, caller *kafka.Caller, request *kmsg.CreateDelegationTokenRequest) (
	[]record.Record, *kmsg.CreateDelegationTokenResponse) {
	token, code := v.newToken(caller, request)
	records, full := v.pruneTokensAtLimit(caller.Principal.String())
	if code == kafka.None && full {
		code = kafka.ErrPolicyViolation
	}
	response := RejectTokens(caller, request, code).(*kmsg.CreateDelegationTokenResponse)
	if code != kafka.None {
		return nil, response
	}
	response.IssueTimestamp = int64(token.IssueTimestamp)
	response.ExpiryTimestamp = int64(token.ExpirationTimestamp)
	response.MaxTimestamp = int64(token.MaxTimestamp)
	response.TokenID, response.HMAC = token.TokenID, sasl.TokenHMAC(v.tokenSecret(), token.TokenID)
	v.indexToken(token.TokenID, response.HMAC)
	return append(records, token), response
}

func (v View) newToken(caller *kafka.Caller, request *kmsg.CreateDelegationTokenRequest) (
	*record.DelegationTokenRecord, kafka.ErrorCode) {
	owner := ownerOf(caller, request)
	if owner != caller.Principal && !v.Allows(caller, acl.CreateTokens, acl.User)(owner.String()) {
		return nil, kafka.ErrDelegationTokenAuthorizationFailed
	}
	token := &record.DelegationTokenRecord{Owner: owner.String(), IssueTimestamp: v.Wall,
		Requester: caller.Principal.String(), TokenID: newTopicID(v.Image, v.Random).String()}
	users, bytes := owner.Type == kafka.UserType, len(token.Owner)+len(token.Requester)
	for _, renewer := range request.Renewers {
		name := kafka.User(renewer.PrincipalName).String()
		users, bytes = users && renewer.PrincipalType == kafka.UserType, bytes+len(name)
		token.Renewers = append(token.Renewers, name)
	}
	switch {
	case !users:
		return nil, kafka.ErrInvalidPrincipalType
	case bytes > tokenNamesBytesMax:
		return nil, kafka.ErrPolicyViolation
	}
	token.MaxTimestamp = v.wallAfter(v.cappedPeriod(config.TokenLifetimeMs, request.MaxLifetimeMillis))
	token.ExpirationTimestamp = min(token.MaxTimestamp, v.wallAfter(v.setting(config.TokenExpiryMs)))
	return token, v.checkTokens()
}

// RemoveExpiredTokens returns records that remove a limited number of expired tokens.
func (v View) RemoveExpiredTokens() []record.Record {
	removals, _ := v.pruneTokens("")
	return removals
}

// removeTokensOf returns records that remove the tokens which some principals own or have
// requested. A requester has received the HMAC, and could continue as the token's owner.
func (v View) removeTokensOf(principals map[string]bool) (removals []record.Record) {
	if len(principals) == 0 {
		return nil
	}
	for token := range v.Image.Tokens() {
		if principals[token.Owner] || principals[token.Requester] {
			removals = append(removals, &record.RemoveDelegationTokenRecord{TokenID: token.TokenID})
		}
	}
	return removals
}

// pruneTokensAtLimit is like pruneTokens, but scans the tokens only at a limit.
func (v View) pruneTokensAtLimit(requester string) (removals []record.Record, full bool) {
	if v.Image.Usage().Tokens < tokensMax && v.Image.TokenCount(requester) < tokensPerRequesterMax {
		return nil, false
	}
	return v.pruneTokens(requester)
}

// pruneTokens returns records that remove expired tokens, and reports whether a limit on unexpired
// tokens has been reached.
func (v View) pruneTokens(requester string) (removals []record.Record, full bool) {
	all, own := 0, 0
	for token := range v.Image.Tokens() {
		if !v.mayRemove(token) {
			if all++; token.Requester == requester {
				own++
			}
		} else if len(removals) < expiredPerRequestMax {
			removals = append(removals, &record.RemoveDelegationTokenRecord{TokenID: token.TokenID})
		}
	}
	return removals, all >= tokensMax || own >= tokensPerRequesterMax
}

// RenewToken handles a RenewDelegationToken request. It extends the token by another period, up to
// its maximum lifetime.
func RenewToken(v View, caller *kafka.Caller, request *kmsg.RenewDelegationTokenRequest) (
	[]record.Record, *kmsg.RenewDelegationTokenResponse) {
	var records []record.Record
	response := request.ResponseKind().(*kmsg.RenewDelegationTokenResponse)
	token, code := v.ownToken(caller, request.HMAC)
	if code == kafka.None {
		records, response.ExpiryTimestamp, code = v.expireIn(token,
			v.cappedPeriod(config.TokenExpiryMs, request.RenewTimeMillis))
	}
	response.ErrorCode = int16(code)
	return records, response
}

// ExpireToken handles an ExpireDelegationToken request. A negative period removes the token.
func ExpireToken(v View, caller *kafka.Caller, request *kmsg.ExpireDelegationTokenRequest) (
	[]record.Record, *kmsg.ExpireDelegationTokenResponse) {
	var records []record.Record
	response := request.ResponseKind().(*kmsg.ExpireDelegationTokenResponse)
	token, code := v.ownToken(caller, request.HMAC)
	if code == kafka.None && request.ExpiryPeriodMillis < 0 {
		records = []record.Record{&record.RemoveDelegationTokenRecord{TokenID: token.TokenID}}
		response.ExpiryTimestamp = int64(v.Wall)
	} else if code == kafka.None {
		records, response.ExpiryTimestamp, code = v.expireIn(token, request.ExpiryPeriodMillis)
	}
	response.ErrorCode = int16(code)
	return records, response
}

// expireIn changes the expiry time of an unexpired token.
func (v View) expireIn(token *record.DelegationTokenRecord, periodMs int64) (
	records []record.Record, expires int64, code kafka.ErrorCode) {
	if token.ExpirationTimestamp < v.Wall {
		return nil, 0, kafka.ErrDelegationTokenExpired
	}
	moved := *token
	moved.ExpirationTimestamp = min(token.MaxTimestamp, v.wallAfter(periodMs))
	return []record.Record{&moved}, int64(moved.ExpirationTimestamp), kafka.None
}

// ownToken finds a token by its HMAC. The caller must be its owner or a renewer.
func (v View) ownToken(caller *kafka.Caller, mac []byte) (*record.DelegationTokenRecord,
	kafka.ErrorCode) {
	if code := v.checkTokens(); code != kafka.None {
		return nil, code
	}
	token := v.findToken(mac)
	if token == nil {
		return nil, kafka.ErrDelegationTokenNotFound
	}
	principal := caller.Principal.String()
	if principal != token.Owner && !slices.Contains(token.Renewers, principal) {
		return nil, kafka.ErrDelegationTokenOwnerMismatch
	}
	return token, kafka.None
}

// DescribeTokens handles a DescribeDelegationToken request. It returns the tokens, HMACs included,
// that the caller holds or is allowed to see. Without an authorizer, Kafka shows all of them. Here
// it takes an ACL or a super user, because an HMAC is another user's password.
func DescribeTokens(v View, caller *kafka.Caller,
	request *kmsg.DescribeDelegationTokenRequest) kmsg.Response {
	if v.tokenSecret() == "" {
		return RejectTokens(caller, request, kafka.ErrDelegationTokenAuthDisabled)
	}
	response := request.ResponseKind().(*kmsg.DescribeDelegationTokenResponse)
	seesToken := v.Allows(caller, acl.Describe, acl.DelegationToken)
	seesOwner := v.Allows(caller, acl.DescribeTokens, acl.User)
	hasACLs := v.Authorizer() != nil
	named := map[string]bool{}
	for _, owner := range request.Owners {
		named[owner.PrincipalType+":"+owner.PrincipalName] = true
	}
	for token := range v.Image.Tokens() {
		holders := append([]string{token.Owner, token.Requester}, token.Renewers...)
		if request.Owners != nil &&
			!slices.ContainsFunc(holders, func(holder string) bool { return named[holder] }) {
			continue
		}
		if slices.Contains(holders, caller.Principal.String()) ||
			(hasACLs && (seesToken(token.TokenID) || seesOwner(token.Owner))) {
			response.TokenDetails = append(response.TokenDetails, v.describeToken(token))
		}
	}
	return response
}

func (v View) describeToken(
	token *record.DelegationTokenRecord) kmsg.DescribeDelegationTokenResponseTokenDetail {
	d := kmsg.DescribeDelegationTokenResponseTokenDetail{TokenID: token.TokenID,
		HMAC: sasl.TokenHMAC(v.tokenSecret(), token.TokenID), IssueTimestamp: int64(token.IssueTimestamp),
		ExpiryTimestamp: int64(token.ExpirationTimestamp), MaxTimestamp: int64(token.MaxTimestamp)}
	d.PrincipalType, d.PrincipalName, _ = strings.Cut(token.Owner, ":")
	d.TokenRequesterPrincipalType, d.TokenRequesterPrincipalName, _ = strings.Cut(token.Requester, ":")
	for _, principal := range token.Renewers {
		var renewer kmsg.DescribeDelegationTokenResponseTokenDetailRenewer
		renewer.PrincipalType, renewer.PrincipalName, _ = strings.Cut(principal, ":")
		d.Renewers = append(d.Renewers, renewer)
	}
	return d
}

// RejectTokens returns an error response for any of the four delegation token APIs.
func RejectTokens(caller *kafka.Caller, request kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.CreateDelegationTokenResponse:
		owner := ownerOf(caller, request.(*kmsg.CreateDelegationTokenRequest))
		r.ErrorCode, r.PrincipalType, r.PrincipalName = int16(code), owner.Type, owner.Name
		r.TokenRequesterPrincipalType = caller.Principal.Type
		r.TokenRequesterPrincipalName = caller.Principal.Name
		r.IssueTimestamp, r.ExpiryTimestamp, r.MaxTimestamp = -1, -1, -1
	case *kmsg.RenewDelegationTokenResponse:
		r.ErrorCode, r.ExpiryTimestamp = int16(code), -1
	case *kmsg.ExpireDelegationTokenResponse:
		r.ErrorCode, r.ExpiryTimestamp = int16(code), -1
	case *kmsg.DescribeDelegationTokenResponse:
		r.ErrorCode = int16(code)
	}
	return response
}

func ownerOf(caller *kafka.Caller, request *kmsg.CreateDelegationTokenRequest) kafka.Principal {
	kind, name := request.OwnerPrincipalType, request.OwnerPrincipalName
	if kind == nil || name == nil || *name == "" {
		return caller.Principal
	}
	return kafka.Principal{Type: *kind, Name: *name}
}

// checkTokens returns an error if the cluster does not support tokens.
func (v View) checkTokens() kafka.ErrorCode {
	if v.tokenSecret() == "" {
		return kafka.ErrDelegationTokenAuthDisabled
	}
	if level, _ := v.Image.Feature(MetadataVersionFeature); level < tokensFrom {
		return kafka.ErrUnsupportedVersion
	}
	return kafka.None
}

func (v View) tokenSecret() string {
	secret, _ := v.Static.Get(config.TokenSecret)
	return secret
}

// cappedPeriod caps a requested period at a setting. A period of 0 or less selects the maximum.
func (v View) cappedPeriod(setting string, requestedMs int64) int64 {
	if requestedMs <= 0 {
		return v.setting(setting)
	}
	return min(requestedMs, v.setting(setting))
}

// wallAfter returns the wall-clock time periodMs from now, saturating on overflow.
func (v View) wallAfter(periodMs int64) kafka.Timestamp {
	return v.Wall + min(kafka.Timestamp(periodMs), math.MaxInt64-max(v.Wall, 0))
}
