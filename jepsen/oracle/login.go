package oracle

import (
	"cmp"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// credentials are the body of `login`.
type credentials struct {
	// Mechanism defaults to PLAIN, and Password to User followed by "-secret".
	Mechanism, User, Password string
	// HMAC is set for a delegation token, whose ID is in User.
	HMAC []byte
}

// login reconnects and authenticates. The transcript shows the result only on failure.
func (r *runner) login(s statement) error {
	r.head(s, 0)
	var c credentials
	value, err := s.body.eval(r.scope(0))
	if err == nil {
		err = bind(reflect.ValueOf(&c).Elem(), value)
	}
	if err != nil {
		return err
	}
	c.Mechanism, c.Password = cmp.Or(c.Mechanism, "PLAIN"), cmp.Or(c.Password, c.User+"-secret")
	r.connection(s.conn).disconnect()
	_, err = r.setupOn(s.conn, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: c.Mechanism})
	if err != nil {
		return err
	}
	if c.Mechanism == "PLAIN" {
		_, err = r.authenticate(s.conn, "\x00"+c.User+"\x00"+c.Password)
	} else {
		err = r.scram(s.conn, c)
	}
	if err != nil {
		r.line("  ", err.Error())
	}
	return nil
}

// authenticate sends one SASL message and returns the broker's response.
func (r *runner) authenticate(conn, message string) (string, error) {
	response, err := r.setupOn(conn,
		&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte(message)})
	if err != nil {
		return "", err
	}
	result := response.(*kmsg.SASLAuthenticateResponse)
	if code := kafka.ErrorCode(result.ErrorCode); code != kafka.None {
		return "", fmt.Errorf("%s %q", code.String(), *cmp.Or(result.ErrorMessage, new(string)))
	}
	return string(result.SASLAuthBytes), nil
}

// scram runs the client side of RFC 5802. It deliberately shares no code with the broker.
func (r *runner) scram(conn string, c credentials) error {
	encode, newHash := base64.StdEncoding.EncodeToString, sha256.New
	if c.Mechanism == "SCRAM-SHA-512" {
		newHash = sha512.New
	}
	first := "n=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(c.User) + ",r=oracle"
	if c.HMAC != nil {
		first, c.Password = first+",tokenauth=true", encode(c.HMAC)
	}
	challenge, err := r.authenticate(conn, "n,,"+first)
	if err != nil {
		return err
	}
	nonce, rest, _ := strings.Cut(challenge, ",s=")
	saltText, iterationsText, _ := strings.Cut(rest, ",i=")
	salt, badSalt := base64.StdEncoding.DecodeString(saltText)
	iterations, badIterations := strconv.Atoi(iterationsText)
	stored := newHash()
	salted, err := pbkdf2.Key(newHash, c.Password, salt, iterations, stored.Size())
	if err = cmp.Or(badSalt, badIterations, err); err != nil {
		return err
	}
	sign := func(key []byte, text string) []byte {
		mac := hmac.New(newHash, key)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	final := "c=biws," + nonce
	signed, proof := first+","+challenge+","+final, sign(salted, "Client Key")
	stored.Write(proof)
	subtle.XORBytes(proof, proof, sign(stored.Sum(nil), signed))
	verifier, err := r.authenticate(conn, final+",p="+encode(proof))
	if err == nil && verifier != "v="+encode(sign(sign(salted, "Server Key"), signed)) {
		return errors.New("! the broker's signature is wrong")
	}
	return err
}
